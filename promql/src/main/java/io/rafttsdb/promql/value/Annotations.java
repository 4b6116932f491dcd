package io.rafttsdb.promql.value;

import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.ast.NumberText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Collects the warnings and infos of one query, without duplicates. Not thread-safe. */
public final class Annotations {

  /** Maximum number of warnings, and of infos. */
  public static final int KEPT_MAX = 1000;

  /** Stands for steps that are not tracked individually. */
  public static final long ANY_STEP = Long.MIN_VALUE;

  private static final String INFO = "PromQL info: ";

  private final Set<Annotation> warnings = new LinkedHashSet<>();
  private final Set<Annotation> infos = new LinkedHashSet<>();

  /**
   * By position and step, up to {@link #KEPT_MAX} steps in total; further ones go under {@link
   * #ANY_STEP}.
   */
  private final Map<Span, SortedMap<Long, RaisedBuckets>> monotonicity = new LinkedHashMap<>();

  private final Costs costs;
  private int raisedSteps;

  /** Messages are charged, since they may quote label values of any length. */
  public Annotations(Costs costs) {
    this.costs = costs;
  }

  public void invalidQuantile(double quantile, Span span) {
    warning("quantile value should be between 0 and 1, got " + NumberText.general(quantile), span);
  }

  /**
   * Records a fix of non-monotonic bucket counts. All fixes at one position become one annotation.
   *
   * @param stepMs the step of the query's range, or {@link #ANY_STEP}
   */
  public void forcedMonotonic(RaisedBuckets raised, Span span, long stepMs) {
    SortedMap<Long, RaisedBuckets> steps = monotonicity.computeIfAbsent(span, _ -> new TreeMap<>());
    boolean isNew = !steps.containsKey(stepMs);
    boolean isKept = !isNew || raisedSteps < KEPT_MAX;
    raisedSteps += isNew && isKept ? 1 : 0;
    steps.merge(isKept ? stepMs : ANY_STEP, raised, RaisedBuckets::and);
  }

  /** For something that makes the result doubtful. */
  public void warning(String message, Span span) {
    add(warnings, "PromQL warning: " + message, span);
  }

  /** For something that may be unintended. */
  public void info(String message, Span span) {
    add(infos, INFO + message, span);
  }

  /** Adds an annotation of another evaluation, given its whole {@link Annotation#message}. */
  public void adopt(String message, Span span) {
    add(message.startsWith(INFO) ? infos : warnings, message, span);
  }

  private void add(Set<Annotation> kind, String message, Span span) {
    costs.work(message.length() / Long.BYTES);
    Annotation annotation = new Annotation(message, span);
    if (kind.size() < KEPT_MAX && kind.add(annotation)) {
      costs.add(annotation.memoryBytes());
    }
  }

  public List<Annotation> warnings() {
    return sorted(new ArrayList<>(warnings));
  }

  public List<Annotation> infos() {
    List<Annotation> all = new ArrayList<>(infos);
    monotonicity.forEach((span, steps) -> {
      Annotation annotation = Annotation.of(List.copyOf(steps.values()), span);
      all.add(steps.containsKey(ANY_STEP) ? annotation.ofAnyStep() : annotation);
    });
    return sorted(all);
  }

  /**
   * Combines the annotations of two partial results into those of the whole range. The earlier
   * result counts from {@code startMs} up to {@code laterStartMs}. Returns null if that can't be
   * done, because an earlier annotation may stem from steps that don't count.
   */
  public static @Nullable List<Annotation> join(
      List<Annotation> earlier, long startMs, List<Annotation> later, long laterStartMs) {
    List<Annotation> joined = new ArrayList<>(later);
    for (Annotation annotation : earlier) {
      List<RaisedBuckets> steps = new ArrayList<>(annotation.steps);
      steps.removeIf(step -> step.firstMs < startMs || step.firstMs >= laterStartMs);
      if (annotation.steps.isEmpty() && !later.contains(annotation)) {
        return null;
      }
      if (!steps.isEmpty()) {
        for (Annotation other : later) {
          if (other.isOnRaised() && other.span.equals(annotation.span)) {
            if (other.steps.isEmpty()) {
              return null;
            }
            joined.remove(other);
            steps.addAll(other.steps);
          }
        }
        joined.add(Annotation.of(steps, annotation.span));
      }
    }
    return sorted(joined);
  }

  /** Sorts by position, so that the order does not depend on which steps are evaluated together. */
  private static List<Annotation> sorted(List<Annotation> annotations) {
    annotations.sort(
        Comparator.comparingInt((Annotation annotation) -> annotation.span().start())
            .thenComparingInt(annotation -> annotation.span().end())
            .thenComparing(Annotation::message));
    return List.copyOf(annotations);
  }

  /**
   * A warning or info that accompanies a result.
   *
   * @param steps the per-step fixes that it summarizes; empty for other annotations, or if steps
   *     were not tracked individually
   */
  public record Annotation(String message, Span span, List<RaisedBuckets> steps) {

    private static final long BYTES = 96;
    private static final long STEP_BYTES = 80;

    public Annotation {
      steps = List.copyOf(steps);
    }

    Annotation(String message, Span span) {
      this(message, span, List.of());
    }

    private static Annotation of(List<RaisedBuckets> steps, Span span) {
      RaisedBuckets all = steps.stream().reduce(RaisedBuckets::and).orElseThrow();
      return new Annotation(INFO + all.words(), span, steps);
    }

    private Annotation ofAnyStep() {
      return new Annotation(message, span);
    }

    private boolean isOnRaised() {
      return message.startsWith(INFO + RaisedBuckets.WORDS);
    }

    public long memoryBytes() {
      return BYTES + (long) Character.BYTES * message.length() + STEP_BYTES * steps.size();
    }

    /** The message with its position in the query, as Prometheus writes it. */
    public String in(String query) {
      return message + " (" + span.place(query) + ")";
    }
  }

  /**
   * Counts of classic histogram buckets that were raised to make them monotonic: the bounds of the
   * first and last such bucket, the largest correction, and the number of histograms affected.
   */
  public record RaisedBuckets(
      double lowest, double highest, double difference, long samples, long firstMs, long lastMs) {

    private static final String WORDS =
        "input to histogram_quantile needed to be fixed for monotonicity";

    private static final int DIGITS = 2;

    RaisedBuckets and(RaisedBuckets other) {
      return new RaisedBuckets(
          Math.min(lowest, other.lowest),
          Math.max(highest, other.highest),
          Math.max(difference, other.difference),
          samples + other.samples,
          Math.min(firstMs, other.firstMs),
          Math.max(lastMs, other.lastMs));
    }

    /** Prometheus's message. */
    String words() {
      return String.format(
          Locale.ROOT,
          WORDS
              + " (see"
              + " https://prometheus.io/docs/prometheus/latest/querying/functions/"
              + "#histogram_quantile)"
              + ", from buckets %s to %s, with a max diff of %s, over %s samples from %s to %s",
          NumberText.general(lowest),
          NumberText.general(highest),
          NumberText.rounded(difference, DIGITS),
          samples,
          time(firstMs),
          time(lastMs));
    }

    private static String time(long timeMs) {
      return Instant.ofEpochSecond(Math.floorDiv(timeMs, 1000L)).toString();
    }
  }
}

package io.rafttsdb.node.diagnosis;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.rafttsdb.node.diagnosis.NodeVitals.Point;
import io.rafttsdb.node.shard.Leadership;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Whether the cluster is well, as the page and the command show it.
 *
 * @param facts by their titles
 * @param events newest first
 */
public record Overview(
    List<Problem> problems,
    List<Graph> graphs,
    Map<String, Disk> disks,
    Map<String, String> facts,
    List<Event> events,
    List<String> silentNodes) {

  private static final int EVENTS_MAX = 30;

  /** Nodes notice one event at different times. */
  private static final long SAME_EVENT_MS = 30_000;

  /**
   * Something that an operator should look at.
   *
   * @param view the one of the page that shows more
   * @param tenants those whose own page has that view; null for the operator's
   */
  public record Problem(
      boolean critical,
      String text,
      String advice,
      String view,
      @JsonInclude(NON_NULL) @Nullable List<String> tenants) {
    public Problem(boolean critical, String text, String advice, String view) {
      this(critical, text, advice, view, null);
    }
  }

  /**
   * Each line begins with its first measurement, and ends now. The unit is count, bytes, or seconds
   * for a mean time, which is 0 in a step without any request.
   */
  public record Graph(
      String title, String unit, long stepSeconds, Map<String, List<Double>> lines) {}

  /**
   * {@code daysLeft} until only the reserve is free; null if the disk is not filling, or that is
   * not known yet.
   */
  public record Disk(long freeBytes, long sizeBytes, @Nullable Double daysLeft) {
    static final Disk UNMEASURED = new Disk(0, 0, null);
  }

  public record Event(long timeMs, String text) {}

  static Overview of(
      Map<String, NodeVitals> nodes, List<String> silentNodes, String meaningOfSilence) {
    Map<String, Disk> disks = new TreeMap<>();
    nodes.forEach((name, node) -> disks.put(name, node.disk()));
    disks.values().removeIf(disk -> disk.sizeBytes == 0);
    Stream<Problem> silent =
        silentNodes.stream()
            .map(name ->
                new Problem(
                    true,
                    name + " " + meaningOfSilence,
                    "Start it, or read its log: a node that is far short of CPU drops connections. If its machine is lost, use `raft-tsdb replace-node`; if a majority is lost, follow docs/recovery.md instead. This overview lacks the writes and queries that it served.",
                    "cluster"));
    Stream<Problem> rivals =
        Leadership.rivalsAmong(
                nodes.values().stream().flatMap(node -> node.leads().stream()).toList())
            .stream()
            .map(text -> new Problem(true, text, Leadership.RIVALS_ADVICE, "cluster"));
    List<Problem> problems =
        Stream.of(rivals, silent, nodes.values().stream().flatMap(node -> node.problems().stream()))
            .flatMap(some -> some)
            .distinct()
            .sorted(Comparator.comparing(problem -> !problem.critical))
            .toList();
    return new Overview(
        problems, graphs(nodes), disks, facts(nodes.values()), events(nodes.values()), silentNodes);
  }

  private static List<Graph> graphs(Map<String, NodeVitals> nodes) {
    long step = NodeVitals.STEP.toSeconds();
    Collection<NodeVitals> all = nodes.values();
    return List.of(
        new Graph(
            "Samples accepted per second",
            "count",
            step,
            Map.of("all senders", perSecond(sums(all, Point::samples)))),
        new Graph(
            "Refused per second",
            "count",
            step,
            new TreeMap<>(
                Map.of(
                    "samples",
                    perSecond(sums(all, Point::refusedSamples)),
                    "whole writes",
                    perSecond(sums(all, Point::refusedRequests))))),
        new Graph(
            "Mean time of a write",
            "seconds",
            step,
            Map.of("all nodes", means(sums(all, Point::writeSeconds), sums(all, Point::writes)))),
        new Graph(
            "Mean time of a query",
            "seconds",
            step,
            Map.of("all nodes", means(sums(all, Point::querySeconds), sums(all, Point::queries)))),
        new Graph(
            "Series in the Head", "count", step, byNode(nodes, Point::series, Point::lacksSeries)),
        new Graph(
            "Free disk space",
            "bytes",
            step,
            byNode(nodes, Point::freeBytes, point -> point.freeBytes() == 0)));
  }

  private static double[] sums(Collection<NodeVitals> nodes, ToDoubleFunction<Point> value) {
    double[] sums =
        new double[nodes.stream().mapToInt(node -> node.points().size()).max().orElse(0)];
    for (NodeVitals node : nodes) {
      int at = sums.length - node.points().size();
      for (Point point : node.points()) {
        sums[at++] += value.applyAsDouble(point);
      }
    }
    return sums;
  }

  private static List<Double> perSecond(double[] counts) {
    return Arrays.stream(counts).mapToObj(count -> count / NodeVitals.STEP.toSeconds()).toList();
  }

  private static List<Double> means(double[] sums, double[] counts) {
    return IntStream.range(0, sums.length)
        .dropWhile(i -> counts[i] == 0)
        .mapToObj(i -> sums[i] / Math.max(1, counts[i]))
        .toList();
  }

  private static Map<String, List<Double>> byNode(
      Map<String, NodeVitals> nodes, ToDoubleFunction<Point> value, Predicate<Point> isUnmeasured) {
    Map<String, List<Double>> lines = new TreeMap<>();
    nodes.forEach((name, node) ->
        lines.put(
            name,
            node.points().stream().dropWhile(isUnmeasured).map(value::applyAsDouble).toList()));
    return lines;
  }

  private static Map<String, String> facts(Collection<NodeVitals> nodes) {
    Map<String, String> facts = new LinkedHashMap<>();
    facts.put(
        "Last backup",
        nodes.stream()
            .map(NodeVitals::backupMs)
            .filter(Objects::nonNull)
            .max(Long::compare)
            .map(ms -> ms == 0 ? "none found yet" : Instant.ofEpochMilli(ms).toString())
            .orElse("none are scheduled"));
    facts.put(
        "Certificates end",
        nodes.stream()
            .map(NodeVitals::certificateEndMs)
            .filter(Objects::nonNull)
            .min(Long::compare)
            .map(ms -> Instant.ofEpochMilli(ms).toString())
            .orElse("TLS is off"));
    String tried =
        nodes.stream()
            .flatMap(node -> node.alertmanagers().entrySet().stream())
            .map(each -> each.getKey() + (each.getValue() ? " works" : " fails"))
            .distinct()
            .sorted()
            .collect(Collectors.joining(", "));
    boolean areSet =
        nodes.stream()
            .anyMatch(node -> !node.settings().getOrDefault("alertmanagers", "").isEmpty());
    facts.put(
        "Alertmanagers",
        !areSet
            ? "none is set, so nobody is notified of alerts"
            : tried.isEmpty() ? "no alert has been sent yet" : tried);
    return facts;
  }

  private static List<Event> events(Collection<NodeVitals> nodes) {
    List<Event> events = new ArrayList<>();
    Map<String, Long> lastMs = new HashMap<>();
    for (Event event :
        nodes.stream()
            .flatMap(node -> node.events().stream())
            .sorted(Comparator.comparingLong(Event::timeMs))
            .toList()) {
      Long before = lastMs.put(event.text, event.timeMs);
      if (before == null || event.timeMs - before > SAME_EVENT_MS) {
        events.add(event);
      }
    }
    return events.reversed().stream().limit(EVENTS_MAX).toList();
  }
}

package io.rafttsdb.cli.backup;

import static io.rafttsdb.cli.terminal.Terminal.shellWord;

import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Lookup;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.Sample;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.settings.OperatorPairs;
import io.rafttsdb.node.settings.ProtocolSettings;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.promql.ast.Printer;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Sha256;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Finds out, before anything is imported, whether queries would count series twice. It looks up a
 * few of the series with which a source's history ends, since that is where live samples begin.
 */
final class DuplicateCheck {

  static final String OVERRIDE = "--allow-duplicates";

  private static final String UNKNOWN = "can't tell whether series would count twice: ";

  /** The prefix of a remedy that says to leave an option out. */
  private static final String WITHOUT = "leave out: ";

  private static final int PROBES_MAX = 32;

  /** Limit on the probed series whose samples are read. */
  private static final int READ_MAX = 5;

  private static final int FOUND_MAX = 10_000;
  private static final int SHOWN_MAX = 3;
  private static final Set<String> INFLUX_LABELS =
      Set.of("db", ProtocolSettings.DEFAULT.bucketLabel());
  private static final long NEAR_MS = Duration.ofMinutes(10).toMillis();
  private static final ReadOptions READING =
      new ReadOptions(Consistency.LINEARIZABLE, Duration.ofSeconds(15));

  /**
   * The newest block of a server, or of its replicas.
   *
   * @param added labels that the import has put into its series already
   */
  record Source(SourceBlock block, boolean mayInterleave, Set<String> added) {}

  /** A series as the block has it, as it would be stored, and the time of its last sample. */
  private record Probe(Labels own, Labels stored, long lastMs) {}

  /** A stored series that would be a probe's own with these options. */
  private record Twin(Probe probe, Labels labels, List<String> options) {
    boolean hasMoreLabels() {
      return !labels.drop(namesOf(probe.stored)).isEmpty();
    }
  }

  private final ClusterClient cluster;
  private final CommandConsole console;
  private final LabelRules rules;

  /** The description of each kind of duplicate that was found, keyed by its remedy. */
  private final Map<String, String> findings = new LinkedHashMap<>();

  /** The names like a replica's that live series have too. */
  private final Set<String> keptLive = new TreeSet<>();

  private final Set<String> warnings = new TreeSet<>();

  DuplicateCheck(ClusterClient cluster, CommandConsole console, LabelRules rules) {
    this.cluster = cluster;
    this.console = console;
    this.rules = rules;
  }

  /** Prints what it finds, and returns whether to go on. */
  boolean admits(ImportPlan plan, BlockSupply supply) throws InterruptedException, IOException {
    return admits(plan.newest(), plan.lookAlikes(), plan.start(), supply);
  }

  /** The same for the newest block of a text, whose times are as the user has chosen them. */
  boolean admitsText(Path block, Instant start) throws InterruptedException, IOException {
    SourceBlock source = SourceBlock.read(block, block, rules);
    Set<String> added = new TreeSet<>(rules.options().external().keySet());
    added.addAll(INFLUX_LABELS);
    return admits(
        List.of(new Source(source, false, added)), List.of(), start, new BlockSupply.Local(block));
  }

  private boolean admits(
      List<Source> sources,
      List<ImportPlan.LookAlikes> lookAlikes,
      Instant start,
      BlockSupply supply)
      throws InterruptedException, IOException {
    if (rules.options().allowsDuplicates()) {
      return true;
    }
    try (Progress progress = Progress.of(console.command(), Progress.Unit.TIME, 0);
        RaftTsdbClient client = cluster.connect()) {
      for (Source source : sources) {
        progress.step("comparing the series of " + source.block.name() + " with the cluster's");
        List<Probe> probes = probesOf(source.block, supply, progress);
        try {
          compare(source, probes, client);
          compareWithPods(probes, start, client);
        } catch (IOException e) { // the import may be the cure, as for a lost block
          warnings.add(UNKNOWN + CommandErrors.text(e));
          break;
        }
      }
    }
    lookAlikes.forEach(this::judge);
    warnings.stream().limit(SHOWN_MAX).forEach(warning -> console.say("warning: " + warning));
    findings.entrySet().stream()
        .limit(SHOWN_MAX)
        .forEach(finding -> {
          console.say(finding.getValue());
          console.say("  " + finding.getKey());
        });
    if (!findings.isEmpty()) {
      console.say("not done: nothing was imported. To import all the same, pass " + OVERRIDE);
    }
    return findings.isEmpty();
  }

  private void judge(ImportPlan.LookAlikes servers) {
    String problem = servers.origins() + " look like replicas, and sums would count each.";
    if (keptLive.containsAll(servers.labels())) {
      warnings.add(problem + " The cluster's series have that label too");
    } else if (findings.isEmpty()) {
      findings.put(
          servers.labels().stream()
                  .map(name -> "--label " + shellWord(name + "="))
                  .collect(Collectors.joining(" ", "To store one copy, add: ", ""))
              + (servers.labels().contains(OperatorPairs.LABEL) && !rules.pairs().isOn()
                  ? ". For the Prometheus Operator, whose shards that would mix, instead run: "
                      + switching()
                  : ""),
          problem);
    }
  }

  /** The same few for every run. None of a block that will be refused when its turn comes. */
  private static List<Probe> probesOf(SourceBlock block, BlockSupply supply, Progress progress)
      throws IOException {
    supply.holdIndex(block.path(), progress);
    AtomicLong newestMs = new AtomicLong(Long.MIN_VALUE);
    TreeMap<Long, Probe> byHash = new TreeMap<>();
    MessageDigest digest = Sha256.newDigest();
    try {
      ShardFiles.forEachSeriesEnd(
          block.path(),
          (series, lastMs) -> {
            if (block.change().selection().takes(series)) {
              newestMs.accumulateAndGet(lastMs, Math::max);
            }
          });
      ShardFiles.forEachSeriesEnd(
          block.path(),
          (series, lastMs) -> {
            long hash = ByteBuffer.wrap(digest.digest(series.canonical())).getLong();
            if (block.change().selection().takes(series)
                && newestMs.get() - lastMs <= NEAR_MS
                && (byHash.size() < PROBES_MAX || hash < byHash.lastKey())) {
              byHash.put(hash, new Probe(series, block.stored(series), lastMs));
              if (byHash.size() > PROBES_MAX) {
                byHash.pollLastEntry();
              }
            }
          });
    } catch (IOException | TenantChoice.NamesAnother e) {
      return List.of();
    }
    return List.copyOf(byHash.values());
  }

  private void compare(Source source, List<Probe> probes, RaftTsdbClient client)
      throws IOException, InterruptedException {
    List<Labels> found = probes.isEmpty() ? List.of() : lookUp(source, probes, client);
    if (found.size() == FOUND_MAX) {
      warnings.add(UNKNOWN + "the cluster has too many series that are like those of the import");
      return;
    }
    List<Probe> continued = new ArrayList<>();
    Map<List<String>, List<Twin>> twins = new LinkedHashMap<>();
    for (Probe probe : probes) {
      if (found.contains(probe.stored)) {
        continued.add(probe);
        namesOf(probe.stored).stream().filter(ReplicaLabels::looksLikeOne).forEach(keptLive::add);
        continue;
      }
      List<Matcher> matchers = matchers(source, probe);
      found.stream()
          .filter(other -> matchers.stream().allMatch(m -> m.matches(other.get(m.name()))))
          .map(other -> new Twin(probe, other, optionsFor(source.block, probe, other)))
          .forEach(twin -> twins.computeIfAbsent(twin.options, _ -> new ArrayList<>()).add(twin));
    }
    int most = twins.values().stream().mapToInt(List::size).max().orElse(0);
    List<Twin> likeliest =
        twins.values().stream()
            .filter(same -> same.size() == most && most > continued.size())
            .map(List::getFirst)
            .sorted(Comparator.comparingInt(twin -> twin.options.size()))
            .toList();
    if (!likeliest.isEmpty()) {
      // Another server may scrape a few targets of the same names, but not in the same millisecond.
      // Whole seconds prove nothing, since many senders round their times.
      Twin twin = likeliest.getFirst();
      boolean isLikely =
          (twin.hasMoreLabels() ? 2 * most > probes.size() : 8 * most >= probes.size())
              || LongStream.of(timesOf(twin.labels, twin.probe.lastMs, client))
                  .anyMatch(timeMs -> timeMs == twin.probe.lastMs && timeMs % 1000 != 0);
      report(likeliest, isLikely);
    } else if (source.mayInterleave) {
      compareTimes(continued, client);
    }
    warnOfReplicasInSeries(probes);
  }

  /**
   * Before a cluster was switched, it stored the series of an operator's pair once for each pod.
   */
  private void compareWithPods(List<Probe> probes, Instant start, RaftTsdbClient client)
      throws IOException, InterruptedException {
    List<String> selectors = new ArrayList<>();
    long endMs = start.toEpochMilli();
    for (Probe probe : probes) {
      String pods = OperatorPairs.podsOf(probe.stored.get(OperatorPairs.LABEL));
      if (pods != null) {
        List<Matcher> matchers = new ArrayList<>();
        matchers.add(new Matcher(Matcher.Type.REGEX, OperatorPairs.LABEL, pods));
        probe
            .stored
            .without(OperatorPairs.LABEL)
            .forEach((name, value) -> matchers.add(new Matcher(Matcher.Type.EQUAL, name, value)));
        selectors.add(Printer.selector(matchers));
        endMs = Math.max(endMs, probe.lastMs);
      }
    }
    if (selectors.isEmpty()) {
      return;
    }
    Lookup lookup =
        new Lookup(selectors, Optional.of(start), Optional.of(Instant.ofEpochMilli(endMs)), 1);
    for (Map<String, String> series : client.series(lookup, READING)) {
      String label = OperatorPairs.LABEL + "=" + series.get(OperatorPairs.LABEL);
      findings.putIfAbsent(
          "Import the times before the switch by themselves, and add: --label " + shellWord(label),
          "sums would count series twice: the cluster has some of these times with "
              + label
              + ", from before it was switched to distinct_sources.");
    }
  }

  private List<Labels> lookUp(Source source, List<Probe> probes, RaftTsdbClient client)
      throws IOException, InterruptedException {
    long newestMs = probes.stream().mapToLong(Probe::lastMs).max().orElseThrow();
    List<String> selectors =
        probes.stream()
            .map(probe -> matchers(source, probe))
            .filter(matchers -> !matchers.stream().allMatch(Matcher::matchesEmpty))
            .map(Printer::selector)
            .toList();
    Lookup lookup =
        new Lookup(
            selectors,
            Optional.of(Instant.ofEpochMilli(newestMs - NEAR_MS)),
            Optional.of(Instant.ofEpochMilli(newestMs + NEAR_MS / 2)),
            FOUND_MAX);
    List<Labels> found = new ArrayList<>();
    for (var series :
        selectors.isEmpty() ? List.<Map<String, String>>of() : client.series(lookup, READING)) {
      Labels.Builder labels = Labels.EMPTY.toBuilder();
      series.forEach(labels::set);
      found.add(labels.build());
    }
    return found;
  }

  /** A twin may lack the labels that no target has exposed, unless the user has made them up. */
  private List<Matcher> matchers(Source source, Probe probe) {
    SourceBlock block = source.block;
    List<Matcher> matchers = new ArrayList<>();
    probe.stored.forEach((name, value) -> {
      boolean mayLack =
          (!rules.options().extra().containsKey(name) || block.thanos().labels().containsKey(name))
              && (block.labels().extra().containsKey(name)
                  || (block.labels().external().containsKey(name) && !probe.own.has(name))
                  || source.added.contains(name)
                  || ReplicaLabels.looksLikeOne(name));
      matchers.add(
          mayLack
              ? new Matcher(
                  Matcher.Type.REGEX, name, value.replaceAll("\\p{Punct}", "\\\\$0") + "|")
              : new Matcher(Matcher.Type.EQUAL, name, value));
    });
    return matchers;
  }

  private List<String> optionsFor(SourceBlock block, Probe probe, Labels twin) {
    List<String> options = new ArrayList<>();
    probe
        .stored
        .drop(namesOf(twin))
        .forEach((name, value) -> {
          if (probe.own.has(name) && ReplicaLabels.looksLikeOne(name)) {
            options.add("--replica-label " + shellWord(name));
          } else if (rules.options().external().containsKey(name)
              && !block.thanos().labels().containsKey(name)) {
            options.add(WITHOUT + "--external-label " + shellWord(name + "=" + value));
          } else {
            options.add("--label " + shellWord(name + "="));
          }
        });
    twin.drop(namesOf(probe.stored))
        .forEach((name, value) -> {
          if (rules.removes(name)) {
            options.add(WITHOUT + "--label " + shellWord(name + "="));
          } else {
            boolean overwrites =
                name.equals(rules.tenantLabel())
                    || name.startsWith("__")
                    || rules.replicas().known().contains(name);
            options.add(
                (overwrites ? "--label " : "--external-label ") + shellWord(name + "=" + value));
          }
        });
    return options;
  }

  private void report(List<Twin> likeliest, boolean stops) {
    Twin twin = likeliest.getFirst();
    String problem =
        (stops ? "sums would" : "sums may")
            + " count series twice: the import would add "
            + twin.probe.stored
            + ", and the cluster has "
            + twin.labels
            + " at the same time.";
    if (twin.probe.stored.has(rules.tenantLabel()) && !twin.labels.has(rules.tenantLabel())) {
      problem +=
          " Its sender writes without a tenant. If it should have one, make it send the header "
              + TenantCheck.HEADER
              + ", delete what it has written so far, and run this command again as it is.";
    }
    for (String name : namesOf(twin.labels.drop(namesOf(twin.probe.stored)))) {
      if (ReplicaLabels.mayNameOne(twin.labels, name) && !name.equals(rules.replicaLabel())) {
        problem +=
            " To deduplicate live samples from now on: "
                + deduplicating(name, twin.labels.get(name));
      }
    }
    String remedy =
        likeliest.stream()
            .limit(SHOWN_MAX)
            .map(each -> inWords(each.options))
            .collect(Collectors.joining(", or ", "If these are the same series, ", ""));
    if (stops) {
      findings.putIfAbsent(remedy, problem);
    } else {
      warnings.add(problem + " " + remedy);
    }
  }

  private static String inWords(List<String> options) {
    String added =
        options.stream().filter(each -> !each.startsWith(WITHOUT)).collect(Collectors.joining(" "));
    return Stream.concat(
            options.stream().filter(each -> each.startsWith(WITHOUT)),
            added.isEmpty() ? Stream.empty() : Stream.of("add: " + added))
        .collect(Collectors.joining(", and "));
  }

  /** Finds a history of the other server of a pair, whose samples lie between the cluster's. */
  private void compareTimes(List<Probe> continued, RaftTsdbClient client)
      throws IOException, InterruptedException {
    List<Probe> read = continued.subList(0, Math.min(READ_MAX, continued.size()));
    List<Probe> between = new ArrayList<>();
    for (Probe probe : read) {
      // With the label in its series, a block fills only gaps anyway.
      if (rules.replicas().withoutKnown(probe.own).equals(probe.own)
          && liesBetween(probe.lastMs, timesOf(probe.stored, probe.lastMs, client))) {
        between.add(probe);
      }
    }
    if (2 * between.size() > read.size()) {
      findings.putIfAbsent(
          "If they are of the other server of an HA pair, fill only gaps by adding: --label "
              + (rules.replicaLabel().isEmpty() ? "replica" : rules.replicaLabel())
              + "=",
          "scrapes would count twice: the samples of "
              + between.getFirst().stored
              + " lie between those that the cluster has.");
    }
  }

  private static long[] timesOf(Labels stored, long aroundMs, RaftTsdbClient client)
      throws IOException, InterruptedException {
    Map<String, String> labels = new TreeMap<>();
    stored.forEach(labels::put);
    var matchers =
        labels.entrySet().stream()
            .map(label -> io.rafttsdb.client.Matcher.equal(label.getKey(), label.getValue()))
            .toList();
    ReadQuery query = new ReadQuery(aroundMs - NEAR_MS, aroundMs + NEAR_MS, matchers);
    return client.remoteRead(query, READING).series().stream()
        .filter(series -> series.labels().equals(labels))
        .flatMap(series -> series.samples().stream())
        .mapToLong(Sample::timestampMs)
        .toArray();
  }

  /** A sample in a gap is a whole interval away from the nearest; a replica's at most half. */
  private static boolean liesBetween(long timeMs, long[] stored) {
    long[] pauses =
        IntStream.range(1, stored.length)
            .mapToLong(i -> stored[i] - stored[i - 1])
            .sorted()
            .toArray();
    long nearestMs =
        IntStream.range(0, stored.length)
            .mapToLong(i -> Math.abs(stored[i] - timeMs))
            .min()
            .orElse(0);
    return pauses.length > 0 && nearestMs > 0 && nearestMs < 0.6 * pauses[(pauses.length - 1) / 2];
  }

  /** Such a label may also be a target's own, so this is no reason to stop. */
  private void warnOfReplicasInSeries(List<Probe> probes) {
    Map<String, Set<String>> values = new TreeMap<>();
    for (Probe probe : probes) {
      probe
          .own
          .keep(namesOf(probe.stored))
          .forEach((name, value) -> {
            if (ReplicaLabels.mayNameOne(probe.stored, name)) {
              values.computeIfAbsent(name, _ -> new TreeSet<>()).add(value);
            }
          });
    }
    values.forEach((name, seen) -> {
      if (seen.size() > 1 && findings.isEmpty()) {
        String remedy = deduplicating(name, seen.iterator().next());
        warnings.add(
            "series keep their label "
                + name
                + ". If it names the servers of an HA pair, sums count each. "
                + (keptLive.contains(name)
                    ? "They do so for live samples too, until you run: " + remedy
                    : "To join them, first run: "
                        + remedy
                        + ". If the senders now use another label, pass --replica-label "
                        + shellWord(name)));
      }
    });
  }

  private static String switching() {
    return ProgramName.calledAs() + " settings " + SettingsTable.DISTINCT_SOURCES.name() + "=true";
  }

  private static String deduplicating(String label, String value) {
    return label.equals(OperatorPairs.LABEL) && OperatorPairs.isPod(value)
        ? switching()
        : ProgramName.calledAs() + " settings ha_replica_label=" + shellWord(label);
  }

  private static Set<String> namesOf(Labels labels) {
    Set<String> names = new TreeSet<>();
    labels.forEach((name, _) -> names.add(name));
    return names;
  }
}

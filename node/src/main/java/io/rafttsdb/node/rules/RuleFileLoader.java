package io.rafttsdb.node.rules;

import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.rules.RuleFileRecord.Digests;
import io.rafttsdb.node.rules.file.RuleChange;
import io.rafttsdb.node.rules.file.RuleFiles;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import io.rafttsdb.node.rules.state.RuleStore;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.node.settings.FileDifference;
import io.rafttsdb.node.settings.FileVersions;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * When a node starts, gives the cluster the groups that were edited in its rule files since its
 * last start, and all of them if the cluster has never had rules. Other groups stay as commands
 * have left them. Afterwards it reads the files only to tell where they differ from the cluster.
 */
public final class RuleFileLoader implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(RuleFileLoader.class);

  private static final Duration START_PAUSE = Duration.ofMillis(200);

  /** Retry interval while the cluster takes no changes, as without a leader. */
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  private static final Duration WATCH_PAUSE = Duration.ofSeconds(5);
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);
  private static final int NAMES_SHOWN_MAX = 5;

  /** Changes when a file does. */
  private record Stamp(Path file, FileTime modified, long sizeBytes) {}

  /** The groups by namespace, or none and the reason why they can't be read. */
  private record Contents(
      List<Stamp> stamps, SortedMap<String, List<RuleGroup>> groups, String failure) {}

  private final ShardTable table;
  private final RuleStore store;
  private final Source source;
  private final Rounds thread = new Rounds("rule-files", this::round);

  private volatile @Nullable Contents contents;
  private volatile boolean isLoaded;

  /** The namespaces whose files this node had at its last start, and has no more. */
  private volatile List<String> removed = List.of();

  /**
   * Where the files and their record are.
   *
   * @param places as for {@link RuleFiles#read}
   */
  public record Source(List<String> places, Path dataDirectory) {}

  RuleFileLoader(ShardTable table, RuleStore store, Source source) {
    this.table = table;
    this.store = store;
    this.source = source;
  }

  void start(LoopFailures failures) {
    thread.start(failures);
  }

  private Duration round() throws InterruptedException {
    Contents files = contents;
    if (files == null || isLoaded) {
      files = read(files);
      contents = files;
    }
    if (!isLoaded) {
      if (table.home().filter(ShardReplica::hasCaughtUp).isEmpty()) {
        return START_PAUSE;
      }
      try {
        if (files.failure.isEmpty()) {
          load(files.groups);
        }
      } catch (StoreUnavailable e) {
        log.debug("rule_files: loading failed; retrying", e);
        return RETRY_PAUSE;
      }
      isLoaded = true;
      differences().forEach(each -> log.warn("this node {}. {}", each.text(), each.advice()));
    }
    if (source.places.isEmpty()) {
      thread.close();
    }
    return WATCH_PAUSE;
  }

  private Contents read(@Nullable Contents last) {
    List<Stamp> stamps = new ArrayList<>();
    try {
      for (String place : source.places) {
        for (Path file : RuleFiles.files(place)) {
          stamps.add(new Stamp(file, Files.getLastModifiedTime(file), Files.size(file)));
        }
      }
    } catch (ConfigError | IOException | IllegalArgumentException e) {
      return unreadable(List.of(), e);
    }
    if (last != null && last.stamps.equals(stamps)) {
      return last;
    }
    try {
      return new Contents(stamps, RuleFiles.read(source.places), "");
    } catch (ConfigError | IllegalArgumentException e) {
      return unreadable(stamps, e);
    } catch (IOException e) {
      return unreadable(List.of(), e); // new permissions change no stamp
    }
  }

  private static Contents unreadable(List<Stamp> stamps, Exception failure) {
    return new Contents(
        stamps, new TreeMap<>(), FailureText.of(failure).lines().findFirst().orElse("unknown"));
  }

  /** The record comes last, so that a crash loses no edit. */
  private void load(SortedMap<String, List<RuleGroup>> files)
      throws StoreUnavailable, InterruptedException {
    RuleFileRecord last = RuleFileRecord.read(source.dataDirectory).orElse(null);
    RuleFileRecord next;
    try {
      next = last == null ? loadFirst(files) : loadEdits(last, files);
    } catch (IllegalArgumentException e) {
      log.error("rule_files: the cluster refuses them: {}", e.getMessage());
      return;
    }
    try {
      if (!next.equals(last)) {
        next.write(source.dataDirectory);
      }
    } catch (IOException e) {
      log.warn("rule_files: they could not be recorded; the next start tries again", e);
    }
  }

  private RuleFileRecord loadFirst(SortedMap<String, List<RuleGroup>> all)
      throws StoreUnavailable, InterruptedException {
    SortedMap<String, List<RuleGroup>> stored = StoredGroup.byNamespace(store.applied(""));
    SortedMap<String, List<RuleGroup>> files = new TreeMap<>();
    all.forEach((namespace, groups) -> {
      try {
        RuleNamespaces.checkNames("", namespace, groups, stored.getOrDefault(namespace, List.of()));
        files.put(namespace, groups);
      } catch (IllegalArgumentException e) {
        // It gets no record, so the next start takes it for a new file.
        log.error(
            "rule_files: the cluster refuses the namespace {}: {}", namespace, e.getMessage());
      }
    });
    if (!files.isEmpty() && store.fill(files)) {
      log.info(
          "rule_files: loaded the cluster's initial rules: {}", String.join(", ", files.keySet()));
      var _ = store.read(""); // waits until this node has applied them
    }
    return RuleFileRecord.of(files);
  }

  private RuleFileRecord loadEdits(RuleFileRecord last, SortedMap<String, List<RuleGroup>> files)
      throws StoreUnavailable, InterruptedException {
    SortedMap<String, Digests> loaded = new TreeMap<>(last.files());
    loaded.keySet().retainAll(files.keySet());
    for (Map.Entry<String, List<RuleGroup>> file : files.entrySet()) {
      String namespace = file.getKey();
      Digests before = loaded.get(namespace);
      Digests now = Digests.of(file.getValue());
      if (now.equals(before)) {
        continue;
      }
      try {
        if (store.applyFileEdit(
            namespace,
            (groups, versions) -> edit(groups, versions, before, now, file.getValue()))) {
          log.info("rule_files: loaded the edits of the namespace {}", namespace);
        }
        loaded.put(namespace, now);
      } catch (IllegalArgumentException e) {
        // It keeps its old record, so the next start tries again.
        log.error(
            "rule_files: the cluster refuses the edits of the namespace {}: {}",
            namespace,
            e.getMessage());
      }
    }
    removed = last.files().keySet().stream().filter(each -> !files.containsKey(each)).toList();
    for (String namespace : removed) {
      Map<String, String> groups = Objects.requireNonNull(last.files().get(namespace)).groups();
      boolean _ = store.applyFileEdit(namespace, (_, versions) -> remember(groups, versions));
    }
    return new RuleFileRecord(loaded);
  }

  /**
   * A new file has no earlier contents to tell its edits by, so it overwrites only what files have
   * brought.
   */
  private static void edit(
      Map<String, RuleGroup> stored,
      FileVersions versions,
      @Nullable Digests before,
      Digests now,
      List<RuleGroup> file) {
    Map<String, String> old = before == null ? Map.of() : before.groups();
    Predicate<String> isEdited =
        name -> {
          String from = old.getOrDefault(name, FileVersions.ABSENT);
          String to = now.groups().getOrDefault(name, FileVersions.ABSENT);
          return !from.equals(to) && versions.add(RuleFileRecord.digest(name), from, to);
        };
    for (String name : old.keySet()) {
      if (!now.groups().containsKey(name) && isEdited.test(name)) {
        stored.remove(name);
      }
    }
    for (RuleGroup group : file) {
      String name = group.name();
      boolean mayChange =
          before != null || !stored.containsKey(name) || versions.has(RuleFileRecord.digest(name));
      if (mayChange && isEdited.test(name)) {
        stored.put(name, group);
      }
    }
  }

  /** A file may be missing for only one start, and must not count as new when it is back. */
  private static void remember(Map<String, String> digests, FileVersions versions) {
    digests.forEach((name, digest) -> {
      String item = RuleFileRecord.digest(name);
      if (!versions.has(item)) {
        boolean _ = versions.add(item, FileVersions.ABSENT, digest);
      }
    });
  }

  /** Asks no other node, and reads no file. Any thread. */
  List<FileDifference> differences() {
    Contents files = contents;
    if (!isLoaded || files == null || table.home().filter(ShardReplica::hasCaughtUp).isEmpty()) {
      return List.of();
    }
    String places = String.join(" ", source.places);
    if (!files.failure.isEmpty()) {
      return List.of(
          new FileDifference(
              "can't read its rule_files: " + files.failure,
              "None of their edits is loaded. Correct them, and restart the node. `raft-tsdb rules"
                  + " check "
                  + places
                  + "` shows all faults."));
    }
    List<FileDifference> differences = new ArrayList<>();
    SortedMap<String, List<RuleGroup>> present = StoredGroup.byNamespace(store.applied(""));
    List<String> left =
        removed.stream()
            .filter(each -> present.containsKey(each) && !files.groups.containsKey(each))
            .toList();
    if (!left.isEmpty()) {
      differences.add(
          new FileDifference(
              "no longer has the rule files of namespaces that the cluster still evaluates: "
                  + firstOf(left),
              "`raft-tsdb rules delete NAMESPACE` deletes one. If you keep them, this notice ends"
                  + " with the node's next start."));
    }
    present.keySet().retainAll(files.groups.keySet());
    List<String> groups =
        RuleChange.between(present, files.groups).stream()
            .map(each -> each.namespace() + "/" + each.group())
            .toList();
    if (!groups.isEmpty()) {
      differences.add(
          new FileDifference(
              "has rule files that differ from the cluster's rules, in the groups "
                  + firstOf(groups),
              "`raft-tsdb rules load "
                  + places
                  + "` applies the files, and deletes the other groups of their namespaces. To keep the cluster's rules, copy them into the files"
                  + " from `raft-tsdb rules export`, or take the files out of rule_files."));
    }
    return List.copyOf(differences);
  }

  private static String firstOf(List<String> names) {
    return names.stream().limit(NAMES_SHOWN_MAX).collect(Collectors.joining(", "))
        + (names.size() > NAMES_SHOWN_MAX ? " and others" : "");
  }

  @Override
  public void close() {
    thread.closeWithin(CLOSE_LIMIT);
  }
}

package io.rafttsdb.node.diagnosis;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.ReadyShards;
import io.rafttsdb.node.query.MetricLookups;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.usage.MetricReads;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.model.Labels.Bytewise;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Does the work on a node's {@link MetricReads} that its queries must not wait for. */
public final class ReadsKeeper {

  private static final Logger log = LoggerFactory.getLogger(ReadsKeeper.class);

  private static final Duration PERIOD = Duration.ofSeconds(1);
  private static final Duration SAVE_PERIOD = Duration.ofMinutes(1);

  /** Selectors are looked up this often, before retention removes the series that they matched. */
  private static final Duration TIDY_PERIOD = Duration.ofHours(1);

  private static final Duration TIDY_LIMIT = Duration.ofMinutes(1);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(30);

  /** Shorter than another node waits for the answer. */
  private static final Duration REPORT_LIMIT = Duration.ofSeconds(3);

  private final MetricReads reads;
  private final ReadsHistory history;
  private final MetricLookups lookups;
  private final ShardTable table;
  private final InstantSource clock;
  private final Rounds loop = new Rounds("metric-reads", this::round);

  /** Set by a report that had too little time to look up all selectors. */
  private final AtomicBoolean isTidyWanted = new AtomicBoolean();

  // Owned by the loop.
  private Deadline nextSave = Deadline.after(SAVE_PERIOD);
  private Deadline nextTidy = Deadline.after(TIDY_PERIOD);
  private Deadline retry = Deadline.after(Duration.ZERO);

  /** {@code clock} is that of the reads. */
  public ReadsKeeper(
      Path directory,
      MetricReads reads,
      MetricLookups lookups,
      ShardTable table,
      InstantSource clock) {
    this.reads = reads;
    this.lookups = lookups;
    this.table = table;
    this.clock = clock;
    this.history =
        new ReadsHistory(
            directory,
            reads,
            () -> clock.millis() - TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
  }

  /** {@code viewer} is the label of the user who asks, or empty. */
  NodeReads report(String viewer) throws ApiError, InterruptedException {
    ShardMap shards = ReadyShards.of(table);
    List<String> members = observe(shards);
    boolean isResolved = true;
    try {
      resolve(viewer, Deadline.after(REPORT_LIMIT));
    } catch (ApiError e) {
      isResolved = false;
      isTidyWanted.set(true);
    }
    MetricReads.Known known = reads.knownTo(viewer);
    return new NodeReads(
        shards.self().id(),
        members,
        isResolved ? Long.valueOf(known.sinceMs()) : null,
        known.metrics());
  }

  private List<String> observe(ShardMap shards) {
    List<String> members = shards.members().all().stream().map(Member::id).toList();
    history.observe(members);
    return members;
  }

  private void resolve(String viewer, Deadline deadline) throws ApiError, InterruptedException {
    for (MetricReads.Unresolved each : reads.unresolvedFor(viewer)) {
      Consumer<List<String>> note = names -> reads.resolved(each, names);
      try {
        lookups.names(each.selector(), each.scope(), deadline, note);
      } catch (ApiError e) {
        if (e.type() != ApiError.Type.EXECUTION) {
          throw e;
        }
        // It exceeds a limit, and would block the report for good, so it has read everything.
        lookups.names(MetricLookups.ALL, each.scope(), deadline, note);
      }
    }
  }

  private Duration round() throws InterruptedException {
    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      return PERIOD;
    }
    List<String> _ = observe(shards);
    if (nextSave.isOver()) {
      nextSave = Deadline.after(SAVE_PERIOD);
      history.save();
    }
    if (retry.isOver()
        && (isTidyWanted.getAndSet(false) || nextTidy.isOver() || reads.isCrowded())) {
      tidy();
    }
    return PERIOD;
  }

  private void tidy() throws InterruptedException {
    nextTidy = Deadline.after(TIDY_PERIOD);
    Deadline deadline = Deadline.after(TIDY_LIMIT);
    try {
      makeRoom(deadline);
      resolve("", deadline);
    } catch (ApiError e) {
      retry = Deadline.after(RETRY_PAUSE);
      if (!loop.isClosed()) {
        log.warn(
            "looking up the metrics that were read failed, and is tried again later: {}",
            FailureText.of(e));
      }
    }
  }

  private void makeRoom(Deadline deadline) throws ApiError, InterruptedException {
    if (reads.isCrowded()) {
      long nowMs = clock.millis();
      lookups.names(
          MetricLookups.ALL,
          "",
          deadline,
          stored ->
              reads.makeRoom(
                  name -> Collections.binarySearch(stored, name, Bytewise.ORDER) >= 0, nowMs));
    }
  }

  public void start(LoopFailures failures) {
    loop.start(failures);
  }

  public void stop() {
    loop.close();
  }

  /** To be called after the last read, while the directory is still locked. */
  public void save() {
    ShardMap shards = table.current();
    if (!shards.isEmpty()) {
      List<String> _ = observe(shards);
    }
    history.close();
  }
}

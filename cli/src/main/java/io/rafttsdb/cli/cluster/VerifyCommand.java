package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ClusterShard;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.cluster.messages.MembersReport;
import io.rafttsdb.node.cluster.messages.StatusReport;
import io.rafttsdb.node.cluster.replica.ScrubProgress;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "verify",
    header = "Checks that all copies of the data are intact and equal.",
    description = {
      "Makes every node read all its blocks and hash its state at the same log entry,"
          + " then compares the hashes. Nodes also do this on their own: blocks once a day,"
          + " hashes every 10 minutes."
    },
    footer = {
      "  raft-tsdb verify --url http://b1:9090",
      "  raft-tsdb verify --states-only       skips the slow reading of blocks"
    },
    exitCodeList = {
      "0:all nodes have the same state, and all blocks are intact",
      "2:invalid options",
      "5:states differ, a block is damaged, or a node did not answer"
    })
public final class VerifyCommand implements Callable<Integer> {

  private static final Duration PAUSE = Duration.ofMillis(200);

  private static final Duration STANDSTILL_MAX = Duration.ofDays(1);

  /** A check takes hours for a terabyte, and should outlast a short fault of the network. */
  private static final Duration SILENCE_MAX = Duration.ofSeconds(30);

  private static final int HASH_SHOWN = 12;
  private static final List<String> HEAD =
      List.of("NODE", "SHARD", "ENTRY", "STATE", "BLOCKS READ", "DAMAGED", "RESULT");

  @Option(names = "--states-only", description = "Only compare the states; do not read blocks.")
  private boolean statesOnly;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description =
          "How long to wait for all nodes (default: until they have read nothing for a day).")
  private @Nullable Duration timeout;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  private final InstantSource clock = InstantSource.system();

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = console.out();
    List<ClusterShard> shards = shards();
    List<ShardCheck> checks = begin(shards);
    await(checks);
    boolean isAllWell = print(checks, out);
    if (!shards.equals(shards())) {
      out.println(
          "shards were split or moved meanwhile, so not all replicas were checked; run the command again");
      return ExitCode.NOT_DONE;
    }
    out.println(
        isAllWell
            ? "all nodes have the same state"
            : "verification failed: docs/operations.md says what to do about a node that differs");
    return isAllWell ? ExitCode.OK : ExitCode.NOT_DONE;
  }

  private List<ShardCheck> begin(List<ClusterShard> shards)
      throws IOException, InterruptedException {
    MembersReport report = cluster.client().members();
    List<ShardCheck> checks = new ArrayList<>();
    for (ClusterShard shard : shards) {
      Ulid name = new Ulid(clock.millis() << 16, System.nanoTime());
      boolean isMarked = false;
      for (MembersReport.Line line : report.members()) {
        if (shard.isOn(line.member().name())) {
          ShardCheck check = new ShardCheck(line.member(), shard.number(), name);
          isMarked |= check.begin();
          checks.add(check);
        }
      }
      if (!isMarked) {
        throw new IOException(
            "has no leader for shard " + shard.number() + "; run the command again");
      }
    }
    return checks;
  }

  /** Shard 0 has no series after its split, but still the rules and settings, on every member. */
  private List<ClusterShard> shards() throws IOException, InterruptedException {
    SortedMap<Integer, ClusterShard> shards = new TreeMap<>();
    ClusterShard.all(cluster.client()).forEach(shard -> shards.put(shard.number(), shard));
    shards.put(0, new ClusterShard(0, 1, List.of()));
    return List.copyOf(shards.values());
  }

  private void await(List<ShardCheck> checks) throws InterruptedException {
    Deadline deadline = Deadline.after(timeout == null ? STANDSTILL_MAX : timeout);
    long workBefore = 0;
    try (Progress progress = Progress.of(console.command(), Progress.Unit.TIME, 0)) {
      while (!deadline.isOver()) {
        long waiting = 0;
        long read = 0;
        long bytes = 0;
        for (ShardCheck check : checks) {
          waiting += check.isOver() ? 0 : 1;
          read += check.blocksRead();
          bytes += check.bytesRead();
        }
        if (waiting == 0) {
          return;
        }
        if (timeout == null && read + bytes != workBefore) {
          workBefore = read + bytes;
          deadline = Deadline.after(STANDSTILL_MAX);
        }
        progress.step(
            read
                + " blocks read ("
                + (bytes >> 20)
                + " MiB), waiting for "
                + waiting
                + " of "
                + checks.size());
        Pause.of(PAUSE);
      }
    }
  }

  private boolean print(List<ShardCheck> checks, PrintWriter out) {
    TextTable table = new TextTable(HEAD);
    boolean isAllWell = true;
    for (ShardCheck check : checks) {
      List<String> row = check.row(checks);
      isAllWell &= row.getLast().equals(ShardCheck.SAME);
      table.add(row);
    }
    table.print(out);
    return isAllWell;
  }

  /** The state hash and block scrub of one shard on one node. Not thread-safe. */
  private final class ShardCheck {

    static final String SAME = "same";

    private final String node;
    private final Member member;
    private final int shard;
    private final Ulid name;
    private final Pattern state;

    private long scrubNumber;
    private long damagedBefore;
    private long bytesBefore;
    private @Nullable Deadline patience;
    private ScrubProgress scrub = ScrubProgress.NONE;
    private String entry = "?";
    private String hash = "";
    private String failure = "";

    /** {@code name} identifies the log entry after which the states are compared. */
    ShardCheck(Member node, int shard, Ulid name) {
      this.node = node.name();
      this.member = node;
      this.shard = shard;
      this.state = Pattern.compile("state = ([0-9]+) " + name + " ([0-9a-f]+)");
      this.name = name;
    }

    private String ask(String method, String step) throws IOException, InterruptedException {
      return cluster
          .client()
          .askMember(member, method, "/verify/" + step + "?shard=" + shard + "&name=" + name);
    }

    /** Starts the check. Returns true if the node leads the shard and so has appended the entry. */
    boolean begin() throws InterruptedException {
      try {
        if (!statesOnly) {
          scrub = JsonRecords.read(ask("POST", "scrub"), ScrubProgress.class);
          scrubNumber = scrub.asked();
          damagedBefore = scrub.damaged();
          bytesBefore = scrub.readBytes();
        }
        if (!"leader"
            .equals(JsonRecords.read(ask("GET", "status"), StatusReport.class).raft().role())) {
          return false;
        }
        String _ = ask("POST", "freeze");
        return true;
      } catch (IOException e) {
        failure = "does not answer: " + CommandErrors.text(e);
        return false;
      }
    }

    /** Polls the node; returns true once the check has finished or failed. */
    boolean isOver() throws InterruptedException {
      if (!failure.isEmpty()) {
        return true;
      }
      try {
        if (hash.isEmpty()) {
          Matcher found = state.matcher(ask("GET", "check"));
          if (found.find()) {
            entry = found.group(1);
            hash = found.group(2);
          }
        }
        if (!isScrubbed()) {
          ScrubProgress report = JsonRecords.read(ask("GET", "scrub"), ScrubProgress.class);
          if (report.asked() < scrubNumber) {
            failure = "restarted meanwhile; run the command again";
            return true;
          }
          scrub = report;
        }
        patience = null;
        return !hash.isEmpty() && isScrubbed();
      } catch (IOException e) {
        if (patience == null) {
          patience = Deadline.after(SILENCE_MAX);
        }
        if (isScrubbed() || patience.isOver()) {
          failure = "does not answer: " + CommandErrors.text(e);
        }
        return !failure.isEmpty();
      }
    }

    private boolean isScrubbed() {
      return scrub.done() >= scrubNumber;
    }

    /** The cells under {@link #HEAD}; {@code all} includes this check. */
    List<String> row(List<ShardCheck> all) {
      List<String> hashes =
          all.stream().filter(other -> other.shard == shard).map(other -> other.hash).toList();
      String shown = hash.isEmpty() ? "?" : hash.substring(0, HASH_SHOWN);
      return List.of(
          node, "" + shard, entry, shown, "" + blocksRead(), "" + damaged(), result(hashes));
    }

    /**
     * {@code hashes} has those of all nodes, including this one; an empty string is a missing hash.
     */
    private String result(List<String> hashes) {
      if (!failure.isEmpty()) {
        return failure;
      }
      if (hash.isEmpty() || !isScrubbed()) {
        return "timed out";
      }
      if (damaged() > 0) {
        return "damaged blocks, which it fetches again from other nodes";
      }
      if (hashes.stream().allMatch(other -> other.isEmpty() || other.equals(hash))) {
        return SAME;
      }
      boolean isOfMajority = 2 * Collections.frequency(hashes, hash) > hashes.size();
      return isOfMajority ? SAME : "differs";
    }

    long blocksRead() {
      return scrub.read();
    }

    long bytesRead() {
      return scrub.readBytes() - bytesBefore;
    }

    long damaged() {
      return scrub.damaged() - damagedBefore;
    }
  }
}

package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterClient.Request;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.ShutdownHook;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.AdminAnswer;
import io.rafttsdb.node.backup.BackupCopies.Turn;
import io.rafttsdb.node.backup.BackupStore;
import io.rafttsdb.node.cluster.messages.MembersReport;
import io.rafttsdb.node.cluster.messages.StatusReport;
import io.rafttsdb.node.config.BackupEncoding;
import io.rafttsdb.node.config.BucketAddress;
import io.rafttsdb.node.peer.PiecewiseStream;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "backup",
    header = "Makes a backup, and copies it to this machine or to S3.",
    description = {
      "Copies a backup of the cluster to this machine or to S3. A node, if possible one that"
          + " leads no shard, makes the backup and deletes it afterwards. Blocks that the"
          + " directory or bucket already has are not copied again, and"
          + " all that is copied is verified. Needs a user with the role backup or admin or, in a cluster without"
          + " users, nodes with backup.api = true (backups only) or"
          + " admin-api = true (--web.enable-admin-api)."
    },
    footer = "  raft-tsdb backup --to /backup --keep 14 --url http://b1:9090")
public final class BackupCommand implements Callable<Integer> {

  private static final String SNAPSHOT = "/api/v1/admin/tsdb/snapshot";

  /** A large Head takes long, since it is written at the background I/O rate. */
  private static final Duration SNAPSHOT_LIMIT = Duration.ofHours(1);

  @Option(
      names = "--to",
      required = true,
      paramLabel = "DIR",
      description = "Directory for the backups; it must exist. Or s3://BUCKET/PREFIX.")
  private String to;

  @Option(
      names = "--keep",
      paramLabel = "NUMBER",
      description = "Keep only this many complete backups of this cluster (default: all).")
  private int keep = Integer.MAX_VALUE;

  @Option(
      names = "--keep-for",
      paramLabel = "DURATION",
      description =
          "Delete backups older than this, a few in each run, except the two newest (default: keep all).")
  private @Nullable Duration keepFor;

  @Option(
      names = "--encoding",
      paramLabel = "NAME",
      description =
          "prometheus (default) converts dense blocks on this machine, so that Prometheus can open"
              + " the backup; stored keeps them dense, which is several times smaller.")
  private BackupEncoding encoding = BackupEncoding.PROMETHEUS;

  @Option(
      names = "--scratch",
      paramLabel = "DIR",
      description =
          "Where a dense block is converted on its way to a bucket (default: the system's temporary directory).")
  private Path scratch = TemporaryDirectory.defaultParent();

  @Mixin private BucketOptions buckets;
  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  private final InstantSource clock = InstantSource.system();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (keep < 1) {
      throw cluster.usage("--keep: expected 1 or more backups, got " + keep);
    }
    if (buckets.address(to).isEmpty() && !Files.isDirectory(Path.of(to))) {
      throw cluster.usage(
          "--to: expected an existing directory, got " + to + ". Is its volume mounted?");
    }
    try (Progress progress = Progress.of(console.command(), Progress.Unit.BYTES, 0);
        TemporaryDirectory work = BucketAddress.isUrl(to) ? new TemporaryDirectory(scratch) : null;
        BackupStore store = buckets.store(to, work == null ? scratch : work.path())) {
      new BackupPull(progress).run(store);
      return ExitCode.OK;
    }
  }

  /** The node that has a backup, reached at its own address or else through {@code --url}. */
  record Source(ClusterClient cluster, String name, @Nullable URI address) {
    Request request(String method, String path) {
      return cluster.request(method, path).to(address).with("node", name);
    }

    @Override
    public String toString() {
      return name;
    }
  }

  /** Has a node make a backup on its own disk, and returns its answer. */
  static AdminAnswer.Named snapshot(Source node, boolean skipHead, boolean isTemporary)
      throws IOException, InterruptedException {
    Request request = node.request("POST", SNAPSHOT).with("skip_head", skipHead);
    return request
        .with("temporary", isTemporary)
        .within(SNAPSHOT_LIMIT)
        .send()
        .data(AdminAnswer.Named.class);
  }

  /** Has a node make a backup, copies the blocks missing here, then deletes it on the node. */
  private final class BackupPull {

    private static final String FILE = "/api/v1/admin/tsdb/snapshot/file";
    private static final Duration STATUS_LIMIT = Duration.ofSeconds(5);

    private static final Duration KEEP_ALIVE_PERIOD = Duration.ofMinutes(10);

    private final Progress progress;

    private @Nullable Remote copying;
    private long keptAliveNanos = System.nanoTime();

    BackupPull(Progress progress) {
      this.progress = progress;
    }

    /** Copies one backup, then prunes old ones. */
    void run(BackupStore store) throws IOException, InterruptedException {
      MembersReport members = cluster.client().members();
      Source node = choose(members);
      try (CommandTurn claimed =
          new CommandTurn(store, members.clusterId(), _ -> keepAlive(), clock, progress)) {
        Turn turn = claimed.get();
        progress.step("creating the backup on a node");
        String name = snapshot(node, false, true).name();
        // Ctrl-C must not leave a backup behind to fill the node's disk.
        try (ShutdownHook _ = new ShutdownHook("backup-end", () -> giveUp(node, name));
            HttpClient client = cluster.client().newHttpClient()) {
          progress.say(copy(turn, new Remote(client, node, name)));
          progress.note(Humanize.bytes(turn.copiedBytes()) + " of new data copied");
        } finally {
          delete(node, name);
        }
        progress.step("deleting old backups");
        claimed.copies().prune(members.clusterId(), keep, keepFor);
      }
    }

    /** The node deletes a backup that nobody reads, and converting a large block can take hours. */
    private void keepAlive() {
      if (copying == null || System.nanoTime() - keptAliveNanos < KEEP_ALIVE_PERIOD.toNanos()) {
        return;
      }
      keptAliveNanos = System.nanoTime();
      try {
        var _ = copying.piece(BackupDirectory.DESCRIPTION, Long.MAX_VALUE);
      } catch (IOException e) {
        progress.note("warning: " + copying.node + " " + CommandErrors.text(e));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    private String copy(Turn turn, Remote remote) throws IOException {
      copying = remote;
      try (InputStream description = remote.open(BackupDirectory.DESCRIPTION)) {
        return turn.copy(description.readAllBytes(), remote, encoding);
      }
    }

    /** Prefers a ready node with free disk that leads no shard, then one that leads. */
    private Source choose(MembersReport members) throws IOException, InterruptedException {
      Member found = null;
      for (MembersReport.Line line : members.members()) {
        try {
          StatusReport status = cluster.client().status(line.member());
          if (status.ready() && status.machine().disk().equals("room")) {
            found = line.member();
            if (status.shards().stream().noneMatch(shard -> shard.raft().role().equals("leader"))) {
              break;
            }
          }
        } catch (IOException e) {
          progress.note(line.name() + " is skipped: " + CommandErrors.text(e));
        }
      }
      return found == null
          ? new Source(cluster.client(), cluster.client().transferNode().node(), null)
          : new Source(cluster.client(), found.name(), ownAddress(found));
    }

    /** Null unless the member answers there, which spares another node the relaying. */
    private @Nullable URI ownAddress(Member member) throws InterruptedException {
      URI address = cluster.client().member(member.httpAddress());
      try {
        StatusReport status =
            cluster
                .client()
                .request("GET", ClusterClient.STATUS)
                .to(address)
                .within(STATUS_LIMIT)
                .send()
                .read(StatusReport.class);
        return member.incarnation().equals(status.incarnation()) ? address : null;
      } catch (IOException e) {
        return null;
      }
    }

    private void giveUp(Source node, String name) {
      try {
        delete(node, name);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    private void delete(Source node, String name) throws InterruptedException {
      try {
        var _ =
            node.request("DELETE", SNAPSHOT)
                .with("name", name)
                .send()
                .data(AdminAnswer.Named.class);
      } catch (IOException e) {
        progress.note(
            "failed to delete the temporary backup "
                + name
                + " on "
                + node
                + ": "
                + CommandErrors.text(e));
      }
    }

    private final class Remote implements BackupSource {

      private final HttpClient client;
      private final Source node;
      private final String name;
      private final Map<String, Long> sizes = new TreeMap<>();

      Remote(HttpClient client, Source node, String name) throws IOException, InterruptedException {
        this.client = client;
        this.node = node;
        this.name = name;
        sizes.putAll(
            node.request("GET", SNAPSHOT)
                .with("name", name)
                .send()
                .data(AdminAnswer.FileSizes.class)
                .files());
      }

      @Override
      public Map<String, Long> files(Ulid block) {
        progress.step("block " + block);
        String prefix = block + "/";
        Map<String, Long> found = new TreeMap<>();
        sizes.forEach((file, size) -> {
          if (file.startsWith(prefix)) {
            found.put(file.substring(prefix.length()), size);
          }
        });
        return found;
      }

      @Override
      public InputStream open(Ulid block, String file) throws IOException {
        return open(block + "/" + file);
      }

      @Override
      public InputStream openExemplars() throws IOException {
        return open(ExemplarFile.NAME);
      }

      InputStream open(String file) throws IOException {
        Long size = sizes.get(file);
        if (size == null) {
          throw new IOException(node + " has no " + file + " in backup " + name);
        }
        return new PiecewiseStream(
            file + " on " + node,
            size,
            offset -> {
              byte[] piece = piece(file, offset);
              progress.add(piece.length);
              return piece;
            });
      }

      private byte[] piece(String file, long offset) throws IOException, InterruptedException {
        Request request = node.request("GET", FILE).with("name", name);
        request.with("file", file).with("offset", offset);
        return request.sendWithRetries(client);
      }
    }
  }
}

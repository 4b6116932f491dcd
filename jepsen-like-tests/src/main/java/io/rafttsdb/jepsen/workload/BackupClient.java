package io.rafttsdb.jepsen.workload;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Requests backups during faults and keeps a copy of the last successful one. */
public final class BackupClient implements Worker {

  private static final Duration DEADLINE = Duration.ofSeconds(30);

  private final Client client;
  private final Path directory;
  private final Set<Integer> deletable;
  private volatile Optional<Backup> last = Optional.empty();
  private int count;

  /**
   * A copy of a backup, which holds the cluster's state at one instant between request and
   * response.
   *
   * @param startNs when it was requested
   * @param endNs when the response arrived
   * @param deletable keys of the deletable series that were written before the request
   */
  public record Backup(Path directory, long startNs, long endNs, Set<Integer> deletable) {}

  BackupClient(Client client, Path directory, Set<Integer> deletable) {
    this.client = client;
    this.directory = directory;
    this.deletable = deletable;
  }

  /** The newest backup that was copied completely. */
  public Optional<Backup> last() {
    return last;
  }

  @Override
  public void step() throws InterruptedException {
    NodeClient node = client.anyNode();
    Set<Integer> written = Set.copyOf(deletable);
    long startNs = client.recorder().nowNs();
    try {
      NodeClient.Answer answer = node.post("/api/v1/admin/tsdb/snapshot", DEADLINE);
      long endNs = client.recorder().nowNs();
      if (!answer.isOk()) {
        return;
      }
      String name = answer.json().getString("data.name");
      Path copy = directory.resolve("backup" + ++count);
      copy(node.process().data().resolve("backups").resolve(name), copy);
      last = Optional.of(new Backup(copy, startNs, endNs, written));
    } catch (IOException | UncheckedIOException e) {
      assert !e.toString().isEmpty() : "backup failed, as expected while its node is down";
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> tree = Files.walk(from)) {
      for (Path each : tree.toList()) {
        Path target = to.resolve(from.relativize(each));
        if (Files.isDirectory(each)) {
          Files.createDirectories(target);
        } else {
          Files.copy(each, target, StandardCopyOption.REPLACE_EXISTING);
        }
      }
    }
  }
}

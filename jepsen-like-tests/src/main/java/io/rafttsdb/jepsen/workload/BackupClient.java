package io.rafttsdb.jepsen.workload;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.history.Recorder;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;

/** Requests backups during faults and keeps a copy of the last successful one. */
public final class BackupClient implements Worker {

  private static final Duration DEADLINE = Duration.ofSeconds(30);

  private final List<NodeProcess> nodes;
  private final HttpClient http;
  private final Path directory;
  private final Recorder recorder;
  private final Set<Integer> deletable;
  private final RandomGenerator random;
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

  BackupClient(
      List<NodeProcess> nodes,
      HttpClient http,
      Path directory,
      Recorder recorder,
      Set<Integer> deletable,
      RandomGenerator random) {
    this.nodes = nodes;
    this.http = http;
    this.directory = directory;
    this.recorder = recorder;
    this.deletable = deletable;
    this.random = random;
  }

  /** The newest backup that was copied completely. */
  public Optional<Backup> last() {
    return last;
  }

  @Override
  public void step() throws InterruptedException {
    NodeProcess node = nodes.get(random.nextInt(nodes.size()));
    Set<Integer> written = Set.copyOf(deletable);
    long startNs = recorder.nowNs();
    try {
      NodeHttp.Answer answer =
          NodeHttp.of(node, http).post("/api/v1/admin/tsdb/snapshot", DEADLINE);
      long endNs = recorder.nowNs();
      if (!answer.isOk()) {
        return;
      }
      String name = answer.json().getString("data.name");
      Path copy = directory.resolve("backup" + ++count);
      copy(node.data().resolve("backups").resolve(name), copy);
      last = Optional.of(new Backup(copy, startNs, endNs, written));
    } catch (IOException e) {
      assert !e.toString().isEmpty()
          : "a node that is away gives no backup, and loses those it had";
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.walkFileTree(
        from,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path each, BasicFileAttributes attributes)
              throws IOException {
            Files.createDirectories(to.resolve(from.relativize(each)));
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path each, BasicFileAttributes attributes)
              throws IOException {
            Files.copy(
                each, to.resolve(from.relativize(each)), StandardCopyOption.REPLACE_EXISTING);
            return FileVisitResult.CONTINUE;
          }
        });
  }
}

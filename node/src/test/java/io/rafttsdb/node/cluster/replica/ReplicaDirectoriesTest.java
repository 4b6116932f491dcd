package io.rafttsdb.node.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.raft.Member;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a node finds after a crash between any two steps of a fork, a copy or a deletion. */
class ReplicaDirectoriesTest {
  private static final ReplicaOrigin FORK =
      new ReplicaOrigin("c0ffee", List.of(new Member("n-1", "abc", "[::1]:1", "host:2")));

  @TempDir Path root;

  private ReplicaDirectories restart() throws Exception {
    ReplicaDirectories directories = new ReplicaDirectories(root);
    directories.removeLeftovers();
    return directories;
  }

  private ReplicaDirectories withFork(int shard) throws Exception {
    ReplicaDirectories directories = restart();
    Files.createDirectories(directories.temporary(shard).resolve("raft"));
    directories.publish(shard, FORK);
    return directories;
  }

  @Test
  void aForkThatWasNotRenamedIsDiscardedEvenIfComplete() throws Exception {
    Files.createDirectories(root.resolve("shard-1.tmp/raft"));
    Files.createDirectories(root.resolve("shard-2.tmp/raft"));
    FORK.write(root.resolve("shard-2.tmp"));

    assertThat(restart().known()).isEmpty();
    assertThat(root).isEmptyDirectory();
  }

  @Test
  void aForkRunsAtStartupOnlyOnceItIsRecorded() throws Exception {
    withFork(255);
    assertThat(restart().origin(255)).contains(FORK);
    assertThat(restart().runnable()).isEmpty();

    restart().recordStarted(List.of(255));
    assertThat(restart().runnable()).containsExactly(255);
  }

  @Test
  void aHeldReplicaDoesNotRunAfterARestart() throws Exception {
    withFork(1).recordStarted(List.of(1));
    restart().hold(1);

    assertThat(restart().runnable()).isEmpty();
    assertThat(restart().has(1)).isTrue();
  }

  @Test
  void anEmptiedDirectoryIsRememberedAndNeverRuns() throws Exception {
    ReplicaDirectories running = withFork(1);
    running.recordStarted(List.of(1));
    Files.delete(root.resolve("shard-1/raft"));

    assertThat(running.confirmPresent(1)).isFalse();
    assertThat(restart().runnable()).isEmpty();
    assertThat(restart().hasStarted(1)).isTrue();
    assertThat(restart().isNew()).isFalse();
  }

  @Test
  void anInterruptedDeletionIsFinished() throws Exception {
    withFork(1).recordStarted(List.of(1));
    Files.move(root.resolve("shard-1"), root.resolve("shard-1.deleted"));

    ReplicaDirectories directories = restart();
    assertThat(root.toFile().list()).containsExactly("replicas");
    assertThat(directories.runnable()).isEmpty();
    assertThat(directories.known()).containsExactly(1);
    directories.delete(1);
    assertThat(restart().known()).isEmpty();
  }

  @Test
  void aCopyResumesAndThenReplacesAWrongFork() throws Exception {
    withFork(1).beginCopy(1);
    Files.createDirectories(root.resolve("shard-1.tmp/raft/arrived"));

    ReplicaDirectories directories = restart();
    assertThat(directories.runnable()).isEmpty();
    directories.beginCopy(1);
    directories.publish(1, ReplicaOrigin.COPY);

    assertThat(root.resolve("shard-1/raft/arrived")).exists();
    assertThat(root.toFile().list()).containsExactly("shard-1");
    assertThat(restart().runnable()).containsExactly(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"replicas", "shard-1/origin"})
  void aDamagedFileRefusesTheStart(String name) throws Exception {
    withFork(1).recordStarted(List.of(1));
    Path file = root.resolve(name);
    Files.writeString(file, Files.readString(file).replaceFirst("= ", "= 2"));

    assertThatThrownBy(this::restart)
        .isInstanceOf(StartRefused.class)
        .hasMessageContainingAll(file.toString(), "checksum");
  }
}

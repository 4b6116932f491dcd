package io.rafttsdb.storage.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.file.CorruptFile.FormatTooNew;
import io.rafttsdb.storage.file.CrashingDisk;
import io.rafttsdb.storage.file.CrashingDisk.Variant;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.Disk.DiskFile;
import io.rafttsdb.storage.file.StoppingDisk;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.snapshot.SnapshotManifest.SnapshotFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A snapshot is relied on from a start on, by which the log before it goes. */
class SnapshotPublishTest {
  private static final UUID CLUSTER = new UUID(1, 2);

  @TempDir private Path root;

  private final StoppingDisk disk = StoppingDisk.never();

  private static SnapshotDirectory open(Disk disk, Path shard) throws IOException {
    return SnapshotDirectory.open(shard.resolve("snapshots"), CLUSTER, disk, _ -> false);
  }

  private static void publish(SnapshotDirectory snapshots, long index) throws IOException {
    Path temporary = snapshots.temporary("1_" + index);
    try (DiskFile image = snapshots.disk().create(temporary.resolve(ShardState.IMAGE_NAME))) {
      image.write(new byte[] {1, 2, 3}, 0, 3);
      image.force();
    }
    snapshots.publish(
        temporary,
        new SnapshotManifest(
            CLUSTER,
            1,
            index,
            "00",
            List.of(SnapshotFile.of(temporary, ShardState.IMAGE_NAME)),
            List.of(),
            List.of()));
  }

  /** The process dies at any step, and starts again; later the power goes. */
  @Test
  void snapshotsFoundAtStartupSurviveAPowerLoss() throws IOException {
    int found = 0;
    boolean isStopped = true;
    for (int steps = 1; isStopped; steps++) {
      Path shard = Files.createDirectory(root.resolve("shard" + steps));
      CrashingDisk machine = new CrashingDisk(shard);
      try {
        publish(open(new StoppingDisk(machine, steps), shard), 7);
        isStopped = false;
      } catch (StoppingDisk.Stopped e) {
        isStopped = true;
      }
      List<SnapshotManifest> valid = open(machine, shard).list();
      found += valid.size();
      Path left = Files.createDirectory(root.resolve("left" + steps));
      machine.materialize(machine.stepCount(), Variant.LOST, 1, left);
      assertThat(open(disk, left).list()).as("after %d steps", steps).isEqualTo(valid);
    }
    assertThat(found).isGreaterThan(1);
  }

  /** Ratis asks for it at every append, while old ones are being deleted under the lock. */
  @Test
  void theNewestSnapshotIsReportedWithoutLocking() throws Exception {
    publish(open(disk, root), 7);
    SnapshotDirectory snapshots = open(disk, root);
    synchronized (snapshots) {
      assertThat(CompletableFuture.supplyAsync(snapshots::newest).get(10, TimeUnit.SECONDS))
          .isPresent();
    }
  }

  /** The disk fails at any step of a deletion, and then works again. */
  @Test
  void aFailedDeletionDoesNotStopLaterOnes() throws IOException {
    boolean hasFailed = true;
    for (int steps = 1; hasFailed; steps++) {
      Path shard = Files.createDirectory(root.resolve("shard" + steps));
      SnapshotDirectory snapshots = open(disk, shard);
      for (int index = 1; index <= 4; index++) {
        publish(snapshots, index);
      }
      disk.stopAfter(steps);
      try {
        snapshots.deleteOld();
        hasFailed = disk.isStopped();
      } catch (StoppingDisk.Stopped e) {
        hasFailed = true;
      }
      disk.stopAfter(Integer.MAX_VALUE);

      snapshots.deleteOld();

      assertThat(snapshots.list()).extracting(SnapshotManifest::index).containsExactly(4L, 3L);
      assertThat(shard.resolve("snapshots").toFile().list())
          .as("after %d steps", steps)
          .containsExactlyInAnyOrder("1_4", "1_3");
    }
  }

  /** It holds a file of another user, or an immutable one. */
  @Test
  void aSnapshotThatCannotBeDeletedDoesNotKeepOthers() throws IOException {
    SnapshotDirectory snapshots = open(disk, root);
    publish(snapshots, 1);
    disk.refuseToDelete(root.resolve("snapshots/1_1.tmp"));
    for (int index = 2; index <= 5; index++) {
      publish(snapshots, index);
      snapshots.deleteOld();
    }

    assertThat(root.resolve("snapshots").toFile().list())
        .containsExactlyInAnyOrder("1_5", "1_4", "1_1.tmp");
    assertThat(open(disk, root).list()).extracting(SnapshotManifest::index).containsExactly(5L, 4L);
  }

  /** An operator has made room by hand. */
  @Test
  void aSnapshotThatIsGoneDoesNotStopDeletions() throws IOException {
    SnapshotDirectory snapshots = open(disk, root);
    for (int index = 1; index <= 4; index++) {
      publish(snapshots, index);
    }
    disk.delete(root.resolve("snapshots/1_2"));

    snapshots.deleteOld();

    assertThat(root.resolve("snapshots").toFile().list()).containsExactlyInAnyOrder("1_4", "1_3");
  }

  /** After a downgrade: the newer release must find it where it was. */
  @Test
  void aNewerFormatFailsStartupAndRecoveryAndIsKept() throws IOException {
    publish(open(disk, root), 7);
    Path file = root.resolve("snapshots/1_7").resolve(SnapshotManifest.FILE_NAME);
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    bytes.putInt(Integer.BYTES, bytes.getInt(Integer.BYTES) + 1);
    CRC32C crc = new CRC32C();
    int end = bytes.capacity() - Integer.BYTES;
    crc.update(bytes.array(), 0, end);
    Files.write(file, bytes.putInt(end, (int) crc.getValue()).array());

    assertThatThrownBy(() -> open(disk, root))
        .isInstanceOf(FormatTooNew.class)
        .hasMessageContainingAll(file.toString(), "upgrade");
    assertThatThrownBy(() -> Shard.inspect(root, CLUSTER, _ -> false))
        .isInstanceOf(FormatTooNew.class);
    assertThat(file).exists();
  }

  @Test
  void aDamagedSnapshotIsDeletedOnceTwoNewerOnesExist() throws IOException {
    SnapshotDirectory snapshots = open(disk, root);
    publish(snapshots, 7);
    snapshots.reject(snapshots.list().getFirst());
    Path damaged = root.resolve("snapshots/1_7.damaged");
    publish(snapshots, 6);
    publish(snapshots, 8);
    snapshots.deleteOld();
    assertThat(damaged).isDirectory();
    publish(snapshots, 9);
    snapshots.deleteOld();
    assertThat(damaged).doesNotExist();
  }
}

package io.rafttsdb.storage.head.chunkfile;

import static io.rafttsdb.storage.head.chunkfile.RandomChunks.read;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.CorruptFile.FormatTooNew;
import io.rafttsdb.storage.file.CorruptFile.FormatTooOld;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.ForgetfulDisk;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.file.UsedAfterClose;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFiles.HeadChunkLease;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFiles.Opened;
import io.rafttsdb.storage.head.chunkfile.HeadChunkFiles.Refused;
import io.rafttsdb.storage.head.chunkfile.RandomChunks.Owned;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a Head asks of its files. */
class HeadChunkFilesTest {

  private static final Disk DISK = new ForgetfulDisk();
  private static final long FILE_BYTES = 1 << 20;

  @TempDir private Path directory;

  private final RandomChunks chunks = new RandomChunks(1);

  private Opened open(Path path) throws IOException {
    return HeadChunkFiles.open(DISK, path, FILE_BYTES, Runnable::run);
  }

  private HeadChunkFiles openSound() throws IOException {
    Opened opened = open(directory);
    assertThat(opened.refused()).isEmpty();
    return opened.files();
  }

  private static long append(HeadChunkFiles files, Owned owned) throws IOException {
    return files.append(owned.seriesRef(), owned.chunk());
  }

  private Path file(int number) {
    return directory.resolve(HeadChunkFormat.name(number));
  }

  private List<String> names() throws IOException {
    try (Stream<Path> names = Files.list(directory)) {
      return names.map(path -> String.valueOf(path.getFileName())).sorted().toList();
    }
  }

  /** A reader that finds no match goes the slow way in silence. */
  @ParameterizedTest
  @ValueSource(ints = {3, 127, 128, 1024, 16_384})
  void aMappedRecordIsCopiedIfItIsTheExpectedOne(int length) throws IOException {
    byte[] data = new byte[length];
    Arrays.fill(data, (byte) 7);
    try (HeadChunkFiles files = openSound();
        HeadChunkLease lease = files.acquire()) {
      long place = files.append(5, new Chunk(Encoding.XOR, 10, 20, data));
      files.rotate();
      ExpectedRecord expected = new ExpectedRecord(5, 10, 20, Encoding.XOR, length);
      byte[] copy = new byte[expected.sizeBytes()];

      assertThat(lease.copyIfMapped(place, expected, copy)).isTrue();
      assertThat(Arrays.copyOfRange(copy, expected.dataStart(), expected.dataStart() + length))
          .isEqualTo(data);
      assertThat(
              lease.copyIfMapped(place, new ExpectedRecord(6, 10, 20, Encoding.XOR, length), copy))
          .isFalse();
      assertThat(
              lease.copyIfMapped(place, new ExpectedRecord(5, 10, 21, Encoding.XOR, length), copy))
          .isFalse();
    }
  }

  @Test
  void aChunkCanBeReadOnceItIsForced() throws IOException {
    try (HeadChunkFiles files = openSound()) {
      Owned first = chunks.next();
      long place = append(files, first);
      assertThat(HeadChunkPlace.file(place)).isEqualTo(1);
      assertThat(HeadChunkPlace.offset(place)).isEqualTo(HeadChunkFormat.HEADER_BYTES);
      assertThat(files.isForced(place)).isFalse();
      assertThatThrownBy(() -> read(files, place))
          .isInstanceOf(CorruptFile.class)
          .hasMessageContaining("at offset 16: expected a chunk, found a file that can be read up");

      files.force();
      assertThat(files.isForced(place)).isTrue();
      first.assertIs(read(files, place));
      assertThat(read(files, place).place()).isEqualTo(place);

      Owned second = chunks.next();
      long next = append(files, second);
      assertThat(next).isGreaterThan(place);
      assertThat(files.isForced(next)).isFalse();
      first.assertIs(read(files, place));
      files.rotate();
      assertThat(files.isForced(next)).isTrue();
      second.assertIs(read(files, next));
    }
  }

  @Test
  void aRotatedFileIsNeverWrittenAgain() throws IOException {
    try (HeadChunkFiles files = openSound()) {
      files.rotate();
      assertThat(names()).isEmpty();
      append(files, chunks.next());
      files.rotate();
      files.rotate();
      byte[] bytes = Files.readAllBytes(file(1));
      long place = append(files, chunks.next());
      files.force();
      assertThat(HeadChunkPlace.file(place)).isEqualTo(2);
      assertThat(Files.readAllBytes(file(1))).isEqualTo(bytes);
      assertThat(files.endedFiles()).containsExactly(1);
    }
  }

  @Test
  void onlyAnOversizedChunkExceedsTheFileSizeLimit() throws IOException {
    try (HeadChunkFiles files = HeadChunkFiles.open(DISK, directory, 1000, Runnable::run).files()) {
      long place = 0;
      for (int size : new int[] {100, 400, 100, 200, 5000, 50}) {
        place = append(files, chunks.next(size));
      }
      files.force();
      assertThat(HeadChunkPlace.file(place)).isEqualTo(4);
      assertThat(files.endedFiles()).containsExactly(1, 2, 3);
      assertThat(Files.size(file(1))).isBetween(600L, 1000L);
      assertThat(Files.size(file(2))).isBetween(200L, 300L);
      assertThat(Files.size(file(3))).isGreaterThan(5000);
    }
  }

  @Test
  void whatIsAppendedIsChecked() throws IOException {
    try (HeadChunkFiles files = openSound()) {
      Chunk chunk = chunks.next().chunk();
      assertThatThrownBy(() -> files.append(0, chunk))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("series ref 0");
      Chunk huge = new Chunk(Encoding.XOR, 0, 0, new byte[HeadChunkFiles.CHUNK_BYTES_MAX + 1]);
      assertThatThrownBy(() -> files.append(1, huge))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("at most 67108864");
      append(files, chunks.next());
    }
    assertThatThrownBy(() -> HeadChunkFiles.open(DISK, directory, 40, Runnable::run))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("file size of 40 bytes");
  }

  @Test
  void deletedFilesAreReadByWhoeverHasALease() throws IOException {
    List<Runnable> unmaps = new ArrayList<>();
    try (HeadChunkFiles files =
        HeadChunkFiles.open(DISK, directory, FILE_BYTES, unmaps::add).files()) {
      Owned owned = chunks.next();
      final long place = append(files, owned);
      files.rotate();
      final HeadChunkLease lease = files.acquire();
      final HeadChunkLease another = files.acquire();
      Owned kept = chunks.next();
      final long keptPlace = append(files, kept);
      files.rotate();
      assertThat(files.delete(number -> number < 2)).isEqualTo(1);
      assertThat(files.delete(number -> number < 2)).isZero();
      assertThat(names()).containsExactly("000002");
      assertThat(files.endedFiles()).containsExactly(2);

      owned.assertIs(lease.read(place));
      kept.assertIs(lease.read(keptPlace));
      lease.close();
      lease.close();
      owned.assertIs(another.read(place));
      assertThat(unmaps).isEmpty();
      another.close();
      assertThat(unmaps).hasSize(1);
      assertThatThrownBy(() -> read(files, place))
          .isInstanceOf(CorruptFile.class)
          .hasMessageContaining("found no such file");
      assertThatThrownBy(() -> another.read(keptPlace)).isInstanceOf(UsedAfterClose.class);
      kept.assertIs(read(files, keptPlace));
      unmaps.getFirst().run();
      kept.assertIs(read(files, keptPlace));
    }
    assertThat(unmaps).hasSize(2);
  }

  @Test
  void afterTheCloseOnlyLeasesRead() throws IOException {
    Owned owned = chunks.next();
    HeadChunkFiles files = openSound();
    long place = append(files, owned);
    files.force();
    HeadChunkLease lease = files.acquire();
    files.close();
    files.close();
    owned.assertIs(lease.read(place));
    assertThatThrownBy(files::acquire).isInstanceOf(UsedAfterClose.class);
    assertThatThrownBy(() -> append(files, owned)).isInstanceOf(UsedAfterClose.class);
    assertThatThrownBy(files::force).isInstanceOf(UsedAfterClose.class);
    assertThatThrownBy(() -> files.delete(number -> true)).isInstanceOf(UsedAfterClose.class);
    assertThatThrownBy(() -> files.link(directory)).isInstanceOf(UsedAfterClose.class);
    lease.close();
  }

  @Test
  void anExecutorThatHasEndedLeavesNothingMapped() throws IOException {
    HeadChunkFiles files =
        HeadChunkFiles.open(
                DISK,
                directory,
                FILE_BYTES,
                unmap -> {
                  throw new RejectedExecutionException();
                })
            .files();
    append(files, chunks.next());
    files.rotate();
    assertThat(files.delete(number -> true)).isEqualTo(1);
    files.close();
  }

  @Test
  void aSnapshotLinksEndedFilesAndIsRestoredFromThem() throws IOException {
    Path snapshot = Files.createDirectory(directory.resolve("snapshot"));
    Path other = Files.createDirectory(directory.resolve("other"));
    List<Owned> owned = List.of(chunks.next(), chunks.next(), chunks.next());
    List<Long> places = new ArrayList<>();
    try (HeadChunkFiles files = openSound()) {
      places.add(append(files, owned.get(0)));
      files.rotate();
      places.add(append(files, owned.get(1)));
      files.rotate();
      append(files, chunks.next());
      files.force();
      assertThat(files.link(snapshot)).containsExactly(1, 2);
      assertThat(files.delete(number -> true)).isEqualTo(2);
      append(files, chunks.next());
      files.rotate();
    }
    Files.write(directory.resolve("000007.tmp"), new byte[9]);
    for (Path target : List.of(other, directory)) {
      HeadChunkFiles.restore(DISK, snapshot, target);
      try (HeadChunkFiles files = open(target).files()) {
        assertThat(files.endedFiles()).containsExactly(1, 2);
        owned.get(0).assertIs(read(files, places.get(0)));
        owned.get(1).assertIs(read(files, places.get(1)));
        assertThat(HeadChunkPlace.file(append(files, owned.get(2)))).isEqualTo(3);
      }
    }
    assertThat(names()).containsExactly("000001", "000002", "000003", "other", "snapshot");
    HeadChunkScan.ended(snapshot.resolve("000002"), found -> owned.get(1).assertIs(found));
  }

  @Test
  void cuttingATornTailLeavesALinkAlone() throws IOException {
    Owned owned = chunks.next();
    long place;
    try (HeadChunkFiles files = openSound()) {
      place = append(files, owned);
      files.force();
    }
    Files.write(file(1), new byte[] {1, 2, 3}, StandardOpenOption.APPEND);
    Path link = directory.resolve("link");
    DISK.link(file(1), link);
    byte[] before = Files.readAllBytes(link);
    Opened opened = open(directory);
    try (HeadChunkFiles files = opened.files()) {
      assertThat(opened.cutBytes()).isEqualTo(3);
      owned.assertIs(read(files, place));
      assertThat(files.endedFiles()).containsExactly(1);
      assertThat(Files.size(file(1))).isEqualTo(before.length - 3 + HeadChunkFormat.MARK_BYTES);
    }
    assertThat(Files.readAllBytes(link)).isEqualTo(before);
    Opened again = open(directory);
    again.files().close();
    assertThat(again.cutBytes()).isZero();
  }

  @Test
  void aTailThatWasForcedIsDamageAndNotCut() throws IOException {
    try (HeadChunkFiles files = openSound()) {
      append(files, chunks.next(100));
      files.force();
      append(files, chunks.next(100));
      append(files, chunks.next(100));
      files.force();
    }
    byte[] sound = Files.readAllBytes(file(1));
    byte[] damaged = sound.clone();
    damaged[50] ^= 1;
    Files.write(file(1), damaged);
    Opened opened = open(directory);
    opened.files().close();
    assertThat(opened.refused()).hasSize(1);
    Refused refused = opened.refused().getFirst();
    assertThat(refused.file()).isEqualTo(1);
    assertThat(refused.reason()).isInstanceOf(CorruptFile.class).hasMessageContaining("000001");
    Path movedTo = refused.movedTo().orElseThrow();
    assertThat(movedTo).hasBinaryContent(damaged);
    assertThat(names()).containsExactly("quarantine");

    damaged = sound.clone();
    damaged[sound.length - 50] ^= 1;
    Files.write(file(1), damaged);
    Opened cut = open(directory);
    cut.files().close();
    assertThat(cut.refused()).isEmpty();
    assertThat(cut.cutBytes()).isBetween(100L, 140L);
  }

  @Test
  void everyFileButTheLastNeedsAnEndMarker() throws IOException {
    try (HeadChunkFiles files = openSound()) {
      append(files, chunks.next());
      files.rotate();
      append(files, chunks.next());
      files.rotate();
    }
    byte[] bytes = Files.readAllBytes(file(1));
    Files.write(file(1), Arrays.copyOf(bytes, bytes.length - HeadChunkFormat.MARK_BYTES));
    Files.createDirectories(directory.resolve("quarantine/000001-corrupt"));
    Opened opened = open(directory);
    try (HeadChunkFiles files = opened.files()) {
      assertThat(files.endedFiles()).containsExactly(2);
      assertThat(opened.refused().getFirst().reason()).hasMessageContaining("an end marker");
      assertThat(opened.refused().getFirst().movedTo().orElseThrow())
          .hasFileName("000001-corrupt-2");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 7, 16})
  void aFileThatWasNeverBegunIsRemoved(int length) throws IOException {
    Files.write(file(4), new byte[length]);
    try (HeadChunkFiles files = openSound()) {
      assertThat(names()).isEmpty();
      assertThat(HeadChunkPlace.file(append(files, chunks.next()))).isEqualTo(5);
    }
  }

  @Test
  void otherVersionsAreLeftInTheirPlace() throws IOException {
    try (HeadChunkFiles files = openSound()) {
      append(files, chunks.next());
      files.rotate();
    }
    byte[] bytes = Files.readAllBytes(file(1));
    for (int version : new int[] {0, 2}) {
      bytes[HeadChunkFormat.VERSION_OFFSET] = (byte) version;
      Files.write(file(1), bytes);
      Opened opened = open(directory);
      opened.files().close();
      Refused refused = opened.refused().getFirst();
      assertThat(refused.reason())
          .isInstanceOf(version == 0 ? FormatTooOld.class : FormatTooNew.class);
      assertThat(refused.movedTo()).isEmpty();
      assertThat(names()).containsExactly("000001");
    }
  }

  @Test
  void aFileThatWasCutWhileMappedIsAnErrorOfThatFile() throws IOException {
    try (HeadChunkFiles files = openSound()) {
      long place = 0;
      for (int i = 0; i < 40; i++) {
        place = append(files, chunks.next(600));
      }
      files.rotate();
      try (FileChannel channel = FileChannel.open(file(1), StandardOpenOption.WRITE)) {
        channel.truncate(0);
      }
      long last = place;
      assertThatThrownBy(() -> read(files, last))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("000001 can't be read");
    }
  }

  @Test
  void afterAFailedForceNothingIsWritten() throws IOException {
    AtomicBoolean isFailing = new AtomicBoolean();
    Disk disk =
        new ForgetfulDisk(
            new LocalDisk(),
            file -> {
              if (isFailing.get()) {
                throw new IOException("no space left");
              }
            },
            path -> {});
    try (HeadChunkFiles files =
        HeadChunkFiles.open(disk, directory, FILE_BYTES, Runnable::run).files()) {
      Owned owned = chunks.next();
      long place = append(files, owned);
      files.force();
      long lost = append(files, chunks.next());
      isFailing.set(true);
      assertThatThrownBy(files::force).hasMessage("no space left");
      isFailing.set(false);
      assertThatThrownBy(files::force)
          .hasMessageContaining("rejects writes")
          .hasRootCauseMessage("no space left");
      assertThatThrownBy(() -> append(files, owned)).hasMessageContaining("rejects writes");
      assertThatThrownBy(files::rotate).hasMessageContaining("rejects writes");
      assertThat(files.isForced(lost)).isFalse();
      owned.assertIs(read(files, place));
    }
  }
}

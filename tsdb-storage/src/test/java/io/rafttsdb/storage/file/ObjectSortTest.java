package io.rafttsdb.storage.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ObjectSortTest {

  @TempDir private Path directory;

  /** The sizes give no run, one merge, and several levels of merges. */
  @ParameterizedTest
  @ValueSource(ints = {8, 1 << 10, 1 << 18})
  void sortsAndLeavesNoFile(int heapBytes) throws IOException {
    List<Long> numbers = new SplittableRandom(1).longs(40_000).boxed().toList();
    List<Long> sorted = new ArrayList<>();
    try (Scratch scratch = Scratch.in(new LocalDisk(), directory);
        ObjectSort<Long> sort = new ObjectSort<>(scratch, Spool.NUMBERS, Long::compare)) {
      for (long number : numbers) {
        sort.add(number, heapBytes);
      }
      sort.sorted().forEachRemaining(sorted::add);
    }
    assertThat(sorted).isEqualTo(numbers.stream().sorted().toList());
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void damageToATemporaryFileIsFound() throws IOException {
    Path path = directory.resolve("numbers");
    try (Scratch scratch = new Scratch(new LocalDisk(), _ -> path);
        Spool<Long> spool = new Spool<>(scratch, Spool.NUMBERS)) {
      for (long number = 0; number < 200_000; number++) {
        spool.add(number);
      }
      spool.endSequence();
      Files.write(path, new byte[] {1}, StandardOpenOption.WRITE);
      assertThatThrownBy(() -> spool.read(0).forEachRemaining(_ -> {}))
          .hasCauseInstanceOf(CorruptFile.class);
    }
  }
}

package io.rafttsdb.storage.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.file.ForgetfulDisk;
import io.rafttsdb.storage.file.ScratchFile;
import io.rafttsdb.storage.index.IndexFormat.Section;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** From a symbol's text to its ordinal, in the writer and in the verifier. */
final class SymbolLookupTest {

  /** Two texts with the same CRC-32C, in order. */
  private static final List<String> TWINS = List.of("c526e4d9c726", "d04bf177af71");

  @TempDir private Path directory;

  @Test
  void theWriterTellsSymbolsWithEqualHashesApart() throws IOException {
    List<String> texts =
        IntStream.range(0, 8)
            .mapToObj(i -> TWINS.get(i / 4) + TWINS.get(i / 2 % 2) + TWINS.get(i % 2))
            .toList();
    assertThat(texts.stream().map(SymbolLookupTest::crc).distinct()).hasSize(1);
    try (ScratchFile file = new ScratchFile(new ForgetfulDisk(), directory.resolve("texts"));
        WrittenSymbols symbols =
            new WrittenSymbols(new ForgetfulDisk(), directory.resolve("slots"))) {
      symbols.write(file.out(), texts.iterator());
      symbols.open(file.written());
      for (int i = 0; i < texts.size(); i++) {
        long symbol = symbols.find(Labels.of(texts.get(i), "value"), 0);
        assertThat(WrittenSymbols.ordinal(symbol)).isEqualTo(i + 1);
      }
    }
  }

  private static long crc(String text) {
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(UTF_8));
    return crc.getValue();
  }

  @SeededTest(12)
  void theVerifierFindsSymbolsHoweverFewOffsetsItHas(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    int count = random.nextInt(1, 500);
    try (ScratchFile file = new ScratchFile(new ForgetfulDisk(), directory.resolve("texts"))) {
      for (int i = 0; i < count; i++) {
        file.out().putSized(text(2 * i));
      }
      Section section = new Section(count, 0, file.out().position());
      SymbolSearch search =
          new SymbolSearch(SymbolTable.of(file.written(), section, random.nextInt(1, 40)));
      for (int first = 0; first < count; first++) {
        assertThat(search.find(text(2 * first - 1))).isEqualTo(SymbolSearch.ABSENT);
        assertThat(search.find(text(2 * first))).isEqualTo(first);
        int next = first + random.nextInt(-2, 1 << random.nextInt(9));
        assertThat(search.findNext(text(2 * next)))
            .isEqualTo(next > first && next < count ? next : SymbolSearch.ABSENT);
      }
    }
  }

  private static byte[] text(int number) {
    return Integer.toString(20_000 + number).getBytes(UTF_8);
  }
}

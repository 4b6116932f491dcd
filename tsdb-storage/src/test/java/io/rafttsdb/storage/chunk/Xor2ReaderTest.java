package io.rafttsdb.storage.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class Xor2ReaderTest {

  /** Each line has random samples as Prometheus 3.14 encodes them in XOR2, and in XOR. */
  @Test
  void readsWhatPrometheusWrote() throws IOException {
    List<String> lines =
        Files.readAllLines(Path.of("src/test/resources/io/rafttsdb/storage/chunk/xor2.txt"));
    assertThat(lines).hasSize(24);
    for (String line : lines) {
      List<byte[]> both = Stream.of(line.split(" ", -1)).map(Base64.getDecoder()::decode).toList();
      assertThat(samples(Xor2Reader.toXor(both.getFirst()))).isEqualTo(samples(both.getLast()));
      assertThatThrownBy(
              () -> Xor2Reader.toXor(Arrays.copyOf(both.getFirst(), both.getFirst().length / 2)))
          .isInstanceOf(CorruptChunk.class);
    }
  }

  private static List<Long> samples(byte[] xor) {
    List<Long> all = new ArrayList<>();
    for (XorReader samples = new XorReader(xor, XorReader.countOf(xor)); samples.next(); ) {
      all.addAll(List.of(samples.timestampMs(), samples.valueBits()));
    }
    return all;
  }
}

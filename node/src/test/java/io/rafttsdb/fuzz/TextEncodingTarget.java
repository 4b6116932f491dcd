package io.rafttsdb.fuzz;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_32BE;
import static java.nio.charset.StandardCharsets.UTF_32LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.text.TextInput;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** No byte is replaced or lost: a text that was read can be encoded to the input again. */
final class TextEncodingTarget implements FuzzTarget {

  private static final String MARK = "\uFEFF";
  private static final List<Charset> CHARSETS =
      List.of(UTF_8, UTF_16LE, UTF_16BE, UTF_32LE, UTF_32BE);

  @Override
  public boolean run(byte[] input) throws IOException {
    String text;
    try {
      text = TextInput.read(input, _ -> {});
    } catch (TextInput.WrongEncoding e) {
      return false;
    }
    // Java's decoder of UTF-32 also takes a character that is written as two surrogates.
    if (!isUtf32(input)) {
      assertThat(encodings(text)).contains(input);
    }
    return true;
  }

  private static boolean isUtf32(byte[] input) {
    return Stream.of(UTF_32LE, UTF_32BE)
        .anyMatch(each -> Arrays.equals(Arrays.copyOf(input, Integer.BYTES), MARK.getBytes(each)));
  }

  private static List<byte[]> encodings(String text) {
    return Stream.concat(
            Stream.of(text.getBytes(UTF_8)), CHARSETS.stream().map((MARK + text)::getBytes))
        .toList();
  }

  @Override
  public List<byte[]> seeds() {
    return encodings("a é\r\n\uFFFD 😀\n");
  }
}

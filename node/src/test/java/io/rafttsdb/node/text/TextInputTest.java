package io.rafttsdb.node.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TextInputTest {

  private static final Charset ANSI = Charset.forName("windows-1252");

  private static String read(byte[] bytes, @Nullable Charset stated) throws IOException {
    return new String(TextInput.of(new ByteArrayInputStream(bytes), stated).readAllBytes(), UTF_8);
  }

  @ParameterizedTest
  @CsvSource({
    "UTF-8,true",
    "UTF-8,false",
    "UTF-16LE,true",
    "UTF-16LE,false",
    "UTF-16BE,true",
    "UTF-16BE,false"
  })
  void detectedUnicodeOverridesTheDeclaredCharset(String charset, boolean hasMark)
      throws IOException {
    String text = "b\u00fcro \ud83d\ude00 ".repeat(5000);
    byte[] bytes = ((hasMark ? "\ufeff" : "") + text).getBytes(Charset.forName(charset));
    assertThat(read(bytes, null)).isEqualTo(text);
    if (hasMark || !charset.equals("UTF-8")) {
      assertThat(read(bytes, ANSI)).isEqualTo(text);
    }
  }

  @Test
  void otherwiseTheDeclaredCharsetIsUsed() throws IOException {
    assertThat(read("B\u00fcro \u20ac".getBytes(ANSI), ANSI)).isEqualTo("B\u00fcro \u20ac");
    assertThat(read(new byte[0], null)).isEmpty();
    assertThat(read(new byte[] {'a'}, ANSI)).isEqualTo("a");
    assertThatThrownBy(() -> read("B\u00fcro".getBytes(ANSI), Charset.forName("US-ASCII")))
        .isInstanceOf(TextInput.UnreadableText.class)
        .hasMessageContaining("expected text in US-ASCII");
  }
}

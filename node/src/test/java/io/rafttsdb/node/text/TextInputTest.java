package io.rafttsdb.node.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TextInputTest {

  private static final Charset ANSI = Charset.forName("windows-1252");

  private static String read(byte[] bytes, @Nullable Charset stated) throws IOException {
    return new String(TextInput.of(new ByteArrayInputStream(bytes), stated).readAllBytes(), UTF_8);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void aMarkOverridesTheStatedCharset(String charset) throws IOException {
    for (String text : List.of("", "a", "b\u00fcro \ud83d\ude00 \ufffd\0".repeat(5000))) {
      byte[] bytes = ("\ufeff" + text).getBytes(Charset.forName(charset));
      assertThat(read(bytes, ANSI)).isEqualTo(text);
      assertThat(TextInput.read(bytes, _ -> {})).isEqualTo(text);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "UTF-16BE"})
  void utf16WithoutAMarkIsNamedButNotGuessed(String charset) throws IOException {
    byte[] bytes = "up 1\n".getBytes(Charset.forName(charset));
    assertThat(read(bytes, Charset.forName(charset))).isEqualTo("up 1\n");
    for (Charset stated : List.of(UTF_8, ANSI, UTF_16)) {
      assertThatThrownBy(() -> read(bytes, stated))
          .isInstanceOf(TextInput.WrongEncoding.class)
          .hasMessageContainingAll("UTF-16", "without a byte order mark");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"0000d800 00000062", "0000dc00", "ffffffff", "0000"})
  void whatIsNoCharacterInUtf32IsRefused(String wrong) {
    byte[] bytes = HexFormat.of().parseHex(("0000feff 0000000a " + wrong).replace(" ", ""));
    assertThatThrownBy(() -> TextInput.read(bytes, _ -> {}))
        .hasMessageStartingWith("line 2: expected UTF-32BE, found other bytes");
  }

  @ParameterizedTest
  @ValueSource(strings = {"\n", "\r\n", "\r"})
  void otherBytesAreRefusedWithTheirLine(String end) {
    // A letter of a code page, one that is cut off, and half a surrogate pair.
    for (String wrong : List.of("# f\u00fcr alle", "\u00c3", "\u00ed\u00a0\u0080")) {
      byte[] bytes = (("a" + end).repeat(9000) + wrong).getBytes(ISO_8859_1);
      assertThatThrownBy(() -> TextInput.read(bytes, _ -> {}))
          .hasMessage("line 9001: expected UTF-8, found other bytes. Save the text as UTF-8");
      assertThatThrownBy(() -> read(bytes, US_ASCII))
          .hasMessageStartingWith("line 9001: expected US-ASCII");
    }
  }

  @Test
  void onlyATextWithAMarkIsCopiedAndCharged() throws IOException {
    AtomicLong charged = new AtomicLong();
    byte[] plain = "b\u00fcro".getBytes(UTF_8);
    assertThat(TextInput.utf8(plain, charged::addAndGet)).isSameAs(plain);
    assertThat(charged).hasValue(0);
    assertThat(TextInput.utf8("b\u00fcro".getBytes(UTF_16), charged::addAndGet)).isEqualTo(plain);
    assertThat(charged).hasValueGreaterThan(plain.length);
  }

  @Test
  void otherwiseTheDeclaredCharsetIsUsed() throws IOException {
    assertThat(read("B\u00fcro \u20ac".getBytes(ANSI), ANSI)).isEqualTo("B\u00fcro \u20ac");
    assertThat(read(new byte[0], null)).isEmpty();
    assertThat(read(new byte[] {'a'}, ANSI)).isEqualTo("a");
  }
}

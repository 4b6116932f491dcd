package io.rafttsdb.node.text;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;

/** Java's own decoder takes surrogates for characters, which later turn into question marks. */
final class Utf32Decoder extends CharsetDecoder {

  private final boolean isLittleEndian;

  private Utf32Decoder(Charset charset) {
    super(charset, 1f / Integer.BYTES, 1);
    isLittleEndian = charset.name().contains("UTF-32LE");
  }

  /** This decoder for any form of UTF-32, and Java's for other encodings. */
  static CharsetDecoder orUsual(Charset charset) {
    return charset.name().contains("UTF-32") ? new Utf32Decoder(charset) : charset.newDecoder();
  }

  @Override
  protected CoderResult decodeLoop(ByteBuffer in, CharBuffer out) {
    for (; in.remaining() >= Integer.BYTES; in.position(in.position() + Integer.BYTES)) {
      int unit = in.getInt(in.position());
      int point = isLittleEndian ? Integer.reverseBytes(unit) : unit;
      if (!Character.isValidCodePoint(point) || Character.getType(point) == Character.SURROGATE) {
        return CoderResult.malformedForLength(Integer.BYTES);
      }
      if (out.remaining() < Character.charCount(point)) {
        return CoderResult.OVERFLOW;
      }
      out.put(Character.toChars(point));
    }
    return CoderResult.UNDERFLOW;
  }
}

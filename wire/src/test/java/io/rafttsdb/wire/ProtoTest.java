package io.rafttsdb.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.rafttsdb.testing.SeededTest;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.ProtoWriter.MessageTooLong;
import java.io.ByteArrayOutputStream;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Beside Google's implementation. */
class ProtoTest {

  private static final int ROUNDS = 1_000;

  private static long number(SplittableRandom random) {
    return random.nextLong() >> random.nextInt(Long.SIZE);
  }

  @SeededTest(3)
  void writesWhatGoogleWritesAndReadsIt(long seed) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    ProtoWriter ours = new ProtoWriter();
    for (int round = 0; round < ROUNDS; round++) {
      int field = 1 + random.nextInt(3_000);
      long number = number(random);
      String text = "é".repeat(random.nextInt(200));
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      CodedOutputStream out = CodedOutputStream.newInstance(bytes);
      out.writeInt64(field, number);
      out.writeSInt64(field, number);
      out.writeFixed64(field, number);
      out.writeString(field, text);
      out.flush();
      ours.clear();
      ours.varint(field << 3, number)
          .varint(field << 3, ProtoWriter.zigzag(number))
          .fixed64(field << 3 | 1, number)
          .field(field << 3 | 2, text);
      assertThat(ours.copy()).isEqualTo(bytes.toByteArray());

      ProtoReader in = new ProtoReader(ours.bytes(), 0, ours.length());
      assertThat(in.tag()).isEqualTo(field << 3);
      assertThat(in.varint()).isEqualTo(number);
      assertThat(in.tag()).isEqualTo(field << 3);
      assertThat(in.sint64()).isEqualTo(number);
      in.skip(in.tag());
      assertThat(in.tag()).isEqualTo(field << 3 | 2);
      assertThat(in.text()).isEqualTo(text);
      assertThat(in.hasMore()).isFalse();
    }
  }

  /** Cut or changed anywhere, a message is read to its end or refused, and never beyond. */
  @SeededTest(5)
  void damagedMessagesAreRefused(long seed) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    ProtoWriter inner = new ProtoWriter().fixed64(0x09, 1).varint(0x10, 1L << 40).field(0x1a, "ab");
    byte[] message = new ProtoWriter().field(0x0a, inner).field(0x12, inner).copy();
    int refused = 0;
    for (int round = 0; round < ROUNDS; round++) {
      byte[] damaged = message.clone();
      damaged[random.nextInt(damaged.length)] = (byte) random.nextInt(256);
      try {
        readAll(new ProtoReader(damaged, 0, random.nextInt(damaged.length + 1)));
      } catch (MalformedMessage e) {
        refused++;
      }
    }
    assertThat(refused).isGreaterThan(ROUNDS / 2);
  }

  private static void readAll(ProtoReader in) throws MalformedMessage {
    while (in.hasMore()) {
      int tag = in.tag();
      if (tag == 0x0a) {
        readAll(in.message());
      } else {
        in.skip(tag);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 127, 128, 1 << 20})
  void aFieldWhoseLengthComesLaterIsReadByOthers(int length) throws Exception {
    ProtoWriter out = new ProtoWriter();
    int start = out.beginField(0x0a);
    out.raw(new byte[length], 0, length);
    out.endField(start);
    CodedInputStream in = CodedInputStream.newInstance(out.copy());
    assertThat(in.readTag()).isEqualTo(0x0a);
    assertThat(in.readByteArray()).hasSize(length);
    assertThat(in.isAtEnd()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {8, 300, 5_000})
  void nothingIsWrittenBeyondTheLimit(int bytesMax) {
    ProtoWriter out = new ProtoWriter(bytesMax);
    out.raw(new byte[bytesMax], 0, bytesMax);
    assertThat(out.length()).isEqualTo(bytesMax);
    assertThatThrownBy(() -> out.varint(1))
        .isInstanceOfSatisfying(
            MessageTooLong.class, e -> assertThat(e.bytes()).isEqualTo(bytesMax + 1L));
  }
}

package io.rafttsdb.node.query;

import static io.rafttsdb.wire.WireType.LENGTH_DELIMITED;
import static io.rafttsdb.wire.WireType.TYPE_BITS;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.WireType;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Prepares a client's message for a generated parser, which has no memory limit: it makes an object
 * of two bytes, and keeps unknown fields. This drops the unknown fields and charges for the others.
 * It supports the field types of a read request, and no recursive messages.
 */
final class KnownFields {

  /** Memory of a small generated message, with its lists and its slot in its parent's list. */
  private static final int MESSAGE_BYTES = 160;

  /** Memory of a number in a list that grows. */
  private static final int NUMBER_BYTES = 12;

  private final BudgetScope budget;
  private final ProtoWriter out;

  private KnownFields(BudgetScope budget) {
    this.budget = budget;
    this.out = new ProtoWriter(Integer.MAX_VALUE, budget::charge);
  }

  /** Returns the fields that the type declares, having charged what parsing them will take. */
  static ByteBuffer of(Descriptor type, byte[] message, BudgetScope budget) throws IOException {
    KnownFields known = new KnownFields(budget);
    known.copyMessage(type, new ProtoReader(message, 0, message.length));
    return ByteBuffer.wrap(known.out.bytes(), 0, known.out.length());
  }

  private void copyMessage(Descriptor type, ProtoReader in) throws IOException {
    budget.charge(MESSAGE_BYTES);
    while (in.hasMore()) {
      int tag = in.tag();
      FieldDescriptor field = type.findFieldByNumber(tag >>> TYPE_BITS);
      if (field != null && WireType.of(tag) == field.getLiteType().getWireType()) {
        copyValue(field, in);
      } else if (field != null && field.isPackable() && WireType.of(tag) == LENGTH_DELIMITED) {
        ProtoReader packed = in.message();
        while (packed.hasMore()) {
          copyValue(field, packed);
        }
      } else {
        in.skip(tag);
      }
    }
  }

  private void copyValue(FieldDescriptor field, ProtoReader in) throws IOException {
    int tag = field.getNumber() << TYPE_BITS | field.getLiteType().getWireType();
    switch (field.getType()) {
      case INT64, ENUM -> {
        budget.charge(NUMBER_BYTES);
        out.varint(tag, in.varint());
      }
      case STRING -> {
        // Invalid UTF-8 is refused, since replacing it would change a matcher's meaning.
        byte[] utf8 = in.blob();
        budget.charge(BudgetScope.bytesOf(TextInput.decode(utf8, 0, utf8.length)));
        out.field(tag, utf8, 0, utf8.length);
      }
      case MESSAGE -> {
        int start = out.beginField(tag);
        copyMessage(field.getMessageType(), in.message());
        out.endField(start);
      }
      default -> throw new IllegalStateException("unsupported type of field " + field);
    }
  }
}

package io.rafttsdb.node.ingest;

import static io.rafttsdb.wire.WireType.LENGTH_DELIMITED;
import static io.rafttsdb.wire.WireType.TYPE_BITS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.shard.SeriesRoutes;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.storage.api.ShardRouting;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.SeriesMessage;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.util.Arrays;

/**
 * The labels of one series as a remote write request has them: for each label {@code LABEL, uvarint
 * length} and in it {@code LABEL_NAME, uvarint length, name, LABEL_VALUE, uvarint length, value}.
 * Length and string are the same bytes as in {@link Labels#canonical}, so that a known series is
 * recognized without being parsed.
 */
final class RawLabels {

  private static final int LENGTH_BYTES_MAX = 5;

  /** Bytes shown of a name or value in an error, so that a long one doesn't hide the next label. */
  private static final int TEXT_MAX = 200;

  /** Tag of a label that was {@link #setAside set aside}: field 15, which no protocol uses. */
  static final byte ASIDE = 15 << TYPE_BITS | LENGTH_DELIMITED;

  /** More labels than this can't fit in {@link RequestDecoder#LABELS_BYTES_MAX}. */
  static final int COUNT_MAX = RequestDecoder.LABELS_BYTES_MAX / 5;

  /** Memory of a label while it is parsed: two arrays and an entry of a tree. */
  private static final int PARSED_BYTES = 88;

  /** Copies of a label's text while it is parsed. */
  static final int PARSED_COPIES = 3;

  private static final byte[] NONE = {};

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private static final long MIX = 0x9e3779b97f4a7c15L;

  private RawLabels() {}

  /**
   * Returns where the labels at the start of a series end. Labels that follow other fields are
   * first moved to the front, in place.
   */
  static int end(ProtoReader fields, byte[] message, int start, int end) throws MalformedMessage {
    return end(fields, message, start, end, NONE, NONE);
  }

  /**
   * Also {@linkplain #setAside sets aside} the label with this name; {@link #ASIDE} is then at the
   * returned offset. An empty name matches no label.
   *
   * @param watched if a label has this name, nothing is set aside, and the offset is complemented
   */
  static int end(
      ProtoReader fields, byte[] message, int start, int end, byte[] name, byte[] watched)
      throws MalformedMessage {
    boolean hasWatched = false;
    int at = start;
    int aside = -1;
    int named = 0;
    while (at < end && message[at] == SeriesMessage.LABEL) {
      int run = runLength(message, at + 1, end);
      if (run < 0) {
        fields.reset(message, at, end);
        fields.skip(fields.tag()); // throws if the field is malformed
        at = fields.position();
        continue;
      }
      if (name.length > 0 && isNamed(message, at, at + 1 + run, name)) {
        aside = at;
        named++;
      }
      hasWatched |= watched.length > 0 && isNamed(message, at, at + 1 + run, watched);
      at += 1 + run;
    }
    fields.reset(message, start, end);
    fields.moveTo(samplesEnd(message, at, end));
    while (fields.hasMore()) {
      int tag = fields.tag();
      if (tag == SeriesMessage.LABEL) {
        int labelsEnd = gather(fields, message, start, end);
        return find(message, start, labelsEnd, watched) >= 0
            ? ~labelsEnd
            : setAside(message, start, labelsEnd, name);
      }
      fields.skip(tag);
    }
    if (hasWatched) {
      return ~at;
    }
    return named == 1 ? moveAside(message, aside, at) : at;
  }

  static boolean hasAside(byte[] message, int labelsEnd, int end) {
    return labelsEnd < end && message[labelsEnd] == ASIDE;
  }

  static boolean startsWith(byte[] message, int at, int end, byte[] bytes) {
    return bytes.length <= end - at
        && Arrays.equals(message, at, at + bytes.length, bytes, 0, bytes.length);
  }

  /** The end of a label that {@link #find} has returned. */
  static int endOf(byte[] message, int at, int labelsEnd) {
    return at + 1 + runLength(message, at + 1, labelsEnd);
  }

  /** The value of such a label; empty if it is invalid, which the parser reports. */
  static String valueAt(byte[] message, int at, int labelsEnd) throws MalformedMessage {
    try {
      return valueAside(message, at, labelsEnd);
    } catch (BadItem e) {
      return "";
    }
  }

  /** Skips samples and histograms quickly: most series have nothing else after their labels. */
  static int samplesEnd(byte[] message, int start, int end) {
    int at = start;
    while (end - at >= 2
        && message[at] == SeriesMessage.SAMPLE
        && message[at + 1] >= 0
        && message[at + 1] <= end - at - 2) {
      at += 2 + message[at + 1];
    }
    while (at < end && message[at] == SeriesMessage.HISTOGRAM) {
      int run = runLength(message, at + 1, end);
      if (run < 0) {
        break;
      }
      at += 1 + run;
    }
    return at;
  }

  private static int gather(ProtoReader fields, byte[] message, int start, int end)
      throws MalformedMessage {
    byte[] others = new byte[end - start];
    int moved = 0;
    int labelsEnd = start;
    fields.reset(message, start, end);
    while (fields.hasMore()) {
      int field = fields.position();
      int tag = fields.tag();
      fields.skip(tag);
      int length = fields.position() - field;
      if (tag == SeriesMessage.LABEL) {
        System.arraycopy(message, field, message, labelsEnd, length);
        labelsEnd += length;
      } else {
        System.arraycopy(message, field, others, moved, length);
        moved += length;
      }
    }
    System.arraycopy(others, 0, message, labelsEnd, moved);
    return labelsEnd;
  }

  /**
   * Moves the named label after the others and gives it a tag that only nodes know. Later code sees
   * the series without it, while a log entry or another node can still tell the sender. Does
   * nothing if the label is absent or already set aside, or if it is repeated, which the parser
   * then refuses.
   *
   * @return where the other labels end
   */
  static int setAside(byte[] message, int start, int labelsEnd, byte[] name) {
    int at = find(message, start, labelsEnd, name);
    return at < 0 ? labelsEnd : moveAside(message, at, labelsEnd);
  }

  /** The offset of the label with this name; -1 if there is none, or more than one. */
  static int find(byte[] message, int start, int labelsEnd, byte[] name) {
    int aside = -1;
    int named = 0;
    for (int at = start; at < labelsEnd && name.length > 0; ) {
      int run = runLength(message, at + 1, labelsEnd);
      if (run < 0 || message[at] != SeriesMessage.LABEL) {
        return -1; // a padded length or tag, which only the parser reads
      }
      if (isNamed(message, at, at + 1 + run, name)) {
        aside = at;
        named++;
      }
      at += 1 + run;
    }
    return named == 1 ? aside : -1;
  }

  /** Whether the label at this offset has the name, which must be shorter than 128 bytes. */
  private static boolean isNamed(byte[] message, int at, int end, byte[] name) {
    int nameAt = at + 1 + lengthSize(message, at + 1);
    return nameAt + 2 + name.length <= end
        && message[nameAt + 1] == name.length
        && message[nameAt] == SeriesMessage.LABEL_NAME
        && Arrays.equals(message, nameAt + 2, nameAt + 2 + name.length, name, 0, name.length);
  }

  private static int moveAside(byte[] message, int at, int labelsEnd) {
    int end = at + 1 + runLength(message, at + 1, labelsEnd);
    byte[] label = Arrays.copyOfRange(message, at, end);
    label[0] = ASIDE;
    System.arraycopy(message, end, message, at, labelsEnd - end);
    int labelAt = labelsEnd - label.length;
    System.arraycopy(label, 0, message, labelAt, label.length);
    return labelAt;
  }

  /** The value of the label of a name, or the empty string. */
  static String value(byte[] message, int start, int labelsEnd, byte[] name)
      throws MalformedMessage, BadItem {
    byte[] copy = Arrays.copyOfRange(message, start, labelsEnd);
    int at = setAside(copy, 0, copy.length, name);
    return at == copy.length ? "" : valueAside(copy, at, copy.length);
  }

  /** The value of the label that was set aside here. */
  static String valueAside(byte[] message, int at, int end) throws MalformedMessage, BadItem {
    ProtoReader fields = new ProtoReader(message, at, end);
    int _ = fields.tag();
    ProtoReader label = fields.message();
    while (label.hasMore()) {
      int tag = label.tag();
      if (tag == SeriesMessage.LABEL_VALUE) {
        return string(label);
      }
      label.skip(tag);
    }
    return "";
  }

  /** A hash of the bytes as they came; never 0. */
  static long hash(byte[] message, int start, int end) {
    long hash = (long) end - start;
    int at = start;
    for (; at + Long.BYTES <= end; at += Long.BYTES) {
      hash = mix(hash ^ (long) LONG.get(message, at));
    }
    long rest = 0;
    for (int i = end - 1; i >= at; i--) {
      rest = rest << Byte.SIZE | (message[i] & 0xff);
    }
    hash = mix(hash ^ rest);
    hash ^= hash >>> 29;
    return hash == 0 ? 1 : hash;
  }

  private static long mix(long word) {
    return Long.rotateLeft(word * MIX, 31);
  }

  /**
   * Whether the range holds exactly these canonical labels, in order. False only means that it has
   * to be parsed.
   */
  static boolean isSame(byte[] message, int start, int end, byte[][] labels) {
    int at = start;
    for (int i = 0; i < labels.length && at >= 0; i++) {
      at = endOfSame(message, at, end, labels[i]);
    }
    return at == end;
  }

  /** The end of the label at this offset if it equals the canonical label, otherwise -1. */
  static int endOfSame(byte[] message, int at, int end, byte[] canonical) {
    int length = canonical.length + 2; // with two tags
    return length <= Byte.MAX_VALUE
        ? endOfSameShort(message, at, end, canonical, length)
        : endOfSameLong(message, at, end, canonical);
  }

  /** Fast path for labels with one-byte lengths, which is almost all of them. */
  private static int endOfSameShort(byte[] message, int at, int end, byte[] canonical, int length) {
    int name = 1 + canonical[0];
    int nameAt = at + 3;
    int valueAt = nameAt + name + 1;
    boolean isSame =
        end - at >= 2 + length
            && message[at] == SeriesMessage.LABEL
            && message[at + 1] == length
            && message[at + 2] == SeriesMessage.LABEL_NAME
            && message[valueAt - 1] == SeriesMessage.LABEL_VALUE
            && isEqual(message, nameAt, canonical, 0, name)
            && isEqual(message, valueAt, canonical, name, canonical.length - name);
    return isSame ? at + 2 + length : -1;
  }

  private static int endOfSameLong(byte[] message, int start, int end, byte[] canonical) {
    int label =
        start < end && message[start] == SeriesMessage.LABEL
            ? runLength(message, start + 1, end)
            : -1;
    if (label < 0) {
      return -1;
    }
    int labelEnd = start + 1 + label;
    int name = Labels.endOfString(canonical, 0);
    int nameAt = start + 2 + lengthSize(message, start + 1);
    int valueAt = nameAt + name + 1;
    boolean isSame =
        labelEnd - nameAt == canonical.length + 1
            && message[nameAt - 1] == SeriesMessage.LABEL_NAME
            && message[valueAt - 1] == SeriesMessage.LABEL_VALUE
            && Arrays.equals(message, nameAt, nameAt + name, canonical, 0, name)
            && Arrays.equals(message, valueAt, labelEnd, canonical, name, canonical.length);
    return isSame ? labelEnd : -1;
  }

  /** Most runs are so short that a call of {@link Arrays#equals} takes longer. */
  private static boolean isEqual(byte[] a, int aAt, byte[] b, int bAt, int length) {
    if (length < Long.BYTES) {
      for (int i = 0; i < length; i++) {
        if (a[aAt + i] != b[bAt + i]) {
          return false;
        }
      }
      return true;
    }
    int last = length - Long.BYTES; // overlaps the one before it
    for (int i = 0; i < last; i += Long.BYTES) {
      if ((long) LONG.get(a, aAt + i) != (long) LONG.get(b, bAt + i)) {
        return false;
      }
    }
    return (long) LONG.get(a, aAt + last) == (long) LONG.get(b, bAt + last);
  }

  /**
   * The shard of a series whose labels are in canonical form (sorted, unique, not empty); -1 if
   * they have to be parsed. Does not validate them.
   */
  static int shardOf(byte[] message, int start, int end, SeriesRoutes routes) {
    long hash = ShardRouting.begin();
    int at = start;
    int lastName = -1;
    int lastNameEnd = -1;
    while (at < end) {
      int label = message[at] == SeriesMessage.LABEL ? runLength(message, at + 1, end) : -1;
      if (label < 0) {
        return -1;
      }
      int labelEnd = at + 1 + label;
      at += 1 + lengthSize(message, at + 1);
      int name = plainRun(message, at, labelEnd, SeriesMessage.LABEL_NAME);
      int nameStart = at + 1;
      int nameEnd = nameStart + name;
      int value = name < 0 ? -1 : plainRun(message, nameEnd, labelEnd, SeriesMessage.LABEL_VALUE);
      if (value < 0 || nameEnd + 1 + value != labelEnd) {
        return -1;
      }
      int nameText = nameStart + lengthSize(message, nameStart);
      if (lastName >= 0
          && Arrays.compareUnsigned(message, lastName, lastNameEnd, message, nameText, nameEnd)
              >= 0) {
        return -1;
      }
      lastName = nameText;
      lastNameEnd = nameEnd;
      hash = ShardRouting.add(hash, message, nameStart, nameEnd);
      hash = ShardRouting.add(hash, message, nameEnd + 1, labelEnd);
      at = labelEnd;
    }
    return routes.shardOf(hash);
  }

  /**
   * Where a label of this name belongs among sorted ones; -1 if they have it, or have to be parsed.
   * Does not validate them.
   */
  static int placeOf(byte[] message, int start, int end, byte[] newName) {
    int place = end;
    for (int at = start; at < end; ) {
      int label = message[at] == SeriesMessage.LABEL ? runLength(message, at + 1, end) : -1;
      if (label < 0) {
        return -1;
      }
      int labelEnd = at + 1 + label;
      int nameTag = at + 1 + lengthSize(message, at + 1);
      int name = plainRun(message, nameTag, labelEnd, SeriesMessage.LABEL_NAME);
      int nameEnd = nameTag + 1 + name;
      int value = name < 0 ? -1 : plainRun(message, nameEnd, labelEnd, SeriesMessage.LABEL_VALUE);
      if (value < 0 || nameEnd + 1 + value != labelEnd) {
        return -1;
      }
      int text = nameTag + 1 + lengthSize(message, nameTag + 1);
      int order =
          message[text] != newName[0]
              ? Byte.compareUnsigned(message[text], newName[0])
              : Arrays.compareUnsigned(message, text, nameEnd, newName, 0, newName.length);
      if (order == 0) {
        return -1;
      }
      place = order > 0 ? Math.min(place, at) : place;
      at = labelEnd;
    }
    return place;
  }

  /** Size of a string with its length prefix; -1 if it is empty or not canonically encoded. */
  private static int plainRun(byte[] message, int at, int end, int tag) {
    int run = at < end && message[at] == tag ? runLength(message, at + 1, end) : -1;
    if (run < 0) {
      return -1;
    }
    int size = lengthSize(message, at + 1);
    boolean isShortest = size == 1 || message[at + size] != 0;
    return run > size && isShortest ? run : -1;
  }

  /** Size of a string with its length prefix; -1 if it runs past the end. */
  private static int runLength(byte[] message, int at, int end) {
    long length = 0;
    int size = 0;
    byte b;
    do {
      if (size == LENGTH_BYTES_MAX || at + size >= end) {
        return -1;
      }
      b = message[at + size];
      length |= (long) (b & 0x7f) << (7 * size);
      size++;
    } while (b < 0);
    return length <= end - at - size ? size + (int) length : -1;
  }

  private static int lengthSize(byte[] message, int at) {
    int size = 1;
    while (message[at + size - 1] < 0) {
      size++;
    }
    return size;
  }

  /** Labels without a value are left out. The result is not charged, only the parsing. */
  static Labels parse(byte[] message, int start, int end, BudgetScope meter)
      throws MalformedMessage, BadItem {
    long mark = meter.usedBytes();
    try {
      meter.fill((long) PARSED_COPIES * (end - start));
      Labels plain = PlainLabels.copy(message, start, end);
      Labels set = plain == null ? decode(message, start, end, meter) : plain;
      if (!set.has(Labels.METRIC_NAME)) {
        throw new BadItem("no label " + Labels.METRIC_NAME);
      }
      return set;
    } finally {
      meter.shrinkTo(mark);
    }
  }

  static Labels decode(byte[] message, int start, int end, BudgetScope meter)
      throws MalformedMessage, BadItem {
    Labels.Builder labels = new Labels.Builder();
    int count = 0;
    ProtoReader fields = new ProtoReader(message, start, end);
    while (fields.hasMore()) {
      int _ = fields.tag();
      count = addLabel(fields.message(), labels, count, meter);
    }
    return built(labels, count);
  }

  /** Parses a label and adds it unless its value is empty. Returns the new count of labels. */
  static int addLabel(ProtoReader fields, Labels.Builder labels, int count, BudgetScope meter)
      throws MalformedMessage, BadItem {
    String name = "";
    String value = "";
    while (fields.hasMore()) {
      int tag = fields.tag();
      if (tag == SeriesMessage.LABEL_NAME) {
        name = string(fields);
      } else if (tag == SeriesMessage.LABEL_VALUE) {
        value = string(fields);
      } else {
        fields.skip(tag);
      }
    }
    if (name.isEmpty()) {
      throw new BadItem("empty label name with the value \"" + Refusals.excerpt(value) + "\"");
    }
    if (value.isEmpty()) {
      return count;
    }
    if (count == COUNT_MAX) {
      throw new BadItem("expected at most " + COUNT_MAX + " labels, found more");
    }
    meter.fill(PARSED_BYTES);
    labels.set(name, value);
    return count + 1;
  }

  static Labels built(Labels.Builder labels, int count) throws BadItem {
    Labels set = labels.build();
    if (set.count() != count) {
      throw new BadItem("duplicate label name");
    }
    return set;
  }

  static String string(ProtoReader fields) throws MalformedMessage, BadItem {
    int end = fields.lengthDelimitedEnd();
    int start = fields.position();
    fields.moveTo(end);
    try {
      return TextInput.decode(fields.bytes(), start, end - start);
    } catch (CharacterCodingException e) {
      throw new BadItem("a string is not valid UTF-8; send the text as UTF-8");
    }
  }

  /** Formats the labels for an error message, in request order, valid or not. */
  static String text(byte[] message, int start, int end) throws MalformedMessage {
    StringBuilder text = new StringBuilder("{");
    ProtoReader labels = new ProtoReader(message, start, end);
    while (labels.hasMore() && text.length() < Refusals.LINE_MAX) {
      int _ = labels.tag();
      ProtoReader fields = labels.message();
      String name = "";
      String value = "";
      while (fields.hasMore()) {
        int tag = fields.tag();
        if (tag == SeriesMessage.LABEL_NAME) {
          name = shortened(fields);
        } else if (tag == SeriesMessage.LABEL_VALUE) {
          value = shortened(fields);
        } else {
          fields.skip(tag);
        }
      }
      text.append(text.length() > 1 ? ", " : "").append(name).append('=');
      text.append(Quoting.exposition(value));
    }
    return text.append('}').toString();
  }

  private static String shortened(ProtoReader fields) throws MalformedMessage {
    int end = fields.lengthDelimitedEnd();
    int start = fields.position();
    int length = Math.min(end - start, TEXT_MAX);
    fields.moveTo(end);
    String text = new String(fields.bytes(), start, length, UTF_8);
    return length < end - start ? text + "..." : text;
  }
}

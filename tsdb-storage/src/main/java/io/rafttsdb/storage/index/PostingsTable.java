package io.rafttsdb.storage.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.file.ReadableFile.ChecksummedFile;
import io.rafttsdb.storage.file.ReadableFile.ReadInterrupted;
import io.rafttsdb.storage.index.IndexFormat.Section;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ChargedStrings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.PackedStrings;
import io.rafttsdb.storage.model.PackedStrings.Page;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The postings offset table of an index file. All label names and the offset of every 32nd entry
 * are kept in memory. Thread-safe.
 */
@SuppressWarnings("ArrayRecordComponent") // offsets relative to the first entry, unsigned
record PostingsTable(
    ReadableFile file, long start, long end, Map<String, Name> ranges, int[] positions) {

  /** The offset of one in this many entries is kept in memory. */
  static final int STEP = 32;

  static final long NONE = -1;

  private static final int WINDOW_BYTES = 1 << 10;

  /** A value's end in its page, and the string that it may become, without its characters. */
  private static final long VALUE_BYTES =
      Integer.BYTES + BudgetScope.SLOT_BYTES + BudgetScope.bytesOf("");

  /** The entries, the page, and a string of up to two bytes a character. */
  private static final int VALUE_COPIES = 4;

  private static final byte[] EMPTY = {};

  /** The entries of a name: [first, end), and the file offset of the first. */
  record Name(int first, int end, long position) {}

  interface ValueVisitor {
    boolean value(byte[] value, long postings) throws IOException;
  }

  static final class Entry {
    byte[] name = EMPTY;
    byte[] value = EMPTY;
    long postings;

    void read(FileScanner in) throws IOException {
      int strings = in.uint8();
      if (strings != IndexFormat.POSTINGS_KEY_STRINGS) {
        throw in.corrupt("an entry of 2 strings", "" + strings);
      }
      name = in.bytes(in.length("a label name"));
      value = in.bytes(in.length("a label value"));
      postings = in.uvarint();
    }

    boolean is(byte[] wantedName, byte[] wantedValue) {
      return Arrays.equals(name, wantedName) && Arrays.equals(value, wantedValue);
    }

    @Override
    public String toString() {
      return text(name, value);
    }
  }

  static PostingsTable read(ReadableFile file, long offset) throws IOException {
    Section section = Section.check(file, offset, "the postings offset table");
    ChecksummedFile checksummed = ChecksummedFile.of(file, section.start(), section.end());
    FileScanner in = new FileScanner(checksummed, section.start(), section.end());
    if (section.count() > in.remaining()) {
      throw in.corrupt("entries in " + in.remaining() + " bytes", "" + section.count());
    }
    int count = (int) section.count();
    int[] positions = new int[(count + STEP - 1) / STEP];
    Map<String, Name> names = new LinkedHashMap<>();
    Entry entry = new Entry();
    byte[] name = EMPTY;
    byte[] value = EMPTY;
    int first = 0;
    long firstPosition = section.start();
    for (int i = 0; i < count; i++) {
      long position = in.position();
      if (i % STEP == 0) {
        positions[i / STEP] = (int) (position - section.start());
      }
      entry.read(in);
      boolean isNewName = i == 0 || !Arrays.equals(entry.name, name);
      if (i > 0) {
        checkOrder(file, position, entry, name, value);
      }
      if (isNewName && i > 0) {
        names.put(new String(name, UTF_8), new Name(first, i, firstPosition));
        first = i;
        firstPosition = position;
      }
      name = entry.name;
      value = entry.value;
    }
    if (count > 0) {
      names.put(new String(name, UTF_8), new Name(first, count, firstPosition));
    }
    if (in.remaining() > 0) {
      throw in.corrupt("the end of " + count + " entries", in.remaining() + " bytes");
    }
    return new PostingsTable(checksummed, section.start(), section.end(), names, positions);
  }

  private static void checkOrder(
      ReadableFile file, long position, Entry entry, byte[] name, byte[] value) throws CorruptFile {
    int byName = Arrays.compareUnsigned(entry.name, name);
    if (byName < 0 || (byName == 0 && Arrays.compareUnsigned(entry.value, value) <= 0)) {
      throw new CorruptFile(
          file.path(),
          position,
          "an entry after " + text(name, value),
          text(entry.name, entry.value));
    }
  }

  static String text(byte[] name, byte[] value) {
    return new String(name, UTF_8) + "=\"" + new String(value, UTF_8) + "\"";
  }

  int valueCount(String name) {
    Name range = ranges.get(name);
    return range == null ? 0 : range.end - range.first;
  }

  /** File offset of the postings of a label, or {@link #NONE}. */
  long postings(String name, String value) throws IOException {
    byte[] wanted = value.getBytes(UTF_8);
    long[] found = {NONE};
    forEach(
        name,
        value,
        (next, postings) -> {
          if (Arrays.equals(next, wanted)) {
            found[0] = postings;
          }
          return false;
        });
    return found[0];
  }

  /** Visits the values of a name that have a prefix, in order. */
  void forEach(String name, String prefix, ValueVisitor visitor) throws IOException {
    byte[] from = prefix.getBytes(UTF_8);
    Name range = ranges.get(name);
    if (range == null) {
      return;
    }
    Entry entry = new Entry();
    int at = range.first;
    long position = range.position;
    int sample = sampleBefore(range, from, entry);
    if (sample >= 0) {
      at = sample * STEP;
      position = positionOf(sample);
    }
    FileScanner in = new FileScanner(file, position, end, WINDOW_BYTES);
    for (; at < range.end; at++) {
      ReadInterrupted.check();
      entry.read(in);
      if (Arrays.compareUnsigned(entry.value, from) < 0) {
        continue;
      }
      if (!startsWith(entry.value, from) || !visitor.value(entry.value, entry.postings)) {
        return;
      }
    }
  }

  /** Adds all values of a name, page by page. The sampled offsets tell what each may take. */
  void addValues(String name, ChargedStrings found, BudgetScope budget) throws IOException {
    Name range = ranges.get(name);
    if (range == null) {
      return;
    }
    long position = range.position;
    int pageStrings = Math.clamp(found.limit(), 1, PackedStrings.PAGE_STRINGS);
    for (int at = range.first; at < range.end; at += pageStrings) {
      ReadInterrupted.check();
      int count = Math.min(pageStrings, range.end - at);
      long endPosition = positionOf(Math.ceilDiv(at + count, STEP));
      long bytes = VALUE_BYTES * count + VALUE_COPIES * (endPosition - position);
      budget.charge(bytes);
      byte[] entries = new byte[Math.toIntExact(endPosition - position)];
      file.read(position, entries, 0, entries.length);
      int[] ends = new int[count];
      position += moveValuesToFront(entries, ends);
      Page values = new Page(Arrays.copyOf(entries, ends[count - 1]), ends);
      found.addSorted(values);
      budget.release(bytes);
      if (found.isBeyondLimit(values.lastText())) {
        return;
      }
    }
  }

  /**
   * Notes where each value ends, and returns the size of their entries. Needs no {@link Entry}:
   * {@link #read} has checked the entries, and the file gives only the bytes that it had then.
   */
  private static int moveValuesToFront(byte[] entries, int[] ends) {
    int at = 0;
    int length = 0;
    for (int i = 0; i < ends.length; i++) {
      int value = Labels.endOfString(entries, at + 1); // after the count of strings and the name
      int start = Labels.startOfString(entries, value);
      int postings = Labels.endOfString(entries, value);
      at = Labels.startOfString(entries, postings); // a uvarint, like a length
      System.arraycopy(entries, start, entries, length, postings - start);
      length += postings - start;
      ends[i] = length;
    }
    return at;
  }

  /** The file offset of a sampled entry; after the last one, of the table's end. */
  private long positionOf(int sample) {
    return sample < positions.length ? start + Integer.toUnsignedLong(positions[sample]) : end;
  }

  private static boolean startsWith(byte[] value, byte[] prefix) {
    return value.length >= prefix.length
        && Arrays.equals(value, 0, prefix.length, prefix, 0, prefix.length);
  }

  /** The last sampled entry whose value is at or before {@code from}, or -1. */
  private int sampleBefore(Name range, byte[] from, Entry entry) throws IOException {
    int low = (range.first + STEP - 1) / STEP;
    int high = (range.end - 1) / STEP;
    int found = -1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      entry.read(new FileScanner(file, positionOf(middle), end, WINDOW_BYTES));
      if (Arrays.compareUnsigned(entry.value, from) <= 0) {
        found = middle;
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return found;
  }
}

package io.rafttsdb.node.read;

import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RegexCompiler;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads what a {@link WireWriter} wrote, and charges each value before it allocates it. Malformed
 * input causes an IOException or an IllegalArgumentException. Not thread-safe.
 */
public final class WireReader {

  /** A small object, such as a matcher or a list, without the values that it refers to. */
  private static final int OBJECT_BYTES = 48;

  @FunctionalInterface
  public interface ItemReader<T> {
    T read() throws IOException;
  }

  private final InputStream in;
  private final int lengthMax;
  private final BudgetScope budget;
  private final RegexCompiler regexes;

  public WireReader(byte[] message, RequestBudget request) {
    this(new ByteArrayInputStream(message), message.length, request);
  }

  WireReader(InputStream in, int lengthMax, RequestBudget request) {
    this.in = in;
    this.lengthMax = lengthMax;
    this.budget = new BudgetScope(request);
    this.regexes = new RegexCompiler(request);
  }

  /** Holds all that has been read. Callers charge it for what they allocate themselves. */
  public BudgetScope budget() {
    return budget;
  }

  private int next() throws IOException {
    int next = in.read();
    if (next < 0) {
      throw truncated();
    }
    return next;
  }

  private static EOFException truncated() {
    return new EOFException("the message is truncated");
  }

  private long unsigned() throws IOException {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE; shift += 7) {
      int next = next();
      value |= (next & 0x7fL) << shift;
      if (next < 0x80) {
        return value;
      }
    }
    throw new IOException("a number has more than 64 bits");
  }

  public long number() throws IOException {
    long zigzag = unsigned();
    return (zigzag >>> 1) ^ -(zigzag & 1);
  }

  /** A number that must be a non-negative int. */
  public int count() throws IOException {
    return upTo(Integer.MAX_VALUE);
  }

  private int upTo(int max) throws IOException {
    long value = number();
    if (value < 0 || value > max) {
      throw new IOException("expected a number from 0 to " + max + ", got " + value);
    }
    return (int) value;
  }

  public long bits() throws IOException {
    long value = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      value = (value << Byte.SIZE) | next();
    }
    return value;
  }

  public boolean flag() throws IOException {
    return next() != 0;
  }

  /** Also charges for one small object around the bytes. */
  public byte[] bytes() throws IOException {
    int length = upTo(lengthMax);
    budget.charge(OBJECT_BYTES + (long) length);
    byte[] bytes = new byte[length];
    if (in.readNBytes(bytes, 0, length) < length) {
      throw truncated();
    }
    return bytes;
  }

  public String text() throws IOException {
    int length = upTo(lengthMax);
    long peakBytes = OBJECT_BYTES + 2L * Character.BYTES * length;
    budget.charge(peakBytes);
    char[] chars = new char[length];
    for (int i = 0; i < length; i++) {
      chars[i] = (char) unsigned();
    }
    String text = new String(chars);
    budget.release(peakBytes - BudgetScope.bytesOf(text));
    return text;
  }

  public <E extends Enum<E>> E constant(Class<E> type) throws IOException {
    return Enum.valueOf(type, text());
  }

  public Labels labels() throws IOException {
    return Labels.fromCanonical(bytes());
  }

  /** Also charges for one small object per item. */
  public <T> List<T> list(ItemReader<T> reader) throws IOException {
    int count = upTo(lengthMax);
    budget.charge(OBJECT_BYTES);
    List<T> items = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      budget.charge(BudgetScope.SLOT_BYTES + OBJECT_BYTES);
      budget.work(1);
      items.add(reader.read());
    }
    return items;
  }

  public List<Matcher> matchers() throws IOException {
    return list(() -> regexes.matcher(constant(Matcher.Type.class), text(), text()));
  }

  public List<Selection> selections() throws IOException {
    return list(() -> new Selection(matchers(), number(), number()));
  }

  /** Checks that the message is complete and ends here. */
  public void end() throws IOException {
    if (in.read() >= 0) {
      throw new IOException("the message is longer than expected");
    }
  }
}

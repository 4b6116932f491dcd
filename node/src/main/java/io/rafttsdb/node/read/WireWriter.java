package io.rafttsdb.node.read;

import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Collection;
import java.util.List;

/** Writes the values of a request or result for a {@link WireReader}. Not thread-safe. */
public final class WireWriter {

  @FunctionalInterface
  public interface ItemWriter<T> {
    void write(T item) throws IOException;
  }

  private final OutputStream out;

  /** The stream gets single bytes, so it should be buffered. */
  public WireWriter(OutputStream out) {
    this.out = out;
  }

  /** Short if it is near zero. */
  public WireWriter number(long value) throws IOException {
    unsigned((value << 1) ^ (value >> 63));
    return this;
  }

  private void unsigned(long value) throws IOException {
    long rest = value;
    for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
      out.write((int) rest | 0x80);
    }
    out.write((int) rest);
  }

  /** Always eight bytes; for floats and hashes. */
  public WireWriter bits(long value) throws IOException {
    for (int shift = Long.SIZE - Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
      out.write((int) (value >>> shift));
    }
    return this;
  }

  public WireWriter flag(boolean value) throws IOException {
    out.write(value ? 1 : 0);
    return this;
  }

  public WireWriter bytes(byte[] value) throws IOException {
    number(value.length);
    out.write(value);
    return this;
  }

  /** Not as UTF-8, which would turn a lone surrogate in a matcher into a question mark. */
  public WireWriter text(String value) throws IOException {
    number(value.length());
    for (int i = 0; i < value.length(); i++) {
      unsigned(value.charAt(i));
    }
    return this;
  }

  public WireWriter constant(Enum<?> value) throws IOException {
    return text(value.name());
  }

  public WireWriter labels(Labels value) throws IOException {
    return bytes(value.canonical());
  }

  public <T> WireWriter list(Collection<T> items, ItemWriter<T> writer) throws IOException {
    number(items.size());
    for (T item : items) {
      writer.write(item);
    }
    return this;
  }

  public WireWriter matchers(List<Matcher> matchers) throws IOException {
    return list(matchers, each -> constant(each.type()).text(each.name()).text(each.value()));
  }

  public WireWriter selections(List<Selection> selections) throws IOException {
    return list(
        selections, each -> matchers(each.matchers()).number(each.minMs()).number(each.maxMs()));
  }
}

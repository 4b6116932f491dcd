package io.rafttsdb.cli.format;

import io.rafttsdb.node.ingest.exposition.KnownSeries;
import io.rafttsdb.node.ingest.exposition.Label;
import io.rafttsdb.storage.model.Labels;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The series of a file in an exposition format, each parsed only once. Not thread-safe. */
final class ParsedSeries implements KnownSeries {

  /** Once the remembered series take this much memory, all are forgotten. */
  static final long BYTES_MAX = 32 << 20;

  /** An entry with its key and its labels, without their text. */
  private static final int ENTRY_BYTES = 224;

  private final long bytesMax;
  private final Map<ByteBuffer, Known> byText = new HashMap<>();
  private long bytes;
  private @Nullable Known last;
  private Labels labels = Labels.EMPTY;
  private @Nullable String duplicate;

  private static final class Known {
    final Bound bound;
    final byte[] text;
    final Labels labels;

    /** The series of the next line, when this one was last seen. */
    @Nullable Known next;

    Known(Bound bound, byte[] text, Labels labels) {
      this.bound = bound;
      this.text = text;
      this.labels = labels;
    }
  }

  ParsedSeries(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Of the current sample, unless it has a {@link #duplicate}. */
  Labels labels() {
    return labels;
  }

  /** A label name that the current sample has twice; null if there is none. */
  @Nullable String duplicate() {
    return duplicate;
  }

  /** Files repeat one series, or all in the same order, so most lines need no hash. */
  @Override
  public boolean recall(Bound bound, byte[] line, int start, int end) {
    Known found = last == null ? null : last.next;
    if (found == null || !Arrays.equals(found.text, 0, found.text.length, line, start, end)) {
      found = byText.get(ByteBuffer.wrap(line, start, end - start));
    }
    if (found == null || found.bound != bound) {
      return false;
    }
    moveTo(found);
    labels = found.labels;
    duplicate = null;
    return true;
  }

  private void moveTo(Known next) {
    if (last != null) {
      last.next = next;
    }
    last = next;
  }

  @Override
  public void set(List<Label> parsed) {
    Set<String> names = HashSet.newHashSet(parsed.size());
    Labels.Builder builder = new Labels.Builder();
    for (Label label : parsed) {
      String name = label.name();
      if (!names.add(name)) {
        duplicate = name;
        return;
      }
      builder.set(name, label.value());
    }
    duplicate = null;
    labels = builder.build();
  }

  @Override
  public void remember(Bound bound, byte[] line, int start, int end) {
    long more = ENTRY_BYTES + (long) (end - start) + labels.canonical().length;
    if (duplicate != null || more > bytesMax) {
      return;
    }
    if (bytes + more > bytesMax) {
      byText.clear();
      last = null;
      bytes = 0;
    }
    bytes += more;
    Known known = new Known(bound, Arrays.copyOfRange(line, start, end), labels);
    byText.put(ByteBuffer.wrap(known.text), known);
    moveTo(known);
  }
}

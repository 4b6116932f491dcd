package io.rafttsdb.storage.model;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.RandomAccess;

/**
 * Strings that are still UTF-8, as a block has them. An answer is written from those bytes, which
 * spares it an object for each and two conversions ({@code ScalingBenchmark}).
 */
public final class PackedStrings extends AbstractList<String> implements RandomAccess {

  /** Every page but the last has this many. */
  public static final int PAGE_STRINGS = 256;

  private final List<Page> pages;

  /** One string or more, side by side. The arrays are not to be modified. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Page(byte[] bytes, int[] ends) {

    public int count() {
      return ends.length;
    }

    public String text(int index) {
      int start = index == 0 ? 0 : ends[index - 1];
      return new String(bytes, start, ends[index] - start, UTF_8);
    }

    public String lastText() {
      return text(count() - 1);
    }

    List<String> texts() {
      List<String> texts = new ArrayList<>(count());
      for (int i = 0; i < count(); i++) {
        texts.add(text(i));
      }
      return texts;
    }

    boolean isAscii() {
      return new String(bytes, US_ASCII).indexOf('\ufffd') < 0; // both scan many bytes at once
    }
  }

  PackedStrings(Collection<Page> pages) {
    this.pages = List.copyOf(pages);
  }

  public List<Page> pages() {
    return pages;
  }

  @Override
  public String get(int index) {
    return pages.get(index / PAGE_STRINGS).text(index % PAGE_STRINGS);
  }

  @Override
  public int size() {
    return pages.isEmpty() ? 0 : (pages.size() - 1) * PAGE_STRINGS + pages.getLast().count();
  }
}

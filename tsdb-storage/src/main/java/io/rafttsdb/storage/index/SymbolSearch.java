package io.rafttsdb.storage.index;

import io.rafttsdb.storage.file.FileScanner;
import java.io.IOException;
import java.util.Arrays;

/**
 * Finds the ordinals of texts in a sorted symbol table. It goes on from the last one, so ascending
 * texts cost little if they are close. Not thread-safe.
 */
final class SymbolSearch {

  static final int ABSENT = -1;

  /** Reading on over so many symbols is cheaper than a jump. */
  private static final int NEAR = 8;

  private final SymbolTable symbols;
  private FileScanner in;

  /** Of the symbol that the scanner reads next. */
  private int ordinal;

  SymbolSearch(SymbolTable symbols) throws IOException {
    this.symbols = symbols;
    this.in = new FileScanner(symbols.file(), symbols.start(), symbols.end());
  }

  /** Searches all symbols. */
  int find(byte[] text) throws IOException {
    if (symbols.count() == 0) {
      return ABSENT;
    }
    moveTo(sampleBefore(text, 0, symbols.positions().length));
    return scan(text, symbols.step()) == 0 ? ordinal - 1 : ABSENT;
  }

  /** Searches only those after the one that was found last. */
  int findNext(byte[] text) throws IOException {
    int order = scan(text, NEAR);
    if (order < 0) {
      int first = (ordinal - 1) / symbols.step();
      int samples = symbols.positions().length;
      int reach = 1;
      while (first + reach < samples && isAtOrBefore(first + reach, text)) {
        reach *= 2;
      }
      if (reach > 1) {
        moveTo(sampleBefore(text, first + reach / 2, Math.min(first + reach, samples)));
      }
      order = scan(text, symbols.step());
    }
    return order == 0 ? ordinal - 1 : ABSENT;
  }

  /** Reads up to the text, and returns how the last symbol compares with it. */
  private int scan(byte[] text, int countMax) throws IOException {
    int order = -1;
    for (int i = 0; order < 0 && i < countMax && ordinal < symbols.count(); i++) {
      order = Arrays.compareUnsigned(in.bytes(in.length("a symbol")), text);
      ordinal++;
    }
    return order;
  }

  /** The last of the table's offsets in [from, to) whose symbol is not after the text. */
  private int sampleBefore(byte[] text, int from, int to) throws IOException {
    int low = from;
    int end = to;
    while (end - low > 1) {
      int middle = (low + end) >>> 1;
      if (isAtOrBefore(middle, text)) {
        low = middle;
      } else {
        end = middle;
      }
    }
    return low;
  }

  private boolean isAtOrBefore(int sample, byte[] text) throws IOException {
    return Arrays.compareUnsigned(symbols.symbol(sample * symbols.step()), text) <= 0;
  }

  private void moveTo(int sample) throws IOException {
    ordinal = sample * symbols.step();
    in = symbols.at(ordinal);
  }
}

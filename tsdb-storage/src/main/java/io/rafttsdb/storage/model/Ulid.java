package io.rafttsdb.storage.model;

import java.nio.ByteBuffer;

/**
 * The name of a block: 128 bits, 48 of them milliseconds since 1970, shown as 26 characters of
 * Crockford's base 32. Replicas don't generate them; a ULID comes with the command that orders the
 * block.
 */
public record Ulid(long high, long low) implements Comparable<Ulid> {

  public static final int LENGTH = 26;

  private static final String ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
  private static final int BITS = 5;

  /** Accepts upper case only; throws {@link IllegalArgumentException} otherwise. */
  public static Ulid parse(String text) {
    if (text.length() != LENGTH || text.charAt(0) > '7') {
      throw new IllegalArgumentException("expected a ULID of 26 characters, got \"" + text + "\"");
    }
    long high = 0;
    long low = 0;
    for (int i = 0; i < LENGTH; i++) {
      int digit = ALPHABET.indexOf(text.charAt(i));
      if (digit < 0) {
        throw new IllegalArgumentException(
            "expected a ULID in Crockford's base 32, got \"" + text + "\"");
      }
      high = high << BITS | low >>> (Long.SIZE - BITS);
      low = low << BITS | digit;
    }
    return new Ulid(high, low);
  }

  /** Whether a text is a ULID, so that a directory of this name may be a block. */
  public static boolean isUlid(String text) {
    if (text.length() != LENGTH || text.charAt(0) > '7') {
      return false;
    }
    return text.chars().allMatch(c -> ALPHABET.indexOf(c) >= 0);
  }

  @Override
  public int compareTo(Ulid other) {
    int byHigh = Long.compareUnsigned(high, other.high);
    return byHigh != 0 ? byHigh : Long.compareUnsigned(low, other.low);
  }

  @Override
  public String toString() {
    char[] text = new char[LENGTH];
    long h = high;
    long l = low;
    for (int i = LENGTH - 1; i >= 0; i--) {
      text[i] = ALPHABET.charAt((int) (l & 0x1f));
      l = l >>> BITS | h << (Long.SIZE - BITS);
      h >>>= BITS;
    }
    return new String(text);
  }

  /** When it was made, in milliseconds since 1970. */
  public long timeMs() {
    return high >>> Short.SIZE;
  }

  /** Another ULID of the same time, from this one and some distinguishing bytes. */
  public Ulid derived(byte[] difference) {
    long timeMask = ~0xffffL;
    ByteBuffer bytes = ByteBuffer.allocate(2 * Long.BYTES + difference.length);
    bytes.putLong(high).putLong(low).put(difference);
    ByteBuffer hash = ByteBuffer.wrap(Sha256.newDigest().digest(bytes.array()));
    long derivedLow = hash.getLong();
    return new Ulid((high & timeMask) | (hash.getLong() & ~timeMask), derivedLow);
  }
}

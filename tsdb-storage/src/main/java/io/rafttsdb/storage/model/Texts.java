package io.rafttsdb.storage.model;

/**
 * Guards the texts of log commands. The leader applies a command as it was constructed, and the
 * other nodes apply it as decoded from UTF-8, in which an unpaired surrogate has become "?".
 */
public final class Texts {

  private Texts() {}

  /**
   * Checks that a text is the same after encoding and decoding.
   *
   * @param what names the text in the error
   * @throws IllegalArgumentException if it has an unpaired surrogate
   */
  public static void checkEncodable(String text, String what) {
    for (int i = 0; i < text.length(); ) {
      int codePoint = text.codePointAt(i);
      if (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE) {
        throw new IllegalArgumentException(
            what + " is not valid Unicode: it has an unpaired surrogate at position " + i);
      }
      i += Character.charCount(codePoint);
    }
  }
}

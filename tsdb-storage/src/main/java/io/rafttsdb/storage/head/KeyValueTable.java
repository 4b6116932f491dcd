package io.rafttsdb.storage.head;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Transaction.Change;
import io.rafttsdb.storage.api.Transaction.Condition;
import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.model.Labels.Bytewise;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The key-values of a shard. The limits are part of the format, equal on every replica. Immutable.
 *
 * @param revision that of the last transaction
 * @param length of all keys and values together, except the placement table. That counts towards no
 *     total, so that a store full of rules cannot keep a split from ending
 */
record KeyValueTable(KeyValueTree values, long revision, long length) {

  static final int KEYS_MAX = 100_000;
  static final int KEY_LENGTH_MAX = KeyValue.KEY_LENGTH_MAX;
  static final int VALUE_LENGTH_MAX = KeyValue.VALUE_LENGTH_MAX;

  /** Limit for all keys and values together. All lengths are in Java chars. */
  static final long LENGTH_MAX = KeyValue.ALL_LENGTH_MAX;

  private static final int CHARACTER_BYTES_MAX = 3;

  static final KeyValueTable EMPTY = new KeyValueTable(KeyValueTree.EMPTY, KeyValue.ABSENT, 0);

  /** Returns the first key whose revision differs from its condition, or null. */
  @Nullable String firstConflictingKey(List<Condition> conditions) {
    for (Condition each : conditions) {
      if (revisionOf(each.key()) != each.revision()) {
        return each.key();
      }
    }
    return null;
  }

  private long revisionOf(String key) {
    KeyValue present = values.get(key);
    return present == null ? KeyValue.ABSENT : present.revision();
  }

  /**
   * Returns the table with the changes applied in order.
   *
   * @throws TableFull if a limit would be exceeded
   */
  KeyValueTable with(List<Change> changes) throws TableFull {
    KeyValueTree changed = values;
    long sum = length;
    for (Change each : changes) {
      String value = each.value();
      KeyValue before = changed.get(each.key());
      changed =
          value == null
              ? changed.without(each.key())
              : changed.with(new KeyValue(each.key(), value, revision + 1));
      sum -= before == null ? 0 : lengthOf(before.key(), before.value());
      if (value != null) {
        check("the key", each.key().length(), KEY_LENGTH_MAX);
        check("the value of " + each.key(), value.length(), VALUE_LENGTH_MAX);
        sum += lengthOf(each.key(), value);
      }
    }
    check("all values", sum, LENGTH_MAX);
    if (countOf(changed) > KEYS_MAX) {
      throw new TableFull(countOf(changed) + " keys, expected at most " + KEYS_MAX);
    }
    return new KeyValueTable(changed, revision + 1, sum);
  }

  private static void check(String what, long length, long most) throws TableFull {
    if (length > most) {
      throw new TableFull(what + " would have " + length + " characters, expected at most " + most);
    }
  }

  private static long lengthOf(String key, String value) {
    return key.equals(KeyValue.PLACEMENT_KEY) ? 0 : (long) key.length() + value.length();
  }

  private static int countOf(KeyValueTree values) {
    return values.size() - (values.get(KeyValue.PLACEMENT_KEY) == null ? 0 : 1);
  }

  /** Returns the entries whose keys start with the prefix, sorted by key. */
  List<KeyValue> startingWith(String prefix) {
    return values.startingWith(prefix);
  }

  /** Writes the format of docs/format/head-image.md. */
  void write(DiskOutput output) throws IOException {
    output.putUvarint(revision);
    output.putUvarint(values.size());
    for (KeyValue each : startingWith("")) {
      output.putUvarint(each.revision());
      output.putSized(each.key().getBytes(UTF_8));
      output.putSized(each.value().getBytes(UTF_8));
    }
  }

  static KeyValueTable read(FileScanner input) throws IOException {
    long last = input.uvarint();
    KeyValueTree values = KeyValueTree.EMPTY;
    long sum = 0;
    String lastKey = null;
    for (int left = input.length(KEYS_MAX + 1, "key-values"); left > 0; left--) {
      long revision = input.uvarint();
      String key = text(input, KEY_LENGTH_MAX);
      String value = text(input, VALUE_LENGTH_MAX);
      boolean isNext = lastKey == null || Bytewise.ORDER.compare(lastKey, key) < 0;
      sum += lengthOf(key, value);
      if (revision < 1 || revision > last || !isNext || sum > LENGTH_MAX) {
        throw input.corrupt("sorted keys within the size limits", key + " of revision " + revision);
      }
      values = values.with(new KeyValue(key, value, revision));
      lastKey = key;
    }
    if (countOf(values) > KEYS_MAX) {
      throw input.corrupt("at most " + KEYS_MAX + " keys", "more");
    }
    return new KeyValueTable(values, last, sum);
  }

  private static String text(FileScanner input, int lengthMax) throws IOException {
    return ImageFormat.text(input, lengthMax * CHARACTER_BYTES_MAX);
  }

  /** A change would exceed a limit. */
  static final class TableFull extends Exception {
    private static final long serialVersionUID = 1;

    TableFull(String message) {
      super(message);
    }
  }
}

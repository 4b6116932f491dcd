package io.rafttsdb.node.backup;

import io.rafttsdb.node.bucket.Bucket.Item;
import io.rafttsdb.node.bucket.ObjectStore;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.ExemplarFile;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The keys of one cluster's objects in a bucket (docs/format/bucket.md). Keys of any other form are
 * never listed.
 */
record ClusterObjects(ObjectStore bucket, String cluster) {

  static final String META = "meta.json";
  static final String TOMBSTONES = "tombstones";

  /** Sorts first, so a listing that comes too late to see it sees none of the files either. */
  static final String ABANDONED = "abandoned";

  /**
   * A heartbeat is an object of its own, so that it can't bring back a turn that was taken away.
   */
  static final String BEAT = "-beat";

  private static final String CLUSTERS = "clusters/";
  private static final String SHA = "[0-9a-f]{64}";
  private static final String WRITER = "[0-9a-f]{16}";
  private static final Pattern FILE =
      Pattern.compile(
          "(blocks/(" + SHA + ")-" + WRITER + "/)(abandoned|index|meta\\.json|chunks/[0-9]{6})");
  private static final Pattern PIN =
      Pattern.compile("tombstones/(" + BackupDirectory.BACKUP + ")/(" + SHA + ")");
  private static final Pattern RECEIPT =
      Pattern.compile("conversions/" + SHA + "-" + SHA + "-(" + SHA + ")");
  private static final Pattern TURN = Pattern.compile("(turns/" + WRITER + ")(" + BEAT + ")?");

  /** One upload of a block, with its files by name. */
  record Folder(String prefix, String checksum, Map<String, Item> files) {
    boolean isAbandoned() {
      return files.containsKey(ABANDONED);
    }

    /** meta.json comes last, once the checksum has been confirmed. */
    boolean isFinished() {
      return files.containsKey(META);
    }

    boolean holds(BackupBlock block) {
      return ClusterObjects.holds(files, block);
    }
  }

  /** Whether these files, which exclude the tombstones, are all of a block's by their sizes. */
  static boolean holds(Map<String, Item> files, BackupBlock block) {
    return files.containsKey(META)
        && block.facts().sizeBytes()
            == files.entrySet().stream()
                .filter(file -> !file.getKey().equals(META))
                .mapToLong(file -> file.getValue().sizeBytes())
                .sum();
  }

  /** A backup's tombstones for a block, which also keep the block from being deleted. */
  record Pin(String backup, String checksum, Item item) {}

  static String checksumOf(BackupBlock block) {
    return block.facts().checksum().toString();
  }

  static Set<String> clustersIn(ObjectStore bucket) throws IOException {
    Set<String> clusters = new TreeSet<>();
    bucket.forEach(CLUSTERS, item -> clusters.add(item.key().split("/", -1)[1]));
    return clusters;
  }

  String probeKey() {
    return root() + "probe";
  }

  private String root() {
    return CLUSTERS + cluster + "/";
  }

  private void forEach(String prefix, Pattern form, BiConsumer<Matcher, Item> action)
      throws IOException {
    bucket.forEach(
        root() + prefix,
        item -> {
          Matcher key = form.matcher(item.key().substring(root().length()));
          if (key.matches()) {
            action.accept(key, item);
          }
        });
  }

  Folder newFolder(BackupBlock block, String writer) {
    return new Folder(
        root() + "blocks/" + checksumOf(block) + "-" + writer + "/", checksumOf(block), Map.of());
  }

  /** Of one block, or of all if the checksum is empty. */
  List<Folder> folders(String checksum) throws IOException {
    Map<String, Folder> folders = new TreeMap<>();
    forEach(
        "blocks/" + checksum,
        FILE,
        (key, item) ->
            folders
                .computeIfAbsent(
                    root() + key.group(1),
                    prefix -> new Folder(prefix, key.group(2), new TreeMap<>()))
                .files
                .put(key.group(3), item));
    return List.copyOf(folders.values());
  }

  String pinKey(String backup, BackupBlock block) {
    return root() + "tombstones/" + backup + "/" + checksumOf(block);
  }

  /** It has the form of a pin, so that any release deletes it with its backup. */
  String keyOf(String backup, ExemplarFile exemplars) {
    return root() + "tombstones/" + backup + "/" + exemplars.checksum();
  }

  /** Of one backup, or of all if the name is empty. */
  void forEachPin(String backup, Consumer<Pin> action) throws IOException {
    forEach(
        "tombstones/" + (backup.isEmpty() ? "" : backup + "/"),
        PIN,
        (key, item) -> action.accept(new Pin(key.group(1), key.group(2), item)));
  }

  String receiptKey(BackupBlock.Source source, BackupBlock result) {
    return root() + "conversions/" + nameOf(source) + "-" + checksumOf(result);
  }

  static String nameOf(BackupBlock.Source source) {
    return source.checksum() + "-" + source.tombstones();
  }

  /** With the checksums of their results. Of one source, or of all if its name is empty. */
  Map<Item, String> receipts(String source) throws IOException {
    Map<Item, String> receipts = new LinkedHashMap<>();
    forEach("conversions/" + source, RECEIPT, (key, item) -> receipts.put(item, key.group(1)));
    return receipts;
  }

  String turnKey(String writer) {
    return root() + "turns/" + writer;
  }

  /** The tag of each one's heartbeat, by its key. */
  Map<String, String> turns() throws IOException {
    Map<String, String> turns = new HashMap<>();
    forEach(
        "turns/",
        TURN,
        (key, item) -> {
          if (key.group(2) == null) {
            turns.put(item.key(), "");
          } else {
            turns.replace(root() + key.group(1), item.tag());
          }
        });
    return turns;
  }

  void endTurn(String key) throws IOException {
    bucket.delete(key + BEAT);
    bucket.delete(key);
  }
}

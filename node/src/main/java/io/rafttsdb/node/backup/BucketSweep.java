package io.rafttsdb.node.backup;

import io.rafttsdb.node.backup.ClusterObjects.Folder;
import io.rafttsdb.node.bucket.Bucket.Item;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Deletes the objects of a cluster that no backup needs. It takes no lock: a writer pins a block
 * and then looks for a mark on it, and a sweep marks a block and then looks for a pin, so at least
 * one sees the other.
 */
record BucketSweep(BucketStore store, ClusterObjects objects) {

  void run() throws IOException {
    unpinInterrupted();
    deleteUnpinned();
  }

  /**
   * The order matters: a writer takes its turn, pins, writes the description, and ends its turn.
   */
  private void unpinInterrupted() throws IOException {
    Set<String> pinning = new TreeSet<>();
    objects.forEachPin("", pin -> pinning.add(pin.backup()));
    if (objects.turns().isEmpty()) {
      store.names().forEach(pinning::remove);
      for (String name : pinning) {
        unpin(name);
      }
    }
  }

  void unpin(String backup) throws IOException {
    List<String> keys = new ArrayList<>();
    objects.forEachPin(backup, pin -> keys.add(pin.item().key()));
    for (String key : keys) {
      store.bucket().delete(key);
    }
  }

  private void deleteUnpinned() throws IOException {
    Map<Item, String> receipts = objects.receipts("");
    List<Folder> folders = objects.folders("");
    Set<String> before = pinned();
    List<Folder> unused =
        folders.stream().filter(each -> !before.contains(each.checksum())).toList();
    for (Folder folder : unused) {
      store.bucket().put(folder.prefix() + ClusterObjects.ABANDONED, new byte[0]);
    }
    Set<String> after = pinned();
    for (Folder folder : unused) {
      if (!after.contains(folder.checksum())) {
        delete(folder);
      }
    }
    receipts.values().removeIf(after::contains);
    for (Item receipt : receipts.keySet()) {
      store.bucket().delete(receipt.key());
    }
  }

  private Set<String> pinned() throws IOException {
    Set<String> checksums = new HashSet<>();
    objects.forEachPin("", pin -> checksums.add(pin.checksum()));
    return checksums;
  }

  /** The mark goes last, so that no writer builds on a folder that is half deleted. */
  private void delete(Folder folder) throws IOException {
    for (String file : folder.files().keySet()) {
      if (!file.equals(ClusterObjects.ABANDONED)) {
        store.bucket().delete(folder.prefix() + file);
      }
    }
    store.bucket().delete(folder.prefix() + ClusterObjects.ABANDONED);
  }
}

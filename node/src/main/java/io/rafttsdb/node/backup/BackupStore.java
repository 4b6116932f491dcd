package io.rafttsdb.node.backup;

import io.rafttsdb.node.bucket.BucketFailure;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.model.Ulid;
import java.io.Closeable;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;

/**
 * Where backups are kept outside the nodes: a directory or a bucket. Several machines and clusters
 * may share it.
 */
public interface BackupStore extends AutoCloseable {

  /**
   * The backups of all clusters, the latest date first. {@link BackupOrder} says which is newest.
   */
  List<String> names() throws IOException;

  BackupDescription description(String name) throws IOException;

  /** Empty if it is damaged, gone or of a later release; throws if the store does not answer. */
  default Optional<BackupDescription> readable(String name) throws BucketFailure {
    try {
      return Optional.of(description(name));
    } catch (BucketFailure e) {
      throw e;
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** The same, but also empty if the bucket does not hand it out. */
  default Optional<BackupDescription> fetched(String name) {
    try {
      return readable(name);
    } catch (BucketFailure e) {
      return Optional.empty();
    }
  }

  /** The blocks that lack a file, or have one of the wrong size. Reads none of them. */
  List<Ulid> missing(String name, BackupDescription backup) throws IOException;

  BackupSource source(String name, BackupDescription backup) throws IOException;

  /** For each writer that has a turn or died with it, a text that its heartbeat changes. */
  Map<String, String> heartbeats(String cluster) throws IOException;

  /**
   * Takes the turn to write a backup; empty if a writer has it that is not {@code silent}.
   *
   * @param beforeRead gets the size of each read, and may block
   */
  Optional<Copying> claim(String cluster, Set<String> silent, LongConsumer beforeRead)
      throws IOException;

  /** Deletes these backups of a cluster, and whatever none of its others needs. */
  void delete(String cluster, List<String> names) throws IOException;

  /** The same for one backup of any cluster, even if its description can't be read. */
  void delete(String name) throws IOException;

  @Override
  void close();

  /** How users name a backup of this store. */
  default String placeOf(String name) {
    return this + "/" + name;
  }

  /** A block as an earlier backup in this store has it. */
  record Earlier(String backup, BackupBlock block) {}

  /** Limits the conversions that run at once. */
  @FunctionalInterface
  interface Conversions {
    Closeable begin() throws IOException;
  }

  /** Writes one backup, whose name each step gets. Other threads may beat, count and break off. */
  interface Copying {
    void beat(Instant now) throws IOException;

    void add(String name, BackupBlock block, BackupSource source, Optional<Earlier> earlier)
        throws IOException;

    void add(String name, ExemplarFile exemplars, BackupSource source) throws IOException;

    /** Adds a block in Prometheus's encoding; empty if all its samples are deleted. */
    Optional<BackupBlock> addConverted(
        String name,
        BackupBlock block,
        BackupSource source,
        Optional<Earlier> earlier,
        Conversions conversions)
        throws IOException;

    /** Makes the backup exist, and ends the turn. */
    void publish(BackupDescription backup, byte[] description) throws IOException;

    /** Ends the turn. The next writer reuses what was copied. */
    void breakOff() throws IOException;

    long copiedBytes();
  }
}

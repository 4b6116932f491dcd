package io.rafttsdb.node.backup;

import io.rafttsdb.node.text.JsonRecords.MayBeAbsent;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A kind of job of the {@link JobEndpoint}, with the records of its arguments and its result. */
record ShardJob<A extends Record, R extends Record>(
    String name, Class<A> arguments, Class<R> result) {

  static final ShardJob<ShareOrder, Share> BACKUP =
      new ShardJob<>("backup", ShareOrder.class, Share.class);
  static final ShardJob<TrimOrder, AdminAnswer.FileSizes> TRIM =
      new ShardJob<>("trim", TrimOrder.class, AdminAnswer.FileSizes.class);
  static final ShardJob<ImportId, Known> KNOWN =
      new ShardJob<>("known", ImportId.class, Known.class);
  static final ShardJob<RestoreOrder, Nothing> RESTORE =
      new ShardJob<>("restore", RestoreOrder.class, Nothing.class);
  static final ShardJob<ImportOrder, ImportEnd> IMPORT =
      new ShardJob<>("import", ImportOrder.class, ImportEnd.class);
  static final ShardJob<UploadName, Nothing> DISCARD =
      new ShardJob<>("discard", UploadName.class, Nothing.class);
  static final ShardJob<Nothing, LostBlock.Listed> LIST_LOST =
      new ShardJob<>("list-lost", Nothing.class, LostBlock.Listed.class);
  static final ShardJob<DropOrder, LostBlock.Listed> DROP_LOST =
      new ShardJob<>("drop-lost", DropOrder.class, LostBlock.Listed.class);

  record Nothing() {}

  record ShareOrder(Ulid id, Backups.Extent extent) {}

  /** The samples before {@code fromMs} are to go from these blocks of the share {@code id}. */
  record TrimOrder(Ulid id, List<Ulid> blocks, long fromMs) {}

  /** {@code beginnings} has that of each shard at its entry; release 0.4.0 sends none. */
  record Share(
      BackupDescription description,
      Map<String, Long> files,
      @MayBeAbsent List<Beginning> beginnings) {
    Share {
      beginnings = Objects.requireNonNullElse(beginnings, List.of());
    }
  }

  record ImportId(Ulid id) {}

  record Known(boolean known) {}

  record RestoreOrder(long upToMs, long newestMs, @MayBeAbsent String turns) {
    RestoreOrder {
      turns = Objects.requireNonNullElse(turns, "");
    }
  }

  record ImportOrder(
      Ulid block,
      Ulid content,
      Map<String, String> labels,
      boolean checksSize,
      @MayBeAbsent boolean allowsFuture) {}

  record ImportEnd(Imports.Result result, long conflicts, @MayBeAbsent long differing) {}

  record UploadName(Ulid block, Ulid content) {}

  record DropOrder(Ulid block, boolean drops) {}
}

package io.rafttsdb.node.backup;

import io.rafttsdb.node.bucket.Bucket.Item;
import io.rafttsdb.node.bucket.ObjectStore;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Backups whose files are objects, in either layout. */
public interface ObjectBackups extends BackupStore {

  ObjectStore bucket();

  /** The objects of a backup's complete blocks, by their names in a block's directory. */
  Map<Ulid, Map<String, Item>> objects(String name, BackupDescription backup) throws IOException;

  /** The key of a backup's description. */
  String keyOf(String name);

  String keyOf(String name, String cluster, ExemplarFile exemplars);

  @Override
  default BackupDescription description(String name) throws IOException {
    Item item =
        bucket().find(keyOf(name)).orElseThrow(() -> new NoSuchFileException(placeOf(name)));
    try (InputStream in = bucket().open(item)) {
      return BackupDescription.parse(in.readNBytes(BackupDescription.BYTES_MAX));
    }
  }

  default boolean canRead(Collection<Item> files) throws IOException {
    for (Item file : files) {
      if (!bucket().isReadable(file)) {
        return false;
      }
    }
    return true;
  }

  @Override
  default List<Ulid> missing(String name, BackupDescription backup) throws IOException {
    Set<Ulid> complete = objects(name, backup).keySet();
    return backup.blocks().stream()
        .map(BackupBlock::ulid)
        .filter(block -> !complete.contains(block))
        .toList();
  }

  @Override
  default BackupSource source(String name, BackupDescription backup) throws IOException {
    Map<Ulid, Map<String, Item>> blocks = objects(name, backup);
    return new BackupSource() {
      @Override
      public Map<String, Long> files(Ulid block) {
        Map<String, Long> sizes = new TreeMap<>();
        blocks
            .getOrDefault(block, Map.of())
            .forEach((file, item) -> sizes.put(file, item.sizeBytes()));
        return sizes;
      }

      @Override
      public InputStream open(Ulid block, String file) throws IOException {
        Item item = blocks.getOrDefault(block, Map.of()).get(file);
        if (item == null) {
          throw new NoSuchFileException(placeOf(name) + "/" + block + "/" + file);
        }
        return bucket().open(item);
      }

      @Override
      public InputStream openExemplars() throws IOException {
        ExemplarFile file = backup.exemplars();
        Optional<Item> item =
            file == null ? Optional.empty() : bucket().find(keyOf(name, backup.clusterId(), file));
        if (item.isEmpty() || !bucket().isReadable(item.get())) {
          throw new NoSuchFileException(placeOf(name) + "/" + ExemplarFile.NAME);
        }
        return bucket().open(item.get());
      }
    };
  }

  @Override
  default void close() {
    bucket().close();
  }
}

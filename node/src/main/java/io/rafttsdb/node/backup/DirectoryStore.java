package io.rafttsdb.node.backup;

import io.rafttsdb.raft.log.PrivateDirectory;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.backup.BackupWriter;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.backup.LocalSource;
import io.rafttsdb.storage.model.Ulid;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;

/** Backups as directories that Prometheus can open, which share blocks by hard links. */
public record DirectoryStore(Path directory) implements BackupStore {

  private BackupDirectory shared() {
    return ShardFiles.backups(directory);
  }

  @Override
  public List<String> names() throws IOException {
    if (!Files.isDirectory(directory)) {
      throw new IOException(
          "expected "
              + directory
              + " to be a directory. Create it, or check that its volume is mounted");
    }
    return shared().copies().stream().map(path -> String.valueOf(path.getFileName())).toList();
  }

  @Override
  public BackupDescription description(String name) throws IOException {
    return BackupDescription.read(directory.resolve(name));
  }

  @Override
  public List<Ulid> missing(String name, BackupDescription backup) {
    return backup.blocks().stream()
        .filter(block -> !block.isIn(directory.resolve(name)))
        .map(BackupBlock::ulid)
        .toList();
  }

  @Override
  public BackupSource source(String name, BackupDescription backup) {
    return new LocalSource(directory.resolve(name));
  }

  @Override
  public Map<String, String> heartbeats(String cluster) throws IOException {
    Map<String, String> beats = new HashMap<>();
    for (Path turn : shared().turns(cluster)) {
      try {
        beats.put(String.valueOf(turn.getFileName()), Files.getLastModifiedTime(turn).toString());
      } catch (NoSuchFileException e) {
        // It was released in the meantime.
      }
    }
    return beats;
  }

  @Override
  public Optional<Copying> claim(String cluster, Set<String> silent, LongConsumer beforeRead)
      throws IOException {
    Set<Path> abandoned = silent.stream().map(directory::resolve).collect(Collectors.toSet());
    Optional<BackupWriter> claimed = shared().claim(cluster, abandoned, beforeRead);
    if (claimed.isPresent()) {
      // The turn becomes the backup. The directory itself is the operator's, and may hold more.
      shared().turns(cluster).forEach(PrivateDirectory::closeToOthers);
      shared().copies().forEach(PrivateDirectory::closeToOthers); // release 0.4.0 left them open
    }
    return claimed.map(turn -> new Linking(this, turn, new HashSet<>()));
  }

  @Override
  public void delete(String cluster, List<String> names) throws IOException {
    for (String name : names) {
      delete(name);
    }
  }

  @Override
  public void delete(String name) throws IOException {
    shared().deleteCopy(directory.resolve(name));
  }

  @Override
  public void close() {}

  @Override
  public String toString() {
    return directory.toString();
  }

  /** {@code shared} collects the blocks that are links to those of an earlier backup. */
  private record Linking(DirectoryStore store, BackupWriter turn, Set<Ulid> shared)
      implements Copying {
    @Override
    public void beat(Instant now) throws IOException {
      turn.beat(now);
    }

    @Override
    public void add(String name, BackupBlock block, BackupSource source, Optional<Earlier> earlier)
        throws IOException {
      turn.add(block, source, earlier.map(this::pathOf));
      noteIfShared(earlier);
    }

    @Override
    public void add(String name, ExemplarFile exemplars, BackupSource source) throws IOException {
      turn.add(exemplars, source);
    }

    @Override
    public Optional<BackupBlock> addConverted(
        String name,
        BackupBlock block,
        BackupSource source,
        Optional<Earlier> earlier,
        Conversions conversions)
        throws IOException {
      try (Closeable _ = conversions.begin()) {
        Optional<BackupBlock> added =
            turn.addConverted(
                block,
                source,
                earlier.map(each -> new BackupWriter.EarlierCopy(pathOf(each), each.block())));
        if (added.isPresent()) {
          noteIfShared(earlier);
        }
        return added;
      }
    }

    private Path pathOf(Earlier earlier) {
      return store.directory.resolve(earlier.backup());
    }

    private void noteIfShared(Optional<Earlier> earlier) throws IOException {
      if (earlier.isPresent()
          && turn.isSharedWith(pathOf(earlier.get()), earlier.get().block().ulid())) {
        shared.add(earlier.get().block().ulid());
      }
    }

    /**
     * A block that had to be written anew may be damaged in all backups that link to it. The newest
     * comes last, so that the run after an interrupted one finds the damage again.
     */
    private void repairEarlier(BackupDescription backup) throws IOException {
      Map<Ulid, BackupBlock> written = new HashMap<>();
      backup.blocks().forEach(block -> written.put(block.ulid(), block));
      written.keySet().removeAll(shared);
      for (String name : store.names().reversed()) {
        List<BackupBlock> listed =
            store
                .readable(name)
                .filter(earlier -> earlier.clusterId().equals(backup.clusterId()))
                .map(BackupDescription::blocks)
                .orElse(List.of());
        for (BackupBlock block : listed) {
          BackupBlock sound = written.get(block.ulid());
          if (sound != null && sound.facts().checksum().equals(block.facts().checksum())) {
            turn.repair(store.directory.resolve(name), block.ulid());
          }
        }
      }
    }

    @Override
    public void publish(BackupDescription backup, byte[] description) throws IOException {
      repairEarlier(backup);
      var _ = turn.publish(backup.name(), description, backup.blocks());
    }

    @Override
    public void breakOff() throws IOException {
      turn.breakOff();
    }

    @Override
    public long copiedBytes() {
      return turn.copiedBytes();
    }
  }
}

package io.rafttsdb.node.backup;

import io.rafttsdb.storage.BackupBlock;
import io.rafttsdb.storage.BackupDirectory;
import io.rafttsdb.storage.BackupTurn;
import io.rafttsdb.storage.BackupTurn.BackupSource;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.model.Ulid;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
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
    return new BackupTurn.LocalSource(directory.resolve(name));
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
    return shared().claim(cluster, abandoned, beforeRead).map(turn -> new Linking(directory, turn));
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

  private record Linking(Path directory, BackupTurn turn) implements Copying {
    @Override
    public void beat(Instant now) throws IOException {
      turn.beat(now);
    }

    @Override
    public void add(String name, BackupBlock block, BackupSource source, Optional<Earlier> earlier)
        throws IOException {
      turn.add(block, source, earlier.map(each -> directory.resolve(each.backup())));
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
        return turn.addConverted(
            block,
            source,
            earlier.map(each ->
                new BackupTurn.EarlierCopy(directory.resolve(each.backup()), each.block())));
      }
    }

    @Override
    public void publish(BackupDescription backup, byte[] description) throws IOException {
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

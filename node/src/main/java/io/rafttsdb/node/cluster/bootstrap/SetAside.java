package io.rafttsdb.node.cluster.bootstrap;

import io.rafttsdb.node.cluster.identity.StartsFile;
import io.rafttsdb.raft.log.DurableFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** The files that a node has given up, until they are deleted (docs/format/healing.md). */
public record SetAside(Path dataDirectory) {

  public static final String NAME = "damaged";

  public Path path() {
    return dataDirectory.resolve(NAME);
  }

  private Path deleted() {
    return dataDirectory.resolve(NAME + ".deleted");
  }

  public boolean exists() {
    return Files.exists(path()) || Files.exists(deleted());
  }

  /** Deletes what was set aside earlier, and keeps the identity for {@code recover}. */
  public void begin() throws IOException {
    delete();
    DurableFiles.forceParent(Files.createDirectory(path()));
    Path identity = dataDirectory.resolve(DataDirectory.IDENTITY);
    if (Files.exists(identity)) {
      DurableFiles.forceParent(Files.createLink(path().resolve(DataDirectory.IDENTITY), identity));
    }
  }

  public void moveShard(int shard) throws IOException {
    move(DataDirectory.shard(dataDirectory, shard));
  }

  /** Backups, and files that are not the node's, stay. */
  void moveAll() throws IOException {
    try (DirectoryStream<Path> shards =
        Files.newDirectoryStream(dataDirectory, DataDirectory.SHARD_PREFIX + "*")) {
      for (Path shard : shards) {
        if (String.valueOf(shard.getFileName()).matches("shard-\\d+(\\.tmp|\\.deleted)?")) {
          move(shard);
        }
      }
    }
    move(dataDirectory.resolve(DataDirectory.REPLICAS_FILE));
    move(dataDirectory.resolve(StartsFile.FILE));
  }

  private void move(Path file) throws IOException {
    if (Files.exists(file)) {
      Path moved = Files.createDirectories(path()).resolve(dataDirectory.relativize(file));
      DurableFiles.forceParent(Files.move(file, moved, StandardCopyOption.ATOMIC_MOVE));
      DurableFiles.forceParent(file);
    }
  }

  public void delete() throws IOException {
    DurableFiles.delete(deleted());
    if (Files.exists(path())) {
      DurableFiles.forceParent(Files.move(path(), deleted(), StandardCopyOption.ATOMIC_MOVE));
      DurableFiles.delete(deleted());
    }
  }
}

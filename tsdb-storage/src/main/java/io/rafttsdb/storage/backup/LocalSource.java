package io.rafttsdb.storage.backup;

import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.TombstoneFile;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.part.BlockFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A backup on this machine. */
public record LocalSource(Path backup) implements BackupSource {
  @Override
  public void checkTombstones(Ulid block) throws IOException {
    long _ =
        TombstoneFile.check(backup.resolve(block.toString()).resolve(Block.TOMBSTONES), _ -> {});
  }

  @Override
  public Map<String, Long> files(Ulid block) throws IOException {
    Path root = backup.resolve(block.toString());
    Map<String, Long> sizes = new TreeMap<>();
    for (Path directory : List.of(root, root.resolve(Block.CHUNKS))) { // either may be a link
      for (Path file : BlockFiles.list(directory)) {
        if (Files.isRegularFile(file)) {
          sizes.put(root.relativize(file).toString(), Files.size(file));
        }
      }
    }
    return sizes;
  }

  @Override
  public InputStream open(Ulid block, String file) throws IOException {
    return Files.newInputStream(backup.resolve(block.toString()).resolve(file));
  }

  @Override
  public InputStream openExemplars() throws IOException {
    return Files.newInputStream(backup.resolve(ExemplarFile.NAME));
  }
}

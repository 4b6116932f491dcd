package io.rafttsdb.storage.backup;

import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.TombstoneFile;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.Map;

/** The files of a backup that is being copied, wherever it is. */
public interface BackupSource {

  /** The size of each file of a block, including tombstones, by name in the block's directory. */
  Map<String, Long> files(Ulid block) throws IOException;

  InputStream open(Ulid block, String file) throws IOException;

  /** Opens the {@link ExemplarFile}, which a source of only blocks lacks. */
  default InputStream openExemplars() throws IOException {
    throw new NoSuchFileException(ExemplarFile.NAME);
  }

  /** Throws if the block's tombstones are damaged. */
  default void checkTombstones(Ulid block) throws IOException {
    try (InputStream in = open(block, Block.TOMBSTONES)) {
      TombstoneFile.check(in);
    }
  }
}

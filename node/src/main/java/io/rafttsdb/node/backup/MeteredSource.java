package io.rafttsdb.node.backup;

import io.rafttsdb.node.text.CountedInput;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.function.LongConsumer;

/** Reports the size of each read, to show progress or to limit the rate. */
public record MeteredSource(BackupSource source, LongConsumer onRead) implements BackupSource {

  @Override
  public Map<String, Long> files(Ulid block) throws IOException {
    return source.files(block);
  }

  @Override
  public InputStream open(Ulid block, String file) throws IOException {
    return new CountedInput(source.open(block, file), onRead);
  }

  @Override
  public InputStream openExemplars() throws IOException {
    return new CountedInput(source.openExemplars(), onRead);
  }
}

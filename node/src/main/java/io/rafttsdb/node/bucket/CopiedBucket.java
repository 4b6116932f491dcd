package io.rafttsdb.node.bucket;

import io.rafttsdb.node.bucket.Bucket.Item;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A bucket that was copied to a disk, with a file for each key. It takes no new backups. */
public record CopiedBucket(Path root) implements ObjectStore {

  @Override
  public void forEach(String prefix, Consumer<Item> action) throws IOException {
    Path folder = root.resolve(prefix.substring(0, prefix.lastIndexOf('/') + 1));
    if (!Files.isDirectory(folder)) {
      return;
    }
    List<String> keys;
    try (Stream<Path> all = Files.walk(folder, FileVisitOption.FOLLOW_LINKS)) {
      keys =
          all.filter(Files::isRegularFile)
              .map(file -> root.relativize(file).toString())
              .filter(key -> key.startsWith(prefix))
              .sorted()
              .toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    for (String key : keys) {
      // The times of the files are those of the copying, which say nothing.
      action.accept(new Item(key, Files.size(root.resolve(key)), "", Instant.EPOCH, ""));
    }
  }

  @Override
  public InputStream open(Item item) throws IOException {
    return Files.newInputStream(root.resolve(item.key()));
  }

  /** Only for marks, which are empty and lie beside other files. */
  @Override
  public void put(String key, byte[] content) throws IOException {
    Files.write(root.resolve(key), content);
  }

  @Override
  public void put(String key, InputStream content, long sizeBytes) throws IOException {
    throw new IOException(root + " is the copy of a bucket, to which no block can be added");
  }

  @Override
  public void delete(String key) throws IOException {
    Files.deleteIfExists(root.resolve(key));
  }

  @Override
  public String urlOf(String key) {
    return root.resolve(key).toString();
  }

  @Override
  public void close() {}

  @Override
  public String toString() {
    return root.toString();
  }
}

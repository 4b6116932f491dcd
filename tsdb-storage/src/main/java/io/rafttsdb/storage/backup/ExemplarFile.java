package io.rafttsdb.storage.backup;

import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.Disk.DiskFile;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.util.Optional;

/**
 * The file with a backup's exemplars. They are not in its description, because a node reads those
 * of all backups into memory whenever it makes one.
 */
public record ExemplarFile(long sizeBytes, Digest checksum) {

  public static final String NAME = "exemplars";

  private static final int PIECE_BYTES = 1 << 18;

  @FunctionalInterface
  public interface Sink {
    void take(InputStream content) throws IOException;
  }

  public static ExemplarFile of(Path file) throws IOException {
    return new ExemplarFile(Files.size(file), digest(Files.newInputStream(file), _ -> {}));
  }

  private static Digest digest(InputStream content, Sink sink) throws IOException {
    try (DigestInputStream in = new DigestInputStream(content, Sha256.newDigest())) {
      sink.take(in);
      long _ = in.transferTo(OutputStream.nullOutputStream());
      return Digest.of(in.getMessageDigest().digest());
    }
  }

  /** Passes the content on and closes it, and then throws if it was not that of this file. */
  public void stream(InputStream content, Sink sink) throws IOException {
    Digest found = digest(content, sink);
    if (!found.equals(checksum)) {
      throw new CorruptFile(Path.of(NAME), 0, "the checksum " + checksum, found.toString());
    }
  }

  /** Says what is wrong with it in a backup on this machine, which may be that it is unreadable. */
  public Optional<String> damageIn(Path backup) {
    try {
      return damageIn(new LocalSource(backup));
    } catch (IOException e) {
      return Optional.of(FailureText.of(e));
    }
  }

  /** Says what is wrong with it in a source. Throws if that can't be read. */
  public Optional<String> damageIn(BackupSource source) throws IOException {
    try {
      stream(source.openExemplars(), _ -> {});
      return Optional.empty();
    } catch (CorruptFile | NoSuchFileException e) {
      return Optional.of(FailureText.of(e));
    }
  }

  /** Copies it into a directory, forces it, and verifies the copy. */
  void copy(BackupSource source, Disk disk, Path directory) throws IOException {
    byte[] piece = new byte[PIECE_BYTES];
    try (InputStream in = source.openExemplars();
        DiskFile out = disk.create(directory.resolve(NAME))) {
      for (int read = in.read(piece); read >= 0; read = in.read(piece)) {
        out.write(piece, 0, read);
      }
      out.force();
    }
    stream(new LocalSource(directory).openExemplars(), _ -> {});
  }
}

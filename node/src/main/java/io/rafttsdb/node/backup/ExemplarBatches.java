package io.rafttsdb.node.backup;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.UnknownFormat;
import io.rafttsdb.raft.RatisProperties;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.model.SeriesExemplar;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The content of an {@link ExemplarFile}: batches, each of which is the log entry that restores it.
 * They stand alone, so the files of several nodes can be joined, and only one batch is in memory at
 * a time.
 */
public final class ExemplarBatches {

  /**
   * Small enough for the body limits of proxies. The labels of a batch's first series come on top,
   * and even the largest then fit into a log entry.
   */
  private static final int BATCH_BYTES = 256 << 10;

  /** The most that an exemplar takes in a batch besides labels. */
  private static final int EXEMPLAR_BYTES = 24;

  private static final int COUNT_MAX = 1 + BATCH_BYTES / EXEMPLAR_BYTES;

  @FunctionalInterface
  public interface Sink<E extends Exception> {
    void take(byte[] batch) throws E, IOException, InterruptedException;
  }

  private ExemplarBatches() {}

  /** Adds a shard's exemplars, which are sorted by series, to the file of an unfinished backup. */
  static void append(Path backup, List<SeriesExemplar> exemplars) throws IOException {
    for (int start = 0, end; start < exemplars.size(); start = end) {
      end = endOfBatch(exemplars, start);
      byte[] batch = encode(exemplars.subList(start, end));
      try (DataOutputStream out = new DataOutputStream(appendingTo(backup))) {
        out.writeInt(batch.length);
        out.write(batch);
      }
    }
  }

  private static int endOfBatch(List<SeriesExemplar> exemplars, int start) {
    long bytes = 0;
    for (int i = start + 1; i < exemplars.size(); i++) {
      SeriesExemplar next = exemplars.get(i);
      bytes += EXEMPLAR_BYTES + next.exemplar().labels().canonical().length;
      if (!next.series().equals(exemplars.get(i - 1).series())) {
        bytes += next.series().canonical().length;
      }
      if (bytes > BATCH_BYTES) {
        return i;
      }
    }
    return exemplars.size();
  }

  static OutputStream appendingTo(Path backup) throws IOException {
    return Files.newOutputStream(backup.resolve(ExemplarFile.NAME), CREATE, APPEND);
  }

  /** Forces the file of an unfinished backup, and describes it; null if nothing was appended. */
  static @Nullable ExemplarFile finish(Path backup) throws IOException {
    Path file = backup.resolve(ExemplarFile.NAME);
    if (!Files.exists(file)) {
      return null;
    }
    try (FileChannel channel = FileChannel.open(file, WRITE)) {
      channel.force(true);
    }
    return ExemplarFile.of(file);
  }

  /** Passes on the batches of a file whose checksum has been verified. */
  public static <E extends Exception> void forEach(InputStream file, Sink<E> sink)
      throws E, IOException, InterruptedException {
    DataInputStream in = new DataInputStream(file);
    for (int first = in.read(); first >= 0; first = in.read()) {
      int length = first << 24 | in.readUnsignedByte() << 16 | in.readUnsignedShort();
      if (length < 1 || length > RatisProperties.ENTRY_BYTES_MAX) {
        throw new IOException("invalid batch of exemplars with " + length + " bytes");
      }
      sink.take(in.readNBytes(length));
    }
  }

  static byte[] encode(List<SeriesExemplar> exemplars) {
    return CommandCodec.encode(new LogCommand.RestoreExemplars(exemplars));
  }

  /** Throws IllegalArgumentException for anything but a batch. */
  static List<SeriesExemplar> decode(byte[] batch) {
    String problem = "expected a batch of at most " + COUNT_MAX + " exemplars from a backup";
    try {
      if (batch.length <= RatisProperties.ENTRY_BYTES_MAX
          && CommandCodec.decodeProposal(batch, COUNT_MAX)
              instanceof LogCommand.RestoreExemplars(List<SeriesExemplar> exemplars)) {
        return exemplars;
      }
    } catch (UnknownFormat e) {
      throw new IllegalArgumentException(problem, e);
    }
    throw new IllegalArgumentException(problem);
  }
}

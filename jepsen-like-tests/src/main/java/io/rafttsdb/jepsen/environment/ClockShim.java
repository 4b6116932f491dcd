package io.rafttsdb.jepsen.environment;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** An {@code LD_PRELOAD} library that shifts the wall clock of a process. */
record ClockShim(Path library) {

  /** The environment variable that names the file holding a process's clock offset. */
  static final String OFFSET_FILE = "CLOCK_OFFSET_FILE";

  static ClockShim compile(Path directory) throws IOException {
    return new ClockShim(Shell.compile("clock.c", directory, "clock.so", "-shared", "-fPIC"));
  }

  /** Takes effect at once in a process that has the file open. */
  static void set(Path offsetFile, long offsetMs) {
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
    bytes.putLong(0, offsetMs);
    try {
      Files.write(offsetFile, bytes.array(), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

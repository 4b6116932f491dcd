package io.rafttsdb.node.cluster.identity;

import java.nio.file.NoSuchFileException;

/** The data directory is in use, damaged, or another node's (exit code 3). */
public final class StartRefused extends Exception {
  private static final long serialVersionUID = 1L;

  public StartRefused(String message) {
    super(message);
  }

  public StartRefused(String message, Throwable cause) {
    super(message, cause);
  }

  /** What is wrong, without the advice that follows it. */
  public String damage() {
    return getCause() instanceof NoSuchFileException missing
        ? missing.getFile() + " is missing"
        : String.valueOf(getMessage()).split("; ", 2)[0];
  }

  /** Whether a file is corrupt or missing, as opposed to one that this program does not know. */
  public boolean isDamage() {
    return getCause() instanceof CheckedText.Corrupt || getCause() instanceof NoSuchFileException;
  }
}

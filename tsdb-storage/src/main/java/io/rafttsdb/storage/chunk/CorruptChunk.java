package io.rafttsdb.storage.chunk;

/** A chunk's bytes can't be decoded; the message names the sample and position. */
public final class CorruptChunk extends RuntimeException {

  private static final long serialVersionUID = 1L;

  public CorruptChunk(String message) {
    super(message);
  }
}

package io.rafttsdb.storage.file;

import java.io.IOException;

/** A resource was read after it was closed. */
public final class UsedAfterClose extends IOException {

  private static final long serialVersionUID = 1L;

  public UsedAfterClose(String what) {
    super(what + " was used after it was closed");
  }
}

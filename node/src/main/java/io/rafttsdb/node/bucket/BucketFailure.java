package io.rafttsdb.node.bucket;

import java.nio.file.FileSystemException;

/** A request to a bucket has failed for good, which says nothing about the objects in it. */
public final class BucketFailure extends FileSystemException {
  private static final long serialVersionUID = 1L;

  public BucketFailure(String url, String reason) {
    super(url, null, reason);
  }
}

package io.rafttsdb.storage.model;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** The hash of blocks, states, names and secrets. */
public final class Sha256 {

  private Sha256() {}

  public static MessageDigest newDigest() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JVM does not provide SHA-256", e);
    }
  }
}

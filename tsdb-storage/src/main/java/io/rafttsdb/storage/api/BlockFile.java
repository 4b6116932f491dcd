package io.rafttsdb.storage.api;

/** An immutable file of a block directory: meta.json, index or chunks/NNNNNN. */
public record BlockFile(String name, long sizeBytes) {
  public BlockFile {
    if (!name.matches("meta\\.json|index|chunks/\\d{6}")) {
      throw new IllegalArgumentException(
          "invalid block file name \"" + name + "\", expected meta.json, index or chunks/NNNNNN");
    }
    if (sizeBytes < 0) {
      throw new IllegalArgumentException(
          "invalid size of block file " + name + ": " + sizeBytes + " bytes");
    }
  }

  /**
   * Whether it counts toward the block's size. meta.json doesn't, as it may differ between nodes.
   */
  public boolean isCounted() {
    return !name.equals("meta.json");
  }

  @Override
  public String toString() {
    return name + " (" + sizeBytes + " bytes)";
  }
}

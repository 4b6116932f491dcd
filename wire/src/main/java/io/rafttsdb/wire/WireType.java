package io.rafttsdb.wire;

/**
 * Protobuf's wire types. A field's tag is {@code number << TYPE_BITS | type}. Tags are written as
 * such expressions because a {@code case} label must be a constant.
 */
public final class WireType {

  public static final int TYPE_BITS = 3;

  public static final int VARINT = 0;
  public static final int FIXED64 = 1;
  public static final int LENGTH_DELIMITED = 2;
  public static final int FIXED32 = 5;

  private WireType() {}

  /** The wire type of a tag. */
  public static int of(int tag) {
    return tag & ((1 << TYPE_BITS) - 1);
  }
}

package io.rafttsdb.wire;

import static io.rafttsdb.wire.WireType.LENGTH_DELIMITED;
import static io.rafttsdb.wire.WireType.TYPE_BITS;
import static io.rafttsdb.wire.WireType.VARINT;

/**
 * The tags of remote read: of {@code prometheus.ReadRequest} and what is in it, and of its answers,
 * {@code prometheus.ReadResponse} with samples and {@code prometheus.ChunkedReadResponse} with
 * chunks.
 */
public final class ReadMessage {

  public static final int REQUEST_QUERY = 1 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int REQUEST_RESPONSE_TYPE = 2 << TYPE_BITS | VARINT;

  public static final int QUERY_START = 1 << TYPE_BITS | VARINT;
  public static final int QUERY_END = 2 << TYPE_BITS | VARINT;
  public static final int QUERY_MATCHER = 3 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int QUERY_HINTS = 4 << TYPE_BITS | LENGTH_DELIMITED;

  public static final int MATCHER_TYPE = 1 << TYPE_BITS | VARINT;
  public static final int MATCHER_NAME = 2 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int MATCHER_VALUE = 3 << TYPE_BITS | LENGTH_DELIMITED;

  public static final int RESPONSE_RESULT = 1 << TYPE_BITS | LENGTH_DELIMITED;

  /** A {@link SeriesMessage}. */
  public static final int RESULT_SERIES = 1 << TYPE_BITS | LENGTH_DELIMITED;

  /** With labels as in a {@link SeriesMessage}. */
  public static final int CHUNKED_SERIES = 1 << TYPE_BITS | LENGTH_DELIMITED;

  public static final int CHUNKED_QUERY_INDEX = 2 << TYPE_BITS | VARINT;

  public static final int SERIES_CHUNK = 2 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int CHUNK_MIN_TIME = 1 << TYPE_BITS | VARINT;
  public static final int CHUNK_MAX_TIME = 2 << TYPE_BITS | VARINT;
  public static final int CHUNK_ENCODING = 3 << TYPE_BITS | VARINT;
  public static final int CHUNK_DATA = 4 << TYPE_BITS | LENGTH_DELIMITED;

  private ReadMessage() {}
}

package io.rafttsdb.node.ingest;

import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.Snappy;
import org.jspecify.annotations.Nullable;

/**
 * A remote write request 1.0.
 *
 * @param bytes must not be modified
 */
@SuppressWarnings("ArrayRecordComponent") // handed through, never compared
record RequestBody(byte[] bytes, boolean isCompressed) {

  static RequestBody snappy(byte[] block) {
    return new RequestBody(block, true);
  }

  static RequestBody plain(byte[] message) {
    return new RequestBody(message, false);
  }

  static int decodedLength(byte[] block) throws BadRequest {
    try {
      int length = Snappy.length(block);
      if (length > MessageSink.MESSAGE_BYTES_MAX) {
        throw BadRequest.tooLarge(length, MessageSink.MESSAGE_BYTES_MAX);
      }
      return length;
    } catch (MalformedMessage e) {
      throw noBlock(block, e);
    }
  }

  /** Returns the number of bytes written. */
  static int decompress(byte[] block, byte[] to) throws BadRequest {
    try {
      return Snappy.decompress(block, to);
    } catch (MalformedMessage e) {
      throw noBlock(block, e);
    }
  }

  private static BadRequest noBlock(byte[] block, MalformedMessage cause) {
    return BadRequest.malformed(
        "expected a snappy block, got "
            + block.length
            + " bytes that are none: "
            + cause.getMessage());
  }

  /**
   * A consecutive piece of a request; the whole request if it fits in a log entry.
   *
   * @param bytes a low estimate of its size in the log
   * @param next where the rest begins; null if there is none
   */
  record Part(SampleBatch batch, int bytes, @Nullable Place next) {}

  /**
   * Where decoding of a {@link Part} starts.
   *
   * @param field offset of the request's field in the message
   * @param item offset of the item of that series in the message; 0 for the first one
   * @param bytesMax limit on the part's estimated size in the log, unless it has only one item
   * @param exemplars number of exemplars in earlier parts
   * @param metadata number of metric families in earlier parts
   */
  record Place(int field, int item, int bytesMax, int exemplars, int metadata) {

    /** The start of a request. One that fits in a log entry, 4 MiB, is a single part. */
    static final Place START = new Place(0, 0, 4 << 20, 0, 0);

    Place withBytesMax(int bytes) {
      return new Place(field, item, bytes, exemplars, metadata);
    }
  }
}

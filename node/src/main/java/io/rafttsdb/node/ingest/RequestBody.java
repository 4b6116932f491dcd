package io.rafttsdb.node.ingest;

import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.raft.admission.Urgency;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.ProtoWriter.MessageTooLong;
import io.rafttsdb.wire.Snappy;
import org.jspecify.annotations.Nullable;

/**
 * A remote write request.
 *
 * @param bytes must not be modified
 * @param wantsPositions whether the sender has asked for {@link RefusedPositions}
 */
@SuppressWarnings("ArrayRecordComponent") // handed through, never compared
record RequestBody(
    byte[] bytes, boolean isCompressed, boolean wantsPositions, Urgency urgency, Owner owner) {

  /**
   * What the leader must know of the sender.
   *
   * @param restriction as {@link TenantCheck#FORWARDED_HEADER} has it; null for a sender without a
   *     label
   * @param predatesTenants see {@link HttpRequest#predatesTenants}
   * @param lacksLabel whether the leader has yet to give the series the label of that tenant
   */
  record Owner(@Nullable String restriction, boolean predatesTenants, boolean lacksLabel) {
    static final Owner OPERATOR = new Owner(null, false, false);

    static Owner of(HttpRequest request) {
      String restriction =
          request.userLabel() == null
              ? null
              : TenantSettings.isName(request.tenant()) ? request.tenant() : TenantCheck.ANY;
      return new Owner(restriction, request.predatesTenants(), false);
    }

    /** Whether these settings would have given the write another label, or refused it. */
    boolean isOutdatedBy(@Nullable Settings settings) {
      return predatesTenants && TenantSettings.in(settings).isOn();
    }
  }

  /** Ten thousand samples or more. Longer requests come from imports, which must not wait. */
  private static final int WAITING_BYTES_MAX = 4 << 20;

  static RequestBody snappy(byte[] block) {
    return new RequestBody(block, true, false, Urgency.AT_ONCE, Owner.OPERATOR);
  }

  static RequestBody plain(byte[] message) {
    return new RequestBody(message, false, false, Urgency.AT_ONCE, Owner.OPERATOR);
  }

  RequestBody wantingPositions() {
    return new RequestBody(bytes, isCompressed, true, urgency, owner);
  }

  RequestBody ownedBy(Owner other) {
    return new RequestBody(bytes, isCompressed, wantsPositions, urgency, other);
  }

  RequestBody lackingLabel(boolean lacks) {
    return ownedBy(new Owner(owner.restriction, owner.predatesTenants, lacks));
  }

  /** If so, a refusal must not name the series of others. */
  boolean isRestricted() {
    return owner.restriction != null;
  }

  RequestBody with(Urgency other) {
    return new RequestBody(bytes, isCompressed, wantsPositions, other, owner);
  }

  /** Lets a request wait for a group commit, unless that would slow its sender down. */
  RequestBody sentBy(HttpRequest.Client sender) {
    return sender.sendsBackToBack() || decodedLength() > WAITING_BYTES_MAX
        ? this
        : with(Urgency.MAY_WAIT);
  }

  /** A message that was made from this request. */
  RequestBody derived(byte[] message) {
    return new RequestBody(message, false, wantsPositions, urgency, owner);
  }

  /** The length of the message; 0 if that is invalid, which reading it will report. */
  int decodedLength() {
    return isTooLong() ? 0 : declaredLength();
  }

  /** Whether it can't be read as one message. */
  boolean isTooLong() {
    return declaredLength() > MessageSink.MESSAGE_BYTES_MAX;
  }

  /** The length of the message, however large; 0 if the block does not tell. */
  int declaredLength() {
    try {
      return isCompressed ? Snappy.length(bytes) : bytes.length;
    } catch (MalformedMessage e) {
      return 0;
    }
  }

  /** The caller must have checked and charged the {@link #declaredLength}. */
  byte[] decompressed() throws BadRequest {
    try {
      return isCompressed ? Snappy.decompress(bytes) : bytes;
    } catch (MalformedMessage e) {
      throw notSnappy(bytes, e);
    }
  }

  private static BadRequest notSnappy(byte[] block, MalformedMessage problem) {
    return BadRequest.malformed(
        "expected a snappy block, got "
            + block.length
            + " bytes that are not valid snappy: "
            + problem.getMessage());
  }

  /** Memory that compressing it takes: the compressor's buffer, and the result. */
  long compressingBytes() {
    return isCompressed ? 0 : 2L * bytes.length;
  }

  /** Makes something of the first {@code length} bytes, which are valid only during the call. */
  @FunctionalInterface
  interface Reading<T> {
    T read(byte[] message, int length) throws MalformedMessage, BadRequest;
  }

  /** The memory into which one body after another is decompressed. For one thread at a time. */
  static final class Buffer {

    private static final int BYTES_FIRST = 64 << 10;

    /** The owner of a buffer is not kept after a longer message. */
    private static final int KEPT_BYTES_MAX = 4 << 20;

    private byte[] message = new byte[BYTES_FIRST];
    private boolean isSpent;

    /**
     * Whether a large message was read. Its readers still refer to it, so whoever has them is to be
     * replaced.
     */
    boolean isSpent() {
      return isSpent || message.length > KEPT_BYTES_MAX;
    }

    /** Charges a buffer that is too large to be kept. */
    <T> T read(RequestBody body, RequestBudget budget, Reading<T> reading) throws BadRequest {
      int needed = body.isCompressed ? body.decodedLength() : 0;
      int charged = needed > KEPT_BYTES_MAX ? needed : 0;
      budget.charge(charged);
      try {
        int length = body.isCompressed ? decompress(body.bytes) : body.bytes.length;
        isSpent |= length > KEPT_BYTES_MAX;
        return reading.read(body.isCompressed ? message : body.bytes, length);
      } catch (MalformedMessage e) {
        throw BadRequest.of(e);
      } catch (MessageTooLong e) {
        throw BadRequest.of(e);
      } finally {
        budget.release(charged);
      }
    }

    private int decompress(byte[] block) throws BadRequest {
      try {
        int length = Snappy.length(block);
        if (length > MessageSink.MESSAGE_BYTES_MAX) {
          throw BadRequest.tooLarge(length, MessageSink.MESSAGE_BYTES_MAX);
        }
        if (message.length < length) {
          message = new byte[Math.max(length, Math.min(2 * message.length, KEPT_BYTES_MAX))];
        }
        return Snappy.decompress(block, message);
      } catch (MalformedMessage e) {
        throw notSnappy(block, e);
      }
    }
  }

  /**
   * A consecutive piece of a request; the whole request if it fits in a log entry.
   *
   * @param bytes a low estimate of its size in the log
   * @param lateBytes what its late samples, and the new series for them, add to the Head
   * @param next where the rest begins; null if there is none
   * @param origins of the batch's samples; null unless the sender wants positions
   */
  record Slice(
      SampleBatch batch,
      int bytes,
      long lateBytes,
      @Nullable Place next,
      @Nullable SampleOrigins origins) {}

  /**
   * Where decoding of a {@link Slice} starts.
   *
   * @param field offset of the request's field in the message
   * @param item offset of the item of that series in the message; 0 for the first one
   * @param bytesMax limit on the slice's estimated size in the log, unless it has only one item
   * @param samples number of samples in earlier slices, refused ones included
   * @param exemplars number of exemplars in earlier slices
   * @param metadata number of metric families in earlier slices
   */
  record Place(int field, int item, int bytesMax, int samples, int exemplars, int metadata) {

    /** The start of a request. One that fits in a log entry, 4 MiB, is a single slice. */
    static final Place START = new Place(0, 0, 4 << 20, 0, 0, 0);

    Place withBytesMax(int bytes) {
      return new Place(field, item, bytes, samples, exemplars, metadata);
    }
  }
}

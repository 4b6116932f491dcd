package io.rafttsdb.node.ingest;

import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.WireType;
import io.rafttsdb.wire.WriteMessage;
import java.util.Arrays;

/** Receives the remote write 1.0 messages that a request in another protocol is transcoded into. */
@FunctionalInterface
public interface MessageSink {

  /** Largest message, in bytes: the same limit as for a received request. */
  int MESSAGE_BYTES_MAX = 16 << 20;

  /** A message is flushed once it reaches this many bytes. */
  int MESSAGE_BYTES = 1 << 20;

  /**
   * The tag of the {@link io.rafttsdb.storage.model.ProcessMark} of a sample or histogram. Only
   * nodes know this field, so its number is far from those of remote write.
   */
  int PROCESS_MARK = 2000 << WireType.TYPE_BITS | WireType.VARINT;

  /**
   * The tag that marks a float sample as one that a node has derived from the sender's. The answer
   * does not report its refusal.
   */
  int DERIVED = 2002 << WireType.TYPE_BITS | WireType.VARINT;

  /** A builder that charges its buffers, and each message that it builds. */
  static WriteMessage newMessage(RequestBudget budget) {
    return new WriteMessage(MESSAGE_BYTES_MAX, BudgetScope.growthOf(budget));
  }

  /**
   * A builder as from {@link #newMessage}, perhaps with a buffer that is lent until {@link
   * #takeRest}.
   */
  default WriteMessage builder(RequestBudget budget) {
    return newMessage(budget);
  }

  /** The caller must not modify the message afterwards. The sink releases its charge. */
  void take(byte[] message) throws Stopped, InterruptedException;

  /** The encoded labels under which a series will be stored, given those in a message. */
  default byte[] storedLabels(byte[] message, int start, int end) throws MalformedMessage, BadItem {
    return Arrays.copyOfRange(message, start, end);
  }

  /** Whether a member may still run release 0.4.0, and so get a retry of these samples. */
  default boolean mayHaveEarlierRelease() {
    return false;
  }

  /** Whether a request with this many samples in all may have {@link #DERIVED} ones among them. */
  default boolean takesDerived(long samples) {
    return false;
  }

  default void takeFull(WriteMessage message) throws Stopped, InterruptedException {
    if (message.length() >= MESSAGE_BYTES) {
      take(message.build());
    }
  }

  default void takeRest(WriteMessage message) throws Stopped, InterruptedException {
    byte[] rest = buildRest(message);
    if (rest.length > 0) {
      take(rest);
    }
  }

  /** Builds the last message, and takes back what {@link #builder} has lent. */
  default byte[] buildRest(WriteMessage message) {
    return message.build();
  }

  /** Nothing more can be stored, so transcoding must stop. Has no stack trace. */
  final class Stopped extends Exception {
    private static final long serialVersionUID = 1L;

    public Stopped() {
      super("the write was stopped because an earlier batch failed", null, false, false);
    }
  }
}

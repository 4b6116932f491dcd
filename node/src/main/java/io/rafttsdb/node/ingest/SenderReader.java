package io.rafttsdb.node.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.ha.HaFilter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.HaSender;
import io.rafttsdb.storage.model.SampleBatch.Sender;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Separates the replica label from the series of one request, and identifies their sender. Most
 * requests come from one replica, so the last sender is tried first. For one thread.
 */
final class SenderReader {

  /**
   * Limit on the replicas of one request, or of each log entry if it takes several. A Prometheus
   * sends one, and a proxy one for each server behind it.
   */
  static final int REPLICAS_MAX = 1_000;

  private final byte[] replicaLabel;
  private final byte[] clusterLabel;
  private final HaFilter haFilter;

  private final Set<HaSender> seen = new HashSet<>();

  // The last replica label, as encoded in the message.
  private byte[] last = {};
  private @Nullable Sender lastSender;

  /** Without settings there is no replica label. */
  SenderReader(@Nullable Settings settings, HaFilter haFilter) {
    this.replicaLabel =
        settings == null ? new byte[0] : settings.ingest().replicaLabel().getBytes(UTF_8);
    this.clusterLabel =
        settings == null ? new byte[0] : settings.ingest().clusterLabel().getBytes(UTF_8);
    this.haFilter = haFilter;
  }

  /** {@link RawLabels#end}, with the replica label set aside. */
  int labelsEnd(ProtoReader fields, byte[] message, int start, int end) throws MalformedMessage {
    return RawLabels.end(fields, message, start, end, replicaLabel);
  }

  /** Whether a label in canonical encoding is the replica label. */
  boolean isReplicaLabel(byte[] label) {
    int length = replicaLabel.length;
    return label[0] == length && Arrays.equals(label, 1, 1 + length, replicaLabel, 0, length);
  }

  /** The sender of a series; null if it has no replica label. */
  @Nullable Sender sender(byte[] message, int start, int labelsEnd, int end)
      throws MalformedMessage, BadRequest {
    if (replicaLabel.length == 0 || labelsEnd == end || message[labelsEnd] != RawLabels.ASIDE) {
      return null;
    }
    int length = last.length;
    if (length > 0
        && length <= end - labelsEnd
        && Arrays.equals(message, labelsEnd, labelsEnd + length, last, 0, length)) {
      return lastSender;
    }
    ProtoReader field = new ProtoReader(message, labelsEnd, end);
    field.skip(field.tag());
    try {
      String name = RawLabels.valueAside(message, labelsEnd, end);
      String cluster = RawLabels.value(message, start, labelsEnd, clusterLabel);
      lastSender =
          name.isEmpty()
              ? null
              : new Sender(new HaSender(shortened(cluster), shortened(name)), false);
    } catch (BadItem | MalformedMessage e) {
      lastSender = null; // an unrelated field with the same tag
    }
    last = Arrays.copyOfRange(message, labelsEnd, field.position());
    if (lastSender != null && seen.add(lastSender.haSender())) {
      if (seen.size() > REPLICAS_MAX) {
        throw BadRequest.tooManySenders(new String(replicaLabel, UTF_8), REPLICAS_MAX);
      }
      haFilter.heard(lastSender.haSender());
    }
    return lastSender;
  }

  /**
   * Truncates overlong names, so only their prefix distinguishes them. A character that is cut in
   * half becomes "?", which is how logs and snapshots of release 0.1.0 name such a replica.
   */
  private static String shortened(String text) {
    int max = HaSender.TEXT_BYTES_MAX / 4; // UTF-8 has up to four bytes a character
    if (text.length() <= max) {
      return text;
    }
    char last = text.charAt(max - 1);
    return text.substring(0, max - 1) + (Character.isHighSurrogate(last) ? '?' : last);
  }
}

package io.rafttsdb.node.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.ha.HaActivity.Duplicates;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.RefusalReason;
import io.rafttsdb.node.http.WriteReceipt;
import io.rafttsdb.node.http.WriteWarning;
import io.rafttsdb.node.ingest.WriteReply.Written;
import io.rafttsdb.node.monitor.Instruments;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What was refused of a request whose other samples are stored. Counts all refusals and keeps a
 * message for the first few. For one thread.
 */
public final class Refusals {

  static final int MESSAGES_MAX = 10;

  /** In characters. Labels may be long, and a forwarding node limits the size of the response. */
  static final int LINE_MAX = 1 << 10;

  private static final String CUT = "...";

  public static final String END = "all other samples of the request are stored";

  private static final Pattern MORE = Pattern.compile("and (\\d{1,18}) more");

  /** Response header with the number of {@link #duplicates}, if there are any. */
  static final String DUPLICATES_HEADER = "X-Raft-Tsdb-Deduplicated";

  private static final String WARNING_HEADER = "X-Raft-Tsdb-Warning";

  private static final Pattern NOT_FOR_HEADERS = Pattern.compile("[^ -~]");

  private final List<String> messages = new ArrayList<>(0);
  private final RefusedPositions positions = new RefusedPositions();
  private final WriteReceipt receipt = new WriteReceipt();
  private long count;
  private boolean hasNewSeries;
  private boolean hasOtherOwner;
  private long oldestWithoutRoomMs = Long.MAX_VALUE;
  private final ExemplarsAndMetadata attachments = new ExemplarsAndMetadata();

  // Duplicates: those left out of the batch, and those found at apply, here or on another node.
  private long duplicateFloats;
  private long duplicateHistograms;
  private long judgedDuplicates;
  private final Duplicates byReplica = new Duplicates();

  private final RecalledSamples recalled = new RecalledSamples();

  public void add(String series, long timestampMs, String reason) {
    addOne(reason + ": series=" + series + " timestamp=" + timestampMs);
  }

  /** Adds a message only; {@link #addMore} counts the samples of the series. */
  void addBadSeries(String reason) {
    if (!isFull()) {
      messages.add(
          reason.length() <= LINE_MAX
              ? reason
              : reason.substring(0, LINE_MAX - CUT.length()) + CUT);
    }
  }

  /** As much of a text as a message can show, so that quoting it costs little. */
  public static String excerpt(String text) {
    return text.length() <= LINE_MAX ? text : text.substring(0, LINE_MAX);
  }

  /** Notes that a series unknown to this node was refused for lack of room. */
  void markNewSeries() {
    hasNewSeries = true;
  }

  void noteWithoutRoom(long timestampMs) {
    oldestWithoutRoomMs = Math.min(oldestWithoutRoomMs, timestampMs);
  }

  /** The oldest sample of one slice whose new series was refused; the largest long if none. */
  long oldestWithoutRoomMs() {
    return oldestWithoutRoomMs;
  }

  boolean haveNewSeries() {
    return hasNewSeries;
  }

  /** Notes that a sample was refused because another replica owns its series. */
  void markOtherOwner() {
    hasOtherOwner = true;
  }

  boolean haveOtherOwner() {
    return hasOtherOwner;
  }

  boolean isFull() {
    return messages.size() == MESSAGES_MAX;
  }

  public void addMore(long more) {
    count += more;
  }

  void addDuplicateFloat() {
    duplicateFloats++;
  }

  void addDuplicateHistogram() {
    duplicateHistograms++;
  }

  /** Of one slice's batch. */
  RecalledSamples recalled() {
    return recalled;
  }

  /** Samples that another replica has sent: they count as written. */
  long duplicates() {
    return duplicateFloats + duplicateHistograms + judgedDuplicates;
  }

  /** Duplicates that never entered a batch. */
  Written leftOut() {
    return new Written(duplicateFloats, duplicateHistograms, 0);
  }

  /** The duplicates found while decoding one slice, for this node's metrics. */
  Duplicates byReplica() {
    return byReplica;
  }

  /** Filled in only if the sender asks for them. */
  RefusedPositions positions() {
    return positions;
  }

  WriteReceipt receipt() {
    return receipt;
  }

  /** The receipt, with this reason for the refusals that have none yet. */
  WriteReceipt receiptWithRest(RefusalReason reason) {
    if (count > 0) {
      long rest =
          count - receipt.refused().values().stream().mapToLong(WriteReceipt.Refused::count).sum();
      receipt.refuse(
          reason,
          rest,
          messages.stream()
              .filter(line -> reason == RefusalReason.UNKNOWN || !line.contains(" timestamp="))
              .findFirst()
              .orElse(messages.isEmpty() ? "" : messages.getFirst()));
    }
    return receipt;
  }

  /** The codes of all reasons, for programs. */
  String codes() {
    Set<RefusalReason> reasons =
        new TreeSet<>(receiptWithRest(RefusalReason.INVALID).refused().keySet());
    if (count > AppendResult.REFUSED_KEPT_MAX) { // apply lists only its first refusals
      reasons.add(RefusalReason.UNKNOWN);
    }
    return String.join(",", reasons.stream().map(RefusalReason::label).toList());
  }

  ExemplarsAndMetadata attachments() {
    return attachments;
  }

  public boolean isEmpty() {
    return count == 0;
  }

  public long count() {
    return count;
  }

  HttpReply reply() {
    HttpReply reply = isEmpty() ? HttpReply.noContent() : HttpReply.text(400, text());
    return duplicates() == 0
        ? reply
        : reply.withHeader(DUPLICATES_HEADER, Long.toString(duplicates()));
  }

  public String text() {
    StringBuilder text = new StringBuilder(String.join("\n", messages));
    if (count > messages.size()) {
      text.append("\nand ").append(count - messages.size()).append(" more");
    }
    return text.append('\n').append(END).toString();
  }

  /** Only the first warning of each reason is kept. */
  public void warn(WriteWarning warning) {
    receipt.warn(warning);
  }

  public boolean hasWarning(WriteWarning.Reason reason) {
    return receipt.warnings().containsKey(reason);
  }

  public Collection<WriteWarning> warnings() {
    return receipt.warnings().values();
  }

  /** Adds the routine warning as a header, on which no sender acts. */
  public HttpReply withRoutineWarning(HttpReply reply) {
    return warnings().stream()
        .filter(warning -> warning.reason().isRoutine())
        .findFirst()
        .map(warning ->
            reply.withHeader(
                WARNING_HEADER, NOT_FOR_HEADERS.matcher(warning.text()).replaceAll("?")))
        .orElse(reply);
  }

  /**
   * For a protocol that can warn in a response of success, without the routine warnings. Empty if
   * there is nothing to say.
   */
  public String textWithWarnings() {
    StringJoiner lines = new StringJoiner("\n");
    warnings().stream()
        .filter(warning -> !warning.reason().isRoutine())
        .forEach(warning -> lines.add(warning.toString()));
    return (isEmpty() ? lines : lines.add(text())).toString();
  }

  /** Parses another node's response to a write. Errors of the whole request list no refusals. */
  static Refusals of(PeerReply response) throws IOException {
    if (response.status() != 400 || !HttpReply.JSON.equals(response.header("Content-Type"))) {
      return of(response, new String(response.body(), UTF_8));
    }
    var body = JsonRecords.read(response.body(), RefusedPositions.Answer.class);
    Refusals refusals = of(response, body.error());
    refusals.positions.read(body, refusals.count);
    return refusals;
  }

  private static Refusals of(PeerReply response, String text) {
    Refusals refusals = new Refusals();
    refusals.judgedDuplicates = response.count(DUPLICATES_HEADER);
    List<String> lines = response.status() == 400 ? text.strip().lines().toList() : List.of();
    if (!lines.isEmpty() && lines.getLast().equals(END)) {
      for (String line : lines.subList(0, lines.size() - 1)) {
        Matcher more = MORE.matcher(line);
        if (more.matches()) {
          refusals.addMore(Long.parseLong(more.group(1)));
        } else {
          refusals.addOne(line);
        }
      }
    }
    String receipt = response.header(WriteReceipt.HEADER);
    if (receipt != null) {
      refusals.receipt.addHeader(receipt);
    }
    var _ = refusals.receiptWithRest(RefusalReason.UNKNOWN);
    return refusals;
  }

  /** Adds what the log has refused of a batch. */
  void addAll(AppendResult.Applied judged, SampleBatch batch, ShardReader storage) {
    List<AppendResult.Refused> own = new ArrayList<>(judged.refused());
    own.removeIf(each -> !recalled.isReported(each.sample()) || batch.isStart(each.sample()));
    int listed = Math.min(own.size(), MESSAGES_MAX);
    for (AppendResult.Refused refused : own.subList(0, listed)) {
      add(
          seriesOf(refused, batch, storage),
          batch.timestampMs(refused.sample()),
          refused.reason().words());
    }
    int refusedUnsent = judged.refused().size() - own.size();
    addMore(judged.refusedCount() - refusedUnsent - listed);
    judgedDuplicates += judged.duplicates() - recalled.count(judged.duplicateSamples()::get);
    if (batch.sampleCount() > 0) {
      receipt.saw(batch.timestampMs(batch.sampleCount() - 1));
    }
    receipt.introduce(newSeries(batch, storage));
    for (AppendResult.Refused each : own) {
      RefusalReason reason = reasonOf(each);
      receipt.refuse(reason, 1, receipt.has(reason) ? "" : example(each, batch, storage));
    }
    if (!own.isEmpty()) { // apply lists only its first refusals
      receipt.refuse(
          reasonOf(own.getLast()), (long) judged.refusedCount() - judged.refused().size(), "");
    }
  }

  private static String seriesOf(
      AppendResult.Refused refused, SampleBatch batch, ShardReader storage) {
    long ref = batch.ref(refused.row());
    Labels labels =
        ref == SampleBatch.NO_REF ? batch.definition(refused.row()) : storage.labelsOf(ref);
    return labels == null ? "ref " + ref : labels.toString();
  }

  static RefusalReason reasonOf(AppendResult.Refused refused) {
    return switch (refused.reason()) {
      case OUT_OF_BOUNDS, TOO_OLD -> RefusalReason.TOO_OLD;
      case OUT_OF_ORDER -> RefusalReason.OUT_OF_ORDER;
      case DUPLICATE -> RefusalReason.CONFLICTING;
      case OTHER_PROCESS -> RefusalReason.OTHER_PROCESS;
      case SERIES_LIMIT -> RefusalReason.SERIES_LIMIT;
      case METRIC_LIMIT -> RefusalReason.METRIC_LIMIT;
      case TENANT_LIMIT -> RefusalReason.TENANT_LIMIT;
      case TOO_MANY_TENANTS -> RefusalReason.TOO_MANY_TENANTS;
      case TOO_MANY_REPLICAS -> RefusalReason.TOO_MANY_REPLICAS;
    };
  }

  private static String example(
      AppendResult.Refused refused, SampleBatch batch, ShardReader storage) {
    return Instant.ofEpochMilli(batch.timestampMs(refused.sample()))
        + ": "
        + seriesOf(refused, batch, storage);
  }

  /** The Head did not know the rows that have labels. Those that it still lacks were refused. */
  private static int newSeries(SampleBatch batch, ShardReader storage) {
    int count = 0;
    for (int row = 0; row < batch.rowCount(); row++) {
      if (batch.ref(row) == SampleBatch.NO_REF
          && storage.refOf(batch.definition(row)) != SampleBatch.NO_REF) {
        count++;
      }
    }
    return count;
  }

  void addAll(Refusals slice) {
    messages.addAll(
        slice.messages.subList(0, Math.min(slice.messages.size(), MESSAGES_MAX - messages.size())));
    count += slice.count;
    receipt.addAll(slice.receipt);
    positions.addAll(slice.positions);
    duplicateFloats += slice.duplicateFloats;
    duplicateHistograms += slice.duplicateHistograms;
    judgedDuplicates += slice.judgedDuplicates;
    attachments.addAll(slice.attachments);
  }

  public void addOne(String line) {
    addBadSeries(line);
    count++;
  }

  /**
   * Exemplars and metadata refused before the log. As in Prometheus, they are counted but not
   * reported in the response.
   */
  static final class ExemplarsAndMetadata {

    enum Reason {
      OUT_OF_BOUNDS,
      LABELS,
      TOO_LONG,
      /** The labels of its series are bad. */
      SERIES,
      TOO_MANY
    }

    private final Map<Reason, Integer> exemplars = new EnumMap<>(Reason.class);
    private int metadata;

    void addExemplar(Reason reason) {
      exemplars.merge(reason, 1, Integer::sum);
    }

    void addMetadata() {
      metadata++;
    }

    void addAll(ExemplarsAndMetadata slice) {
      slice.exemplars.forEach((reason, count) -> exemplars.merge(reason, count, Integer::sum));
      metadata += slice.metadata;
    }

    void count(Instruments instruments) {
      exemplars.forEach((reason, count) ->
          instruments
              .counter(
                  "raft_tsdb_write_exemplars_refused_total",
                  "Exemplars rejected before reaching the Raft log.",
                  "reason",
                  reason.name().toLowerCase(Locale.ROOT))
              .inc(count));
      if (metadata > 0) {
        instruments
            .counter(
                "raft_tsdb_write_metadata_refused_total",
                "Metadata entries rejected before reaching the Raft log.")
            .inc(metadata);
      }
    }

    int exemplars(Reason reason) {
      return exemplars.getOrDefault(reason, 0);
    }

    int metadata() {
      return metadata;
    }
  }
}

package io.rafttsdb.node.ingest.exposition;

import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.ingest.BadRequest;
import io.rafttsdb.node.ingest.BodyEncoding;
import io.rafttsdb.node.ingest.LabelCache;
import io.rafttsdb.node.ingest.MessageSink;
import io.rafttsdb.node.ingest.Refusals;
import io.rafttsdb.node.ingest.ShardWriter;
import io.rafttsdb.node.ingest.TranscodedWrite;
import io.rafttsdb.node.ingest.WriteReply;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.Exemplar;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.ExpositionFormat;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.Family;
import io.rafttsdb.node.text.EpochUnit;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.WriteMessage;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.zip.ZipException;

/**
 * {@code POST /api/v1/import/prometheus}: samples in a text format, on any node.
 *
 * <p>204: all stored. 400: some lines or samples refused, everything else stored. 415: nothing
 * stored. 503 with Retry-After: the text is stored up to some line; the same may be sent again.
 */
public final class ImportEndpoint {

  public static final String PATH = "/api/v1/import/prometheus";

  private static final String TIMESTAMP = "timestamp";
  private static final String EXTRA_LABEL = "extra_label";

  private final ShardWriter writer;
  private final InstantSource clock;

  /** The clock is read once per request for samples without a timestamp. */
  public ImportEndpoint(ShardWriter writer, InstantSource clock) {
    this.writer = writer;
    this.clock = clock;
  }

  public void register(Router.Builder router) {
    router.postData(PATH, Access.SEND, this::handleWrite);
  }

  private HttpReply handleWrite(HttpRequest request) throws InterruptedException {
    try {
      ExpositionFormat format = format(request);
      BodyEncoding encoding = BodyEncoding.of(request);
      Transcoder transcoder =
          new Transcoder(
              format.unit(),
              clock.millis(),
              timestampMs(request),
              extra(request),
              writer.labelCache());
      Charset charset = ExpositionFormat.charset(request.header("content-type"));
      TranscodedWrite.Transcoding transcoding =
          (messages, refusals) -> {
            try (InputStream text = new BoundedText(encoding.open(request.body()), messages);
                InputStream in = TextInput.of(text, charset)) {
              RequestBudget budget = messages.budget();
              transcoder.transcode(
                  new ExpositionParser(in, format, format.unit(), budget),
                  messages,
                  refusals,
                  budget);
            } catch (TextInput.WrongEncoding e) {
              refusals.addOne(e.getMessage() + ", or name its charset in Content-Type");
            } catch (TextInput.UnreadableText e) {
              refusals.addOne(String.valueOf(e.getMessage()));
            } catch (ZipException | EOFException e) {
              refusals.addOne("the gzip body is truncated or corrupt: " + e.getMessage());
            } catch (IOException e) {
              throw new IllegalStateException("reading from an in-memory buffer failed", e);
            }
          };
      long decodedBytes = Math.max(encoding.decodedLength(request.body()), request.body().length);
      return writer
          .transcodeAndWrite(request, decodedBytes, 0, transcoding)
          .reportedTo(request.client())
          .http();
    } catch (BadRequest e) {
      return WriteReply.of(e).http();
    }
  }

  private static ExpositionFormat format(HttpRequest request) throws BadRequest {
    String type = request.header("content-type");
    ExpositionFormat format = ExpositionFormat.of(type);
    if (format == null) {
      throw BadRequest.unsupported(
          "expected Content-Type text/plain or application/openmetrics-text, got "
              + type
              + " (curl: -H 'Content-Type: text/plain' --data-binary @FILE)");
    }
    return format;
  }

  private long timestampMs(HttpRequest request) throws BadRequest {
    String text = request.parameter(TIMESTAMP);
    if (text == null || text.isEmpty()) {
      return clock.millis();
    }
    long timestampMs;
    try {
      timestampMs = Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw BadRequest.malformed(
          "expected milliseconds since 1970 in " + TIMESTAMP + ", got \"" + text + "\"");
    }
    Optional<String> doubt = EpochUnit.MILLISECONDS.doubt(timestampMs, clock.millis());
    if (doubt.isPresent()) {
      throw BadRequest.malformed(TIMESTAMP + ": " + doubt.get());
    }
    return timestampMs;
  }

  private static Map<String, String> extra(HttpRequest request) throws BadRequest {
    Map<String, String> extra = new LinkedHashMap<>();
    for (String label : request.parameterValues(EXTRA_LABEL)) {
      int equals = label.indexOf('=');
      String name = equals < 0 ? "" : label.substring(0, equals);
      if (name.isEmpty() || name.equals(Labels.METRIC_NAME)) {
        throw BadRequest.malformed(
            "expected NAME=VALUE of a label in " + EXTRA_LABEL + ", got \"" + label + "\"");
      }
      extra.put(name, label.substring(equals + 1));
    }
    return extra;
  }

  /** Limits the decompressed size, which may be far more than that of the body. */
  private static final class BoundedText extends FilterInputStream {

    static final long BYTES_MAX = 512L << 20;

    private final TranscodedWrite messages;
    private long left = BYTES_MAX;

    BoundedText(InputStream in, TranscodedWrite messages) {
      super(in);
      this.messages = messages;
    }

    @Override
    public int read() throws IOException {
      return counted(super.read(), 1);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      int read = super.read(bytes, offset, length);
      return counted(read, read);
    }

    private int counted(int result, int bytes) throws TextInput.UnreadableText {
      int read = result < 0 ? 0 : bytes;
      messages.countInput(read);
      left -= read;
      if (left < 0) {
        throw new TextInput.UnreadableText(
            "expected at most "
                + BYTES_MAX
                + " bytes of text, found more: split it into several requests");
      }
      return result;
    }
  }

  /**
   * Transcodes a text of samples to remote write messages.
   *
   * @param unit of timestamps in the text
   * @param nowMs used to detect timestamps in the wrong unit
   * @param defaultMs timestamp of samples without one
   * @param extra labels added to every series, replacing labels of the same name
   * @param cache shared by all requests
   */
  record Transcoder(
      EpochUnit unit, long nowMs, long defaultMs, Map<String, String> extra, LabelCache cache) {

    void transcode(
        ExpositionParser parser, MessageSink sink, Refusals refusals, RequestBudget budget)
        throws IOException, MessageSink.Stopped, InterruptedException {
      WriteMessage out = sink.builder(budget);
      SeriesLabels series = new SeriesLabels(cache, extra, budget);
      Long plausibleMs = null; // the last timestamp that passed the check of its unit
      for (var entry = parser.next(series); entry != null; entry = parser.next(series)) {
        switch (entry) {
          case SAMPLE -> {
            Long statedMs = parser.timestampMs();
            Optional<String> doubt =
                statedMs == null || statedMs.equals(plausibleMs)
                    ? Optional.empty()
                    : unit.doubt(statedMs, nowMs);
            if (doubt.isPresent()) {
              refusals.addOne("line " + parser.lineNumber() + ": " + doubt.get());
            } else {
              plausibleMs = statedMs;
              sample(parser, series, out);
            }
          }
          case FAMILY -> {
            Family family = parser.family();
            out.metadata(family.type().number(), family.name(), family.help(), family.unit());
          }
          case WRONG -> refusals.addOne(parser.problem());
        }
        sink.takeFull(out);
      }
      sink.takeRest(out);
    }

    private void sample(ExpositionParser parser, SeriesLabels series, WriteMessage out) {
      out.beginSeries();
      series.writeTo(out);
      Long statedMs = parser.timestampMs();
      long timestampMs = statedMs == null ? defaultMs : statedMs;
      out.sample(timestampMs, parser.valueBits());
      Exemplar exemplar = parser.exemplar();
      if (exemplar != null) {
        out.beginExemplar();
        for (Label label : exemplar.labels()) {
          out.exemplarLabel(label.name(), label.value());
        }
        Long exemplarMs = exemplar.timestampMs();
        out.endExemplar(exemplarMs == null ? timestampMs : exemplarMs, exemplar.valueBits());
      }
      out.endSeries();
    }
  }
}

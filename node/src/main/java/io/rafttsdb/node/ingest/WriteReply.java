package io.rafttsdb.node.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.ingest.WriteReply.Written;
import io.rafttsdb.node.query.ReadToken;
import io.rafttsdb.storage.model.AppendResult;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a write, and how much is stored by it. Of one that is to be sent again nothing
 * counts as stored, since it counts when it is.
 *
 * @param refusals of what was sent, while the rest is stored
 */
public record WriteReply(HttpReply http, Refusals refusals, Written written) {

  /** Of a request that this node passed on: the leader's HTTP address, for the next one. */
  static final String LEADER = "X-Raft-Tsdb-Leader";

  /**
   * Of a request 1.0 with exemplars: how many are stored. Its answers have no headers of 2.0, as
   * those of Prometheus 3.5.
   */
  static final String EXEMPLARS = "X-Raft-Tsdb-Exemplars-Written";

  static final String RETRY_AFTER = "Retry-After";
  private static final String RETRY_AFTER_S = "1";

  static WriteReply stored(Refusals refusals, Written written) {
    return new WriteReply(refusals.reply(), refusals, written);
  }

  public static WriteReply of(Refusals refusals) {
    return stored(refusals, Written.NOTHING);
  }

  static WriteReply done() {
    return of(new Refusals());
  }

  /** Nothing is stored, ever. */
  static WriteReply refused(int status, String reason) {
    return new WriteReply(HttpReply.text(status, reason), new Refusals(), Written.NOTHING);
  }

  public static WriteReply of(BadRequest e) {
    String reason = String.valueOf(e.getMessage());
    return e.status() == 503 ? unavailable(reason) : refused(e.status(), reason);
  }

  static WriteReply unavailable(Exception e) {
    return unavailable(String.valueOf(e.getMessage()));
  }

  /** Nothing is known to be stored; the same may be sent again. */
  public static WriteReply unavailable(String reason) {
    HttpReply http = HttpReply.text(503, reason).withHeader(RETRY_AFTER, RETRY_AFTER_S);
    return new WriteReply(http, new Refusals(), Written.NOTHING);
  }

  static WriteReply of(HttpReply http, Written written) {
    Refusals refusals = new Refusals();
    boolean _ = http.status() == 400 && refusals.addAll(text(http));
    refusals.duplicates().addFromHeader(http.headers().get(Refusals.Duplicates.HEADER));
    return new WriteReply(http, refusals, written);
  }

  WriteReply plus(Written more) {
    return new WriteReply(http, refusals, written.plus(more));
  }

  WriteReply withHeader(String name, String value) {
    return new WriteReply(http.withHeader(name, value), refusals, written);
  }

  public String text() {
    return text(http);
  }

  private static String text(HttpReply http) {
    return http.body() instanceof HttpReply.Bytes(byte[] bytes)
        ? new String(bytes, UTF_8).strip()
        : "";
  }

  HttpReply plain() {
    return written.exemplars() == 0
        ? http
        : http.withHeader(EXEMPLARS, Long.toString(written.exemplars()));
  }

  /** With headers that say what is stored. */
  HttpReply counted() {
    return http.withHeaders(written.headers());
  }

  /**
   * How much of a request is stored, what was stored before included. Remote write 2.0 tells it in
   * headers of each answer, and so does a node that got a part of a request from another one.
   */
  public record Written(long samples, long histograms, long exemplars) {

    static final Written NOTHING = new Written(0, 0, 0);

    static final String SAMPLES = "X-Prometheus-Remote-Write-Samples-Written";
    static final String HISTOGRAMS = "X-Prometheus-Remote-Write-Histograms-Written";
    static final String EXEMPLARS = "X-Prometheus-Remote-Write-Exemplars-Written";

    static Written of(AppendResult.Judged judged, SampleBatch batch) {
      int histograms = batch.sentHistogramCount();
      int floats = batch.sentCount() - histograms;
      int refusedFloats = judged.refusedCount() - judged.refusedHistograms();
      AppendResult.Attached attached = judged.attached();
      return new Written(
          floats - refusedFloats,
          histograms - judged.refusedHistograms(),
          attached.exemplarsStored() + attached.exemplarsRepeated());
    }

    Written plus(Written more) {
      return new Written(
          samples + more.samples, histograms + more.histograms, exemplars + more.exemplars);
    }

    Map<String, String> headers() {
      return Map.of(
          SAMPLES,
          Long.toString(samples),
          HISTOGRAMS,
          Long.toString(histograms),
          EXEMPLARS,
          Long.toString(exemplars));
    }

    static Written of(Function<String, @Nullable String> header) {
      return new Written(
          number(header.apply(SAMPLES)),
          number(header.apply(HISTOGRAMS)),
          number(header.apply(EXEMPLARS)));
    }

    private static long number(@Nullable String value) {
      try {
        return value == null ? 0 : Long.parseLong(value);
      } catch (NumberFormatException e) {
        return 0; // sent by nobody that may
      }
    }
  }

  /**
   * One answer to a request whose parts were written to several shards. Whatever was not stored for
   * now is sent again as a whole, since a repeat of what is stored changes nothing; whatever was
   * refused for good is told.
   */
  static WriteReply joined(UUID clusterId, List<WriteReply> replies) {
    List<String> tokens = new ArrayList<>();
    List<String> unavailable = new ArrayList<>();
    Refusals refusals = new Refusals();
    WriteReply worst = done();
    Written written = Written.NOTHING;
    for (WriteReply part : replies) {
      int status = part.http.status();
      written = written.plus(part.written);
      String token = part.http.headers().get(ReadToken.HEADER);
      if (token != null) {
        tokens.add(token);
      }
      if (status / 100 == 5) {
        unavailable.add(part.text());
      } else if (part.refusals.isEmpty() && status / 100 != 2) {
        worst = part;
      } else {
        refusals.addAll(part.refusals);
      }
    }
    if (!unavailable.isEmpty()) {
      return unavailable(String.join("\n", unavailable.stream().distinct().toList()));
    }
    WriteReply joined =
        worst.http.status() == 204
            ? stored(refusals, written)
            : new WriteReply(worst.http, worst.refusals, written);
    return tokens.isEmpty()
        ? joined
        : joined.withHeader(ReadToken.HEADER, ReadToken.joined(clusterId, tokens).toString());
  }
}

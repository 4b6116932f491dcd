package io.rafttsdb.client;

import io.rafttsdb.client.Meter.Kind;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleSupplier;

/** Counts the attempts of one kind of call, and their time. For any number of threads. */
final class AttemptMeters {

  /** Upper bounds of the duration buckets. */
  private static final List<Integer> RANGES_MS =
      List.of(2, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 15_000);

  private static final double NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

  enum Result {
    /** A final response, even if it is a refusal. */
    ANSWERED,
    /** A status that asks for a retry. */
    UNAVAILABLE,
    /** No connection. */
    UNREACHABLE,
    /** No response, though the node may have received the request. */
    UNANSWERED
  }

  private final String call;
  private final Map<Result, LongAdder> results = new EnumMap<>(Result.class);
  private final List<LongAdder> ranges = new ArrayList<>();
  private final LongAdder count = new LongAdder();
  private final LongAdder nanos = new LongAdder();

  AttemptMeters(String call) {
    this.call = call;
    for (Result result : Result.values()) {
      results.put(result, new LongAdder());
    }
    RANGES_MS.forEach(range -> ranges.add(new LongAdder()));
  }

  void count(Result result, long tookNanos) {
    results.getOrDefault(result, count).increment();
    count.increment();
    nanos.add(tookNanos);
    for (int i = 0; i < ranges.size(); i++) {
      if (tookNanos <= TimeUnit.MILLISECONDS.toNanos(RANGES_MS.get(i))) {
        ranges.get(i).increment();
        return;
      }
    }
  }

  /** A counter for each result, and a histogram in the form of a classic one. */
  List<Meter> meters() {
    List<Meter> meters = new ArrayList<>();
    results.forEach((result, counted) ->
        meters.add(
            new Meter(
                "raft_tsdb_client_attempts_total",
                "Request attempts to a node, by outcome.",
                Kind.COUNTER,
                Map.of("call", call, "result", result.name().toLowerCase(Locale.ROOT)),
                counted::sum)));
    for (int i = 0; i < ranges.size(); i++) {
      List<LongAdder> below = ranges.subList(0, i + 1);
      String end = BigDecimal.valueOf(RANGES_MS.get(i), 3).stripTrailingZeros().toPlainString();
      meters.add(
          duration(
              "_bucket",
              Map.of("call", call, "le", end),
              () -> below.stream().mapToLong(LongAdder::sum).sum()));
    }
    meters.add(duration("_bucket", Map.of("call", call, "le", "+Inf"), count::sum));
    meters.add(duration("_count", Map.of("call", call), count::sum));
    meters.add(duration("_sum", Map.of("call", call), () -> nanos.sum() / NANOS_PER_SECOND));
    return meters;
  }

  private static Meter duration(String suffix, Map<String, String> labels, DoubleSupplier value) {
    return new Meter(
        "raft_tsdb_client_attempt_seconds" + suffix,
        "Duration of request attempts, including failed ones.",
        Kind.COUNTER,
        labels,
        value);
  }
}

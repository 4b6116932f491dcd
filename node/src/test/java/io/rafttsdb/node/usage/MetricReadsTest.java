package io.rafttsdb.node.usage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Whose reads count for whom, and what a full record does. */
final class MetricReadsTest {

  private static final long START_MS = 1_000;
  private static final int BYTES_MAX = 40_000;
  private static final String SHOP = "tenant=shop";
  private static final String BLOG = "tenant=blog";

  private long nowMs = START_MS;
  private final MetricReads reads =
      new MetricReads(() -> Instant.ofEpochMilli(nowMs), () -> "tenant", BYTES_MAX);

  private void read(String label, String query) {
    nowMs++;
    reads.note(
        PromQl.selectors(new PromQl(QueryLimits.DEFAULT).parse(query)),
        label.isEmpty() ? null : UserLabel.parse(label),
        LastRead.Reader.QUERY);
  }

  private Map<String, LastRead> metricsOf(String viewer) {
    return reads.knownTo(viewer).metrics();
  }

  @Test
  void aReadCountsForAllWhoseSeriesItCouldSee() {
    read(SHOP, "of_shop");
    read("", "of_all + of_blog{tenant='blog'} + of_some{tenant!='blog'}");
    assertThat(metricsOf(SHOP)).containsOnlyKeys("of_shop", "of_all", "of_some");
    assertThat(metricsOf(BLOG)).containsOnlyKeys("of_blog", "of_all", "of_some");
    assertThat(metricsOf("")).hasSize(4);
    assertThat(metricsOf("env=prod")).hasSize(4);
  }

  @Test
  void aSelectorThatIsReadWhileItIsLookedUpStays() {
    read(SHOP, "{job='x'}");
    assertThat(reads.unresolvedFor(BLOG)).isEmpty();
    MetricReads.Unresolved first = reads.unresolvedFor(SHOP).getFirst();
    read(SHOP, "{job='x'}");
    reads.resolved(first, List.of("up"));
    reads.resolved(reads.unresolvedFor(SHOP).getFirst(), List.of("up"));
    assertThat(reads.unresolvedFor(SHOP)).isEmpty();
    assertThat(metricsOf(SHOP)).containsEntry("up", new LastRead(nowMs, LastRead.Reader.QUERY));
  }

  @Test
  void aClockThatGoesBackMakesNoReadOlder() {
    read("", "up");
    Map<String, LastRead> before = metricsOf("");
    nowMs = 0;
    read("", "up");
    assertThat(metricsOf("")).isEqualTo(before);
  }

  @Test
  void inventedNamesAndTenantsGoWithoutATrace() {
    read("", "real");
    for (int i = 0; i < 2_000; i++) {
      read("", i % 2 == 0 ? "invented" + i : "invented{tenant='t" + i + "'}");
      if (reads.isCrowded()) {
        reads.makeRoom("real"::equals, nowMs);
      }
    }
    assertThat(metricsOf("")).containsKey("real").hasSizeLessThan(BYTES_MAX / 100);
    assertThat(reads.knownTo("").sinceMs()).isEqualTo(START_MS);
  }

  @Test
  void aFloodThatFillsTheRecordShortensOnlyWhatIsKnownOfItsTenant() {
    read(SHOP, "real");
    for (int i = 0; i < 2_000; i++) {
      read(SHOP, "invented" + i);
    }
    long lostMs = nowMs;
    read(BLOG, "up");
    assertThat(metricsOf(SHOP)).containsKey("real").hasSizeLessThan(BYTES_MAX / 200);
    assertThat(reads.knownTo(SHOP).sinceMs()).isGreaterThan(lostMs);
    assertThat(reads.knownTo("").sinceMs()).isGreaterThan(lostMs);
    assertThat(metricsOf(BLOG)).containsOnlyKeys("up");
    assertThat(reads.knownTo(BLOG).sinceMs()).isEqualTo(START_MS);
  }

  @Test
  void everyReadSinceTheKnownTimeIsThereHoweverFullTheRecordGets() {
    int count = 3_000;
    for (int i = 1; i <= count; i++) {
      read("tenant=t" + i % 90, "m" + i);
      if (i % 500 > 250) {
        reads.makeRoom(_ -> true, nowMs);
      }
      MetricReads.Known known = reads.knownTo("");
      for (long timeMs = Math.max(known.sinceMs(), START_MS + 1); timeMs <= nowMs; timeMs++) {
        assertThat(known.metrics()).containsKey("m" + (timeMs - START_MS));
      }
    }
    assertThat(metricsOf("")).hasSizeLessThan(BYTES_MAX / 100);
  }
}

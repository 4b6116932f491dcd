package io.rafttsdb.cli.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.format.SampleReader.ReadingReport;
import io.rafttsdb.node.text.EpochUnit;
import org.junit.jupiter.api.Test;

final class ReadingReportTest {

  private static final long NOW_MS = 1_796_889_600_000L;
  private static final long DAY_MS = 86_400_000;

  private final ReadingReport report = new ReadingReport();

  @Test
  void secondsAmongMillisecondsAreFound() {
    report.assume(EpochUnit.MILLISECONDS);
    report.assume(EpochUnit.MILLISECONDS);
    report.see(NOW_MS, NOW_MS);
    assertThat(report.doubt()).isEmpty();
    report.see(NOW_MS / 1000, NOW_MS);
    report.see(NOW_MS / 1000 + 60, NOW_MS);
    assertThat(report.doubt()).get().asString().contains("looks like seconds");
    assertThat(report.oldestMs()).isEqualTo(NOW_MS / 1000);
    assertThat(report.newestMs()).isEqualTo(NOW_MS / 1000 + 60);
  }

  /** Each day from 1969 to 1971: some of them, in milliseconds, would be seconds of our days. */
  @Test
  void genuinelyOldTimestampsAreAccepted() {
    report.assume(EpochUnit.MILLISECONDS);
    for (long day = -365; day < 365; day++) {
      report.see(day * DAY_MS, NOW_MS);
    }
    assertThat(report.doubt()).isEmpty();
  }

  @Test
  void aDateRaisesNoUnitWarning() {
    report.see(NOW_MS / 1000, NOW_MS);
    assertThat(report.doubt()).isEmpty();
  }
}

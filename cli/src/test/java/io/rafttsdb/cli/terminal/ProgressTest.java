package io.rafttsdb.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.format.ExactText;
import io.rafttsdb.cli.samples.BenchLoad.Latencies;
import io.rafttsdb.cli.terminal.Progress.Unit;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** What a user sees of long work. */
final class ProgressTest {

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private Progress progress(boolean isTerminal, Unit unit, long total) {
    CommandLine command = new CommandLine(CommandSpec.create().name("import"));
    command.setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
    Progress progress = new Progress(command.getCommandSpec(), isTerminal, unit, total);
    return progress.show(progress::text);
  }

  @Test
  void aTerminalRedrawsOneLineAndClearsItAtTheEnd() {
    try (Progress progress = progress(true, Unit.BYTES, 4 << 20)) {
      progress.add(1 << 20);
      progress.step("sending");
      Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> err.toString().contains("MiB"));
      progress.say("a result");
    }
    assertThat(err.toString())
        .contains("\r\u001b[Kimport: 1.0 MiB of 4.0 MiB (25 %), ", " left: sending")
        .endsWith("\r\u001b[K")
        .doesNotContain("\n");
    assertThat(out.toString()).isEqualToIgnoringNewLines("a result");
  }

  @Test
  void withoutATerminalNoLineIsOverwritten() {
    try (Progress progress = progress(false, Unit.SAMPLES, 0)) {
      progress.add(1234567);
      assertThat(progress.text()).startsWith("import: 1,234,567 samples, ").endsWith(" s");
      progress.note("done");
    }
    assertThat(err.toString()).isEqualToIgnoringNewLines("done");
  }

  @Test
  void amountsAreShort() {
    assertThat(Humanize.bytes(1023)).isEqualTo("1023 B");
    assertThat(Humanize.bytes(1.5 * (1L << 40))).isEqualTo("1.5 TiB");
    assertThat(Humanize.duration(Duration.ofSeconds(59))).isEqualTo("59 s");
    assertThat(Humanize.duration(Duration.ofSeconds(185))).isEqualTo("3 min 05 s");
    assertThat(Humanize.duration(Duration.ofMinutes(62))).isEqualTo("1 h 02 min");
  }

  @Test
  void latenciesAreKnownToASixteenth() {
    Latencies latencies = new Latencies();
    assertThat(latencies.percentileMs(99)).isZero();
    for (int ms = 1; ms <= 100; ms++) {
      latencies.add(ms * 1_000_000L);
    }
    assertThat(latencies.count()).isEqualTo(100);
    assertThat(latencies.percentileMs(50)).isBetween(50.0, 54.0);
    assertThat(latencies.percentileMs(99)).isBetween(99.0, 106.0);
    latencies.add(0);
    latencies.add(Long.MAX_VALUE);
    assertThat(latencies.percentileMs(0.5)).isLessThan(0.001);
  }

  @Test
  void numbersAreReadBackAsTheSame() {
    for (double value :
        new double[] {0, -0.0, 1, -17, 0.1, 1e300, Double.MIN_VALUE, 1L << 53, 1e15}) {
      assertThat(Double.parseDouble(ExactText.of(value))).isEqualTo(value);
    }
    assertThat(ExactText.of(Double.NEGATIVE_INFINITY)).isEqualTo("-Inf");
    assertThat(ExactText.seconds(1_500)).isEqualTo("1.500");
    assertThat(ExactText.seconds(2_007)).isEqualTo("2.007");
    assertThat(ExactText.seconds(3_000)).isEqualTo("3");
    assertThat(ExactText.seconds(-1_500)).isEqualTo("-1.500");
  }
}

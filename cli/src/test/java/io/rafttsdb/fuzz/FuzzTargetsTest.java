package io.rafttsdb.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.Integration;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/** Keeps the targets working between runs of the fuzzer. */
@Integration
final class FuzzTargetsTest {

  static List<String> names() {
    return Targets.names();
  }

  /** A seed that is refused would leave the fuzzer at the parser's first check. */
  @ParameterizedTest
  @MethodSource("names")
  void seedsAreAccepted(String name) throws Exception {
    FuzzTarget target = Targets.create(name);

    assertThat(target.seeds()).isNotEmpty();
    for (byte[] seed : target.seeds()) {
      assertThat(target.run(seed)).as("%s", new String(seed, UTF_8)).isTrue();
    }
  }

  @ParameterizedTest
  @MethodSource("names")
  void nonsenseIsRefused(String name) throws Exception {
    assertThat(Targets.create(name).run("\n{{ ? \"\u00ff".getBytes(ISO_8859_1))).isFalse();
  }

  @Test
  void theHelpNamesEveryTargetAndOption() throws Exception {
    assertThat(Files.readString(Path.of("../node/fuzz")))
        .contains(Targets.names())
        .contains(new CommandLine(new Fuzz()).getCommandSpec().optionsMap().keySet());
  }

  @Test
  void figuresAreReadFromTheFuzzersOutput() {
    FuzzerOutput output = new FuzzerOutput();

    output.add("#512\tNEW    cov: 87 ft: 120 corp: 9/31b lim: 8 exec/s: 0 rss: 210Mb L: 4/7 MS: 1");
    output.add("INFO: Instrumented io.rafttsdb.wire.Snappy (took 20 ms, size +31%)");
    assertThat(output.executions()).isEqualTo(512);

    output.add("stat::number_of_executed_units: 700");
    assertThat(output.executions()).isEqualTo(700);
    assertThat(output.edges()).isEqualTo(87);
  }
}

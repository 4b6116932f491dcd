package io.rafttsdb.cli.format;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.text.TextInput.UnreadableText;
import java.io.ByteArrayInputStream;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class CsvReaderTest {

  @Test
  void anExportedCellWhoseLinesLookLikeRecordsStaysOneCell() throws Exception {
    String value = "a,1.5,-0.25\nt,";
    StringWriter text = new StringWriter();
    SampleOutput export = new SampleOutput.Csv(text, List.of("__name__", "text"), false);
    export.series(Map.of("__name__", "m", "text", value));
    export.sample(500, Double.doubleToLongBits(1.5));
    CsvReader reader =
        new CsvReader(new ByteArrayInputStream(text.toString().getBytes(UTF_8)), ',', _ -> true);

    assertThat(reader.next()).containsExactly("__name__", "text", "time", "value");
    assertThat(reader.next()).containsExactly("m", value, "0.500", "1.5");
  }

  @Test
  void quotesThatJoinEveryLineToAllLaterOnesEndTheReading() {
    byte[] text = "a\",b,\"c\n".repeat(5000).getBytes(UTF_8);

    assertThatThrownBy(() -> CsvReader.first(text, ',', 5000))
        .isInstanceOf(UnreadableText.class)
        .hasMessageContaining("too many quotes are not closed");
  }
}

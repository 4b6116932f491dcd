package io.rafttsdb.node.ingest.exposition;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.ingest.exposition.ExpositionParser.Entry;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.Exemplar;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.ExpositionFormat;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** What a parser finds in a text, a line for each entry. */
final class ParsedText {

  private ParsedText() {}

  static List<String> of(String text, ExpositionFormat format) throws IOException {
    ExpositionParser parser =
        new ExpositionParser(new ByteArrayInputStream(text.getBytes(UTF_8)), format);
    List<String> found = new ArrayList<>();
    for (Entry entry = parser.next(); entry != null; entry = parser.next()) {
      found.add(
          switch (entry) {
            case SAMPLE -> sample(parser);
            case FAMILY -> parser.family().toString();
            case WRONG -> parser.problem();
          });
    }
    return found;
  }

  private static String sample(ExpositionParser parser) {
    Long atMs = parser.timestampMs();
    Exemplar exemplar = parser.exemplar();
    return labels(parser.labels())
        + " "
        + Double.longBitsToDouble(parser.valueBits())
        + (atMs == null ? "" : " @" + atMs)
        + (exemplar == null
            ? ""
            : " # "
                + labels(exemplar.labels())
                + " "
                + Double.longBitsToDouble(exemplar.valueBits())
                + (exemplar.timestampMs() == null ? "" : " @" + exemplar.timestampMs()));
  }

  private static String labels(List<Label> labels) {
    return labels.stream()
        .map(label -> label.name() + "=" + label.value())
        .collect(Collectors.joining(",", "{", "}"));
  }
}

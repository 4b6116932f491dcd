package io.rafttsdb.node.ingest.exposition;

import io.rafttsdb.fuzz.FuzzTarget;
import io.rafttsdb.node.ingest.CheckedWrite;
import io.rafttsdb.node.ingest.RepeatedTexts;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.ExpositionFormat;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.storage.model.RequestBudget;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.List;
import java.util.Map;

/** Each input as Prometheus's text format and as OpenMetrics, into {@link CheckedWrite}. */
public final class TextFormatsTarget implements FuzzTarget {

  @Override
  public boolean run(byte[] input) throws Exception {
    boolean isText = run(input, ExpositionFormat.TEXT, Map.of("job", "import"));
    return run(input, ExpositionFormat.OPEN_METRICS, Map.of()) || isText;
  }

  private static boolean run(byte[] input, ExpositionFormat format, Map<String, String> extra)
      throws Exception {
    return RepeatedTexts.check(
        input,
        (bytes, cache, messages, refusals) -> {
          try (InputStream text = TextInput.of(new ByteArrayInputStream(bytes), null)) {
            new ImportEndpoint.Transcoder(format.unit(), NOW_MS, NOW_MS, extra, cache)
                .transcode(
                    new ExpositionParser(text, format),
                    messages,
                    refusals,
                    RequestBudget.UNLIMITED);
          } catch (TextInput.UnreadableText e) {
            refusals.addOne(String.valueOf(e.getMessage()));
          }
        });
  }

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.texts(
        """
        # HELP took How long,\\n with a \\\\.
        # TYPE took histogram
        took_bucket{le="1",path="/a\\"b\\n",} 2 1699999999000
        took_bucket{ le = "+Inf" } 3e0

        # a comment
        {"a.b","é"="ü"} NaN
        """,
        """
        # TYPE size_bytes summary
        # UNIT size_bytes bytes
        size_bytes{quantile="0.5"} -Inf 1699999999.25
        # TYPE "jobs.done" counter
        {"jobs.done_total",job="a"} 7 1.699999999e9 # {trace_id="a1"} 0.5 1699999998.5
        # EOF
        """);
  }

  @Override
  public List<String> dictionary() {
    return FuzzTarget.words(
        """
        HELP TYPE UNIT EOF counter gauge histogram gaugehistogram summary info stateset untyped
        unknown le=" quantile=" __replica__=" +Inf Infinity NaN 0x1p-2 1_0 e999999999 e-999999999
        9223372036854775807 \\n \\" \\\\
        """);
  }
}

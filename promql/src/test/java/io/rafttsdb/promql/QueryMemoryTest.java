package io.rafttsdb.promql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.value.Annotations.Annotation;
import io.rafttsdb.promql.value.QueryException;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.promql.value.Value;
import io.rafttsdb.promql.value.Value.Points;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testing.SeededTest;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Queries ask for the memory that they take, and for no more. */
@Integration
class QueryMemoryTest {

  /** Beside labels and points; more than that was not given back. */
  private static final long SERIES_BYTES_MAX = 200;

  private static final long HISTOGRAM_BYTES_MAX = 600;

  /** A function that forgets to ask runs out of memory there. */
  @Test
  @Slow
  void everyQueryIsRefusedBeforeTheHeapIsFull() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                SmallHeap.HEAP,
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                SmallHeap.class.getName())
            .redirectErrorStream(true)
            .start();
    List<String> output =
        new String(process.getInputStream().readAllBytes(), UTF_8).lines().toList();
    assertThat(process.waitFor()).as("exit code after %s", output).isZero();
    assertThat(output).singleElement().asString().endsWith("queries were asked");
  }

  @SeededTest(9)
  void memoryOutsideTheResultIsReleased(long seed) {
    MemorySource source = RandomData.source(seed);
    PromQl engine = new PromQl(QueryLimits.DEFAULT, EnumSet.allOf(Feature.class));
    RandomQueries queries = new RandomQueries(seed);
    for (int i = 0; i < 200; i++) {
      String query = queries.query(3);
      Expr expr = engine.parse(query);
      QueryResult result;
      try {
        result = engine.range(expr, 600_000, 1_800_000, 60_000, source);
      } catch (QueryException e) {
        continue;
      }
      Value.Matrix matrix = (Value.Matrix) result.value();
      long most = matrix.series().stream().mapToLong(QueryMemoryTest::bytesMax).sum() + 21 * 16;
      most += result.warnings().stream().mapToLong(Annotation::memoryBytes).sum();
      most += result.infos().stream().mapToLong(Annotation::memoryBytes).sum();
      assertThat(result.stats().resultBytes()).as(query).isBetween(0L, most);
    }
  }

  private static long bytesMax(Points points) {
    Labels labels = points.labels();
    long each = points.hasHistograms() ? HISTOGRAM_BYTES_MAX : 16;
    return SERIES_BYTES_MAX + labels.canonical().length + each * points.count();
  }
}

package io.rafttsdb.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.shard.ChunksHead;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.Blocks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What reads answer that meet damage on this node, or an engine that was just replaced. */
class UnreadableTest {
  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final String[] QUERY = {"query=sum(count_over_time(m[90m]))", "time=1700000000"};

  @TempDir private Path directory;

  private ShardState engine(String name) throws IOException {
    Path chunks = directory.resolve(name);
    ShardState state = ShardState.empty(new ChunksHead(chunks, Runnable::run), Blocks.NONE);
    Shard tsdb = new Shard(state);
    tsdb.configure(new Settings(RANGE_MS, 0));
    SampleBatch.Builder batch = new SampleBatch.Builder().series(Labels.of("__name__", "m"));
    for (int i = 0; i < 300; i++) {
      batch.sample(ReadServer.NOW_MS - 15_000L * (299 - i), Double.doubleToRawLongBits(i));
    }
    tsdb.append(batch.build());
    tsdb.publish(1);
    return state;
  }

  private static Reads.Gate gate(Shard shard, Runnable opening) {
    return (demand, timeout) -> {
      opening.run();
      return new Reads.View(new ShardedStorage(List.of(shard)), demand.consistency(), 1_000, null);
    };
  }

  @Test
  void aQueryOnAStateThatIsBeingReplacedIsAnsweredByTheNext() throws Exception {
    ShardState state = engine("old");
    Shard shard = new Shard(state);
    shard.close();
    AtomicInteger opened = new AtomicInteger();
    Runnable installedAtTheThird =
        () -> {
          if (opened.incrementAndGet() == 3) {
            install(state);
          }
        };
    try (ReadServer server = new ReadServer(gate(shard, installedAtTheThird))) {
      HttpResponse<String> response = server.get("query", QUERY);
      assertThat(response.statusCode()).isEqualTo(200);
      assertThat(response.body()).contains("\"300\"");
      assertThat(opened).hasValue(3);
    } finally {
      shard.close();
    }
  }

  private void install(ShardState state) {
    try {
      state.install(engine("present"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void anEngineThatStaysClosedIsUnavailable() throws Exception {
    Shard closed = new Shard(engine("closed"));
    closed.close();
    try (ReadServer server = new ReadServer(gate(closed, () -> {}))) {
      HttpResponse<String> response = server.get("query", QUERY);
      assertThat(response.statusCode()).isEqualTo(503);
      assertThat(response.body()).contains("unavailable").contains("replaced");
    }
  }

  @Test
  void damagedChunksOfTheHeadAreUnavailable() throws Exception {
    try (Shard tsdb = new Shard(engine("damaged"));
        ReadServer server = new ReadServer(gate(tsdb, () -> {}))) {
      assertThat(tsdb.flushChunks()).isPositive();
      assertThat(server.get("query", QUERY).body()).contains("\"300\"");
      try (Stream<Path> files = Files.walk(directory.resolve("damaged"))) {
        Path file = files.filter(Files::isRegularFile).findFirst().orElseThrow();
        Files.write(file, new byte[(int) Files.size(file)], StandardOpenOption.WRITE);
      }
      HttpResponse<String> response = server.get("query", QUERY);
      assertThat(response.statusCode()).isEqualTo(503);
      assertThat(response.body()).contains("unavailable").contains("another node can answer");
    }
  }
}

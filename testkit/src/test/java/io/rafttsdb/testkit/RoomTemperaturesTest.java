package io.rafttsdb.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.testing.Integration;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Integration
class RoomTemperaturesTest {

  @RegisterExtension static final RaftTsdbExtension cluster = new RaftTsdbExtension();

  @Test
  void theWarmestRoomIsFound() throws Exception {
    Instant now = Instant.now();
    RemoteWriteRequest rooms =
        RemoteWriteRequest.of(List.of(room("a", now, 19.5), room("b", now, 21.5)));
    assertThat(cluster.client().write(rooms, Duration.ofSeconds(10)))
        .isEqualTo(new WriteOutcome.Acknowledged());

    QueryResult result = cluster.client().query("topk(1, room_celsius)", now, ReadOptions.DEFAULT);

    assertThat(result.value()).isEqualTo(new QueryResult.Vector(List.of(room("b", now, 21.5))));
  }

  private static TimeSeries room(String name, Instant time, double celsius) {
    return TimeSeries.of(
        Map.of("__name__", "room_celsius", "room", name), time.toEpochMilli(), celsius);
  }
}

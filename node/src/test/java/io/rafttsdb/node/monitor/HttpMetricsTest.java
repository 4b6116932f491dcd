package io.rafttsdb.node.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.Instruments.HttpMetrics;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HttpMetricsTest {

  @Test
  void unknownMethodsShareOneLabelValue() {
    Instruments instruments = new Instruments();
    HttpMetrics metrics = new HttpMetrics(instruments);
    for (String method : List.of("GET", "FETCH", "X", "get", "")) {
      metrics.answered(new HttpServer.Listener.Exchange(Router.NO_ROUTE, method, 404, 1, 0));
    }
    assertThat(requests(instruments, "other")).isEqualTo(4);
    assertThat(requests(instruments, "GET")).isOne();
    assertThat(requests(instruments, "FETCH")).isZero();
  }

  private static long requests(Instruments instruments, String method) {
    return instruments
        .counter(
            "raft_tsdb_http_requests_total",
            "HTTP requests answered.",
            "handler",
            Router.NO_ROUTE,
            "method",
            method,
            "code",
            "404")
        .getCount();
  }
}

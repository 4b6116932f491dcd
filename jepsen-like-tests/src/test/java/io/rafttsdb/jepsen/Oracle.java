package io.rafttsdb.jepsen;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.util.Map;

/** The Prometheus that a node is compared with, for the questions that explain a difference. */
@FunctionalInterface
interface Oracle {

  /** A range query if there is a step, else an instant query. */
  ApiAnswer ask(Map<String, String> parameters);

  default ApiAnswer ask(String query, long timeMs) {
    return ask(Map.of("query", query, "time", BigDecimal.valueOf(timeMs, 3).toPlainString()));
  }

  static Oracle at(HttpClient client, URI server) {
    return parameters -> {
      String path = parameters.containsKey("step") ? "/api/v1/query_range" : "/api/v1/query";
      try {
        return ApiAnswer.of(client, server, path, parameters);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException(e);
      }
    };
  }
}

package io.rafttsdb.node.api;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.RequestCanceled;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.promql.value.QueryException.QueryCanceled;
import io.rafttsdb.storage.api.QueryFailure.EngineClosed;
import io.rafttsdb.storage.api.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.api.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.api.QueryFailure.ReadCanceled;
import io.rafttsdb.storage.api.QueryFailure.UnreadableChunks;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Formats results and errors as Prometheus's HTTP API does. */
public final class PrometheusApi {

  public static final String TRUNCATED = "results truncated due to limit";

  private static final Logger log = LoggerFactory.getLogger(PrometheusApi.class);

  private PrometheusApi() {}

  @FunctionalInterface
  public interface Endpoint {
    HttpReply answer(HttpRequest request) throws ApiError, InterruptedException;
  }

  @FunctionalInterface
  public interface JsonWriter {
    void write(JsonOutput json) throws IOException;
  }

  /** A handler that reports errors in JSON, and runs on a platform thread if one is free. */
  public static Router.Handler handler(Endpoint endpoint) {
    return new JsonHandler(endpoint);
  }

  private record JsonHandler(Endpoint endpoint) implements Router.Handler {
    @Override
    public HttpReply handle(HttpRequest request) throws InterruptedException {
      try {
        return endpoint.answer(request);
      } catch (ApiError e) {
        return error(e);
      } catch (RuntimeException e) {
        ApiError error = ApiError.of(e);
        if (error.type() == ApiError.Type.INTERNAL) {
          log.error("{} {} failed", request.method(), request.path(), e);
        }
        return error(error);
      }
    }

    @Override
    public boolean computes() {
      return true;
    }
  }

  /** A handler that reports errors as plain text, for the endpoints where Prometheus does. */
  public static Router.Handler plainTextHandler(Endpoint endpoint) {
    return request -> {
      try {
        return endpoint.answer(request);
      } catch (ApiError e) {
        return plainText(e);
      } catch (LimitExceeded e) {
        return HttpReply.text(400, String.valueOf(e.getMessage()));
      } catch (MemoryRefused
          | QueryOvertaken
          | MissingBlock
          | UnreadableChunks
          | EngineClosed
          | RequestCanceled
          | ReadCanceled
          | QueryCanceled e) {
        return plainText(ApiError.of(e));
      }
    };
  }

  /** A streamed result without warnings. */
  public static HttpReply success(JsonWriter data) {
    return success(data, List.of(), List.of());
  }

  public static HttpReply success(JsonWriter data, List<String> warnings, List<String> infos) {
    return streamed(json -> {
      data.write(json.open().field("status", "success").key("data"));
      if (!warnings.isEmpty()) {
        json.key("warnings").strings(warnings);
      }
      if (!infos.isEmpty()) {
        json.key("infos").strings(infos);
      }
      json.close();
    });
  }

  public static HttpReply streamed(JsonWriter body) {
    return HttpReply.streamed(
        200,
        HttpReply.JSON,
        out -> {
          JsonOutput json = new JsonOutput(out);
          body.write(json);
          json.flush();
        });
  }

  public static HttpReply error(ApiError error) {
    byte[] body =
        JsonOutput.bytes(json -> {
          json.open().field("status", "error").field("errorType", error.type().text());
          json.field("error", String.valueOf(error.getMessage())).close();
        });
    return retryable(error, HttpReply.of(error.type().status(), HttpReply.JSON, body));
  }

  public static HttpReply plainText(ApiError e) {
    return retryable(e, HttpReply.text(e.type().status(), String.valueOf(e.getMessage())));
  }

  private static HttpReply retryable(ApiError error, HttpReply reply) {
    return error.type() == ApiError.Type.UNAVAILABLE ? reply.withHeader("Retry-After", "1") : reply;
  }
}

package io.rafttsdb.client;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;

/** No node answered within the deadline. */
public final class ClusterUnavailable extends IOException {

  private static final long serialVersionUID = 1;

  ClusterUnavailable(String message) {
    super(message);
  }

  /** The call's response; throws if there is none. */
  static <B> HttpResponse<B> answerOf(NodeCalls.Ended<B> ended, Duration deadline)
      throws ClusterUnavailable {
    HttpResponse<B> response = ended.response();
    if (response == null) {
      throw new ClusterUnavailable(
          "no node answered within " + deadline + "; the last error: " + ended.lastError());
    }
    return response;
  }
}

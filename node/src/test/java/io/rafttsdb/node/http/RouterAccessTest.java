package io.rafttsdb.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RouterAccessTest {

  @ParameterizedTest
  @CsvSource({
    "HEAD, /api/v1/cluster/status, READ",
    "POST, /api/v1/cluster/status, ADMIN",
    "GET, /api/v1/cluster/unknown, ADMIN",
    "GET, /api/v1/write, SEND",
    "DELETE, /rules, WRITE_OWN",
    "GET, /unknown, USER",
    "POST, /-/unknown, ANYONE"
  })
  void aRequestWithoutAHandlerNeedsTheReleasedRole(String method, String path, Access expected) {
    Router.Handler handler = _ -> HttpReply.noContent();
    Router router =
        Router.builder()
            .get("/api/v1/cluster/status", Access.READ, handler)
            .get("/rules", Access.READ, handler)
            .post("/api/v1/write", Access.SEND, handler)
            .build();

    assertThat(router.access(method, path)).isEqualTo(expected);
  }
}

package io.rafttsdb.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.Router;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RouteAccessTest {

  private static Router router;

  @BeforeAll
  static void takeTheRoutesOfANode(@TempDir Path directory) throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      router = nodes.router(0);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "GET,     /-/ready,                              ANYONE",
    "GET,     /-/healthy,                            ANYONE",
    "OPTIONS, /api/v1/query,                         ANYONE",
    "GET,     /api/v1/query,                         READ_OWN",
    "POST,    /api/v1/query_range,                   READ_OWN",
    "POST,    /api/v1/read,                          READ_OWN",
    "GET,     /metrics,                              READ",
    "GET,     /federate,                             READ_OWN",
    "GET,     /nowhere,                              USER",
    "POST,    /api/v1/write,                         SEND",
    "POST,    /api/v1/otlp/v1/metrics,               SEND",
    "POST,    /opentelemetry.proto.collector.metrics.v1.MetricsService/Export, SEND",
    "POST,    /api/v1/import/prometheus,             SEND",
    "POST,    /write,                                SEND",
    "POST,    /api/v2/write,                         SEND",
    "POST,    /query,                                SEND",
    "HEAD,    /ping,                                 ANYONE",
    "GET,     /health,                               ANYONE",
    "GET,     /api/v1/cluster/status,                READ",
    "HEAD,    /api/v1/cluster/members,               READ",
    "GET,     /api/v1/cluster/settings,              READ",
    "GET,     /api/v1/cluster/blocks,                READ",
    "GET,     /api/v1/cluster/blocks/built,          ADMIN",
    "GET,     /,                                     PAGE",
    "POST,    /api/v1/cluster/settings,              ADMIN",
    "DELETE,  /api/v1/cluster/members/node1,         ADMIN",
    "GET,     /api/v1/cluster/members/node1/status,  READ",
    "POST,    /api/v1/cluster/members,               ADMIN",
    "GET,     /api/v1/cluster/snapshot,              ADMIN",
    "GET,     /api/v1/cluster/bootstrap/identity,    ADMIN",
    "POST,    /api/v1/cluster/bootstrap/prepare,     ADMIN",
    "POST,    /api/v1/admin/tsdb/delete_series,      ADMIN_OWN",
    "GET,     /api/v1/admin/tsdb/upload,             ADMIN",
    "GET,     /api/v1/rules,                         READ_OWN",
    "GET,     /config/v1/rules,                      READ_OWN",
    "GET,     /rules/a/b,                            READ_OWN",
    "POST,    /config/v1/rules/a,                    WRITE_OWN",
    "PUT,     /rules/a,                              WRITE_OWN",
    "DELETE,  /config/v1/rules/a/b,                  WRITE_OWN",
    "PUT,     /api/v1/cluster/tenant-rules/t/a,      ADMIN",
    "POST,    /api/v1/cluster/read,                  NODES",
    "POST,    /api/v1/cluster/healing,               NODES",
    "PATCH,   /api/v1/cluster/settings,              ADMIN",
  })
  void eachRouteDeclaresItsCallers(String method, String path, Access access) {
    assertThat(router.access(method, path)).isEqualTo(access);
  }
}

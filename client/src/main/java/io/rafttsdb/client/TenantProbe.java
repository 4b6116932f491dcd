package io.rafttsdb.client;

import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

/**
 * Finds out whether a cluster keeps tenants apart. One that does not ignores a client's tenant, and
 * would apply its deletes to everybody.
 *
 * <p>The probe names two tenants. A cluster with tenants refuses that with 400 before it looks for
 * the route, and any other answers 404. This works with every release, and for every user, whereas
 * a sender or a tenant may not read the settings. Thread-safe.
 */
final class TenantProbe {

  static final String HEADER = "X-Scope-OrgID";

  private static final String NO_ROUTE = "/api/v1/tenant-probe";
  private static final int PRECONDITION_FAILED = 412;

  private final String tenant;

  /** Once is enough: a cluster's tenant_label can't be cleared. */
  private volatile boolean hasPassed;

  TenantProbe(Credentials credentials) {
    this.tenant = credentials.tenant().orElse("");
    this.hasPassed = tenant.isEmpty();
  }

  boolean hasPassed() {
    return hasPassed;
  }

  /** The transport adds the header a second time. */
  HttpRequest.Builder request(URI node) {
    return HttpRequest.newBuilder(ClientOptions.resolve(node, NO_ROUTE)).header(HEADER, tenant);
  }

  /** Throws {@link RequestRefused} unless the answer proves that the cluster has tenants. */
  void judge(HttpResponse<byte[]> answer) {
    int status = answer.statusCode();
    String text = NodeCalls.text(answer.body());
    if (status == 400 && text.contains("expected the header " + HEADER + " once")) {
      hasPassed = true;
    } else if (status / 100 == 4 && status != 404) { // such as a wrong secret
      throw new RequestRefused(status, text);
    } else {
      throw RequestRefused.byClient(
          PRECONDITION_FAILED,
          "the cluster has no tenants, so a request for tenant "
              + tenant
              + " would reach everybody's data; nothing was read or changed. Set tenant_label (docs/tenants.md), or choose no tenant");
    }
  }
}

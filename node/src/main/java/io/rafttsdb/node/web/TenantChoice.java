package io.rafttsdb.node.web;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.AccessCheck.Pass;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.http.TenantCheck;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The page's user, and the tenants among which it may choose.
 *
 * @param label the setting tenant_label; empty if the cluster has no tenants
 * @param tenants empty for an unrestricted user; {@link TenantCheck#ANY} stands for each one
 * @param user empty if the cluster has no users
 * @param userLabel as {@code NAME=VALUE}, if the user is restricted to a label that is no tenant's
 */
public record TenantChoice(
    String label,
    List<String> tenants,
    String user,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) String userLabel) {

  public static void register(Router.Builder router, TenantCheck.Source setting) {
    router.get(
        "/api/v1/status/tenants",
        Access.PAGE,
        request -> answer(setting.label(), request.client().pass()));
  }

  private static HttpReply answer(@Nullable String label, Pass pass) {
    if (label == null) {
      return HttpReply.unavailable("this node does not know yet whether the cluster has tenants");
    }
    List<String> tenants =
        pass.tenant().isEmpty()
            ? pass.tenants().stream().sorted().toList()
            : List.of(pass.tenant());
    String userLabel = pass.tenant().isEmpty() ? Objects.toString(pass.label(), "") : "";
    return HttpReply.json(new TenantChoice(label, tenants, pass.user(), userLabel));
  }
}

package io.rafttsdb.node.http;

import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import java.util.List;
import java.util.Locale;

/**
 * Keeps the pages of other sites from changing anything through a visitor's browser, which reaches
 * private networks and repeats a password by itself.
 *
 * @param allowed origins in lower case, such as {@code https://tools.example.org}
 */
public record OtherSites(List<String> allowed) {

  public static final OtherSites NONE = new OtherSites(List.of());

  static final AccessCheck.Refusal REFUSAL =
      new AccessCheck.Refusal(
          403,
          "a page of another site may not change anything here: send a user's secret as a bearer token, or add the site to allowed-origins in the nodes' configuration");

  boolean refuses(HttpRequest head, Access needed, boolean hasUsers) {
    HttpHeaders headers = head.headers();
    String origin = headers.get("Origin", "").toLowerCase(Locale.ROOT);
    String site = headers.get("Sec-Fetch-Site");
    boolean isOwn =
        site != null
            ? site.equals("same-origin") || site.equals("none")
            : origin.isEmpty()
                || isOf(origin, headers.get("Host", ""))
                || isOf(origin, headers.get("X-Forwarded-Host", ""));
    if (isOwn || !mayChange(head, needed) || allowed.contains(origin)) {
      return false;
    }
    // The token has passed the access check, and a browser never adds one by itself.
    return hasUsers
        ? !headers.get("Authorization", "").matches("(?i)(bearer|token) .*")
        : needed != Access.SEND;
  }

  /**
   * Some GETs between nodes have effects, such as pinning a snapshot. InfluxDB's query has none.
   */
  private static boolean mayChange(HttpRequest head, Access needed) {
    String path = Connection.path(head);
    if (Router.onlyAsks(head.method().name())) {
      return needed.isAdministrative() && path.startsWith("/api/v1/cluster/");
    }
    return needed.isAdministrative() || (needed == Access.SEND && !path.equals("/query"));
  }

  private static boolean isOf(String origin, String host) {
    return origin.equalsIgnoreCase("http://" + host.replaceFirst(":80$", ""))
        || origin.equalsIgnoreCase("https://" + host.replaceFirst(":443$", ""));
  }
}

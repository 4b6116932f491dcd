package io.rafttsdb.node.http;

import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;

/** Tells a browser that opens a page from a program that calls the same path. */
final class Navigation {

  private Navigation() {}

  /**
   * Accepting HTML is not enough, since some HTTP libraries do so by default. Browsers send
   * Sec-Fetch-Mode only over HTTPS and to localhost, so Upgrade-Insecure-Requests counts too.
   */
  static boolean matches(HttpRequest head) {
    HttpHeaders headers = head.headers();
    return head.method().equals(HttpMethod.GET)
        && headers.get("Accept", "").contains("text/html")
        && (headers.get("Sec-Fetch-Mode", "").equals("navigate")
            || headers.contains("Upgrade-Insecure-Requests"));
  }
}

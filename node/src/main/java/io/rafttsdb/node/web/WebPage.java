package io.rafttsdb.node.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.UUID;

/**
 * {@code GET /}: the web UI, with queries and graphs, metrics, nodes and blocks. It uses only the
 * node's public API and loads nothing from other hosts. Its files are built from {@code ui/} and
 * packaged in the jar under {@code web/}.
 */
public final class WebPage {

  /** Blocks other origins and inline scripts, whatever a label may contain. */
  private static final String POLICY = "default-src 'self'; frame-ancestors 'self'";

  private static final String PAGE = "index.html";
  private static final String SCRIPT = "text/javascript; charset=utf-8";

  private static final Map<String, String> FILES =
      Map.of(
          PAGE,
          "text/html; charset=utf-8",
          "page.css",
          "text/css; charset=utf-8",
          "page.js",
          SCRIPT,
          "editor.js",
          SCRIPT,
          "worker.js",
          SCRIPT,
          "icon.svg",
          "image/svg+xml",
          "licenses.txt",
          HttpReply.TEXT);

  private WebPage() {}

  /** Registers the page and its files. Links to Prometheus's {@code /graph} open it too. */
  public static void register(Router.Builder router, boolean hasTls) {
    router
        .get("/", Access.PAGE, request -> file(PAGE, request))
        .get("/graph", Access.PAGE, request -> file(PAGE, request));
    FILES
        .keySet()
        .forEach(name -> router.get("/" + name, Access.PAGE, request -> file(name, request)));
    PrometheusPages.register(router, hasTls);
  }

  /** The browser revalidates by ETag on every load, since the node may have been upgraded. */
  private static HttpReply file(String name, HttpRequest request) throws IOException {
    try (InputStream in = WebPage.class.getResourceAsStream("/web/" + name)) {
      if (in == null) {
        throw new FileNotFoundException("web/" + name + " is not in the jar");
      }
      byte[] bytes = in.readAllBytes();
      String tag = "W/\"" + UUID.nameUUIDFromBytes(bytes) + "\"";
      HttpReply reply =
          tag.equals(request.header("If-None-Match"))
              ? HttpReply.of(304, "", "".getBytes(UTF_8))
              : HttpReply.of(200, FILES.getOrDefault(name, HttpReply.BINARY), bytes);
      return reply
          .withHeader("Content-Security-Policy", POLICY)
          .withHeader("Cache-Control", "no-cache")
          .withHeader("ETag", tag);
    }
  }
}

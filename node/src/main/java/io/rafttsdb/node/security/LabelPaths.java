package io.rafttsdb.node.security;

import java.util.Set;
import java.util.regex.Pattern;

/**
 * What somebody may ask who is restricted to a label. Everything else is refused to him, so that a
 * new endpoint is closed until it is listed here.
 */
final class LabelPaths {

  /**
   * These read through the request's restricted view of the storage, or add the label to the
   * selector.
   */
  private static final Set<String> OF_HIS_SERIES =
      Set.of(
          "/api/v1/query",
          "/api/v1/query_range",
          "/api/v1/query_exemplars",
          "/api/v1/series",
          "/api/v1/labels",
          "/api/v1/metadata",
          "/api/v1/read",
          "/api/v1/search/metric_names",
          "/api/v1/search/label_names",
          "/api/v1/search/label_values",
          "/federate",
          "/api/v1/admin/tsdb/delete_series");

  private static final Pattern LABEL_VALUES = Pattern.compile("/api/v1/label/[^/]+/values");

  /** These give every such user the same response, whatever is stored. */
  private static final Set<String> WITHOUT_DATA =
      Set.of(
          "/",
          "/graph",
          "/index.html",
          "/page.css",
          "/page.js",
          "/editor.js",
          "/worker.js",
          "/icon.svg",
          "/licenses.txt",
          "/api/v1/format_query",
          "/api/v1/parse_query",
          "/api/v1/features",
          "/api/v1/rules",
          "/api/v1/alerts",
          "/api/v1/alertmanagers",
          "/api/v1/notifications",
          "/api/v1/scrape_pools",
          "/api/v1/targets",
          "/api/v1/targets/metadata",
          "/api/v1/status/buildinfo",
          "/api/v1/status/walreplay");

  private LabelPaths() {}

  static boolean contains(String path) {
    return OF_HIS_SERIES.contains(path)
        || WITHOUT_DATA.contains(path)
        || LABEL_VALUES.matcher(path).matches();
  }
}

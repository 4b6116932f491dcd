package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.text.JsonObject;
import java.net.URLEncoder;
import java.time.Instant;
import java.util.SortedMap;

/**
 * An alert that waits to be sent. Its JSON is written only when it is sent, since the link repeats
 * the rule's whole expression in each alert.
 *
 * @param labels identify the alert to an Alertmanager
 * @param url the base of the link
 * @param validMs when a firing alert expires; a failed send is not retried after it
 */
record Notification(
    SortedMap<String, String> labels, Alert alert, String url, String expr, long validMs) {

  String json() {
    String link = url + "/graph?g0.expr=" + URLEncoder.encode(expr, UTF_8) + "&g0.tab=1";
    return new JsonObject()
        .with("labels", Alert.object(labels))
        .with("annotations", Alert.object(alert.annotations()))
        .with("startsAt", Instant.ofEpochMilli(alert.firedMs()))
        .with("endsAt", Instant.ofEpochMilli(alert.isActive() ? validMs : alert.resolvedMs()))
        .with("generatorURL", link)
        .toLine();
  }
}

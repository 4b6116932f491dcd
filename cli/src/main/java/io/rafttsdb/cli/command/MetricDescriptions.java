package io.rafttsdb.cli.command;

import io.rafttsdb.node.ingest.exposition.ExpositionParser.Family;
import io.rafttsdb.promql.ast.Quoting;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;

/** Sends the types, units and help texts of a text's metrics, once its samples are stored. */
public final class MetricDescriptions {

  private static final String PATH = "/api/v1/import/prometheus";
  private static final int TAKEN = 204;

  private MetricDescriptions() {}

  public static void send(List<Family> families, ClusterClient cluster)
      throws IOException, InterruptedException {
    if (families.isEmpty()) {
      return;
    }
    Answer answer =
        cluster
            .request("POST", PATH)
            .contentType("application/openmetrics-text")
            .body(BodyPublishers.ofString(text(families)))
            .send();
    if (answer.statusCode() != TAKEN) {
      throw new IOException(
          "stored all samples, but rejected the metric metadata (HELP, TYPE, UNIT); it"
              + " is safe to repeat the command if the samples have times: "
              + answer.body().strip());
    }
  }

  private static String text(List<Family> families) {
    StringBuilder text = new StringBuilder();
    for (Family family : families) {
      String name = " " + Quoting.exposition(family.name()) + " ";
      text.append("# TYPE").append(name).append(family.type().text()).append('\n');
      String help = Quoting.expositionEscaped(family.help());
      text.append("# HELP").append(name).append(help).append('\n');
      if (!family.unit().isEmpty()) {
        text.append("# UNIT").append(name).append(family.unit()).append('\n');
      }
    }
    return text.append("# EOF\n").toString();
  }
}

package io.rafttsdb.cli.command;

import static java.net.HttpURLConnection.HTTP_NO_CONTENT;

import io.rafttsdb.cli.terminal.Progress;
import java.io.IOException;
import java.time.Duration;

/** Has the cluster rewrite its blocks without their deleted samples. */
public final class BlockCleaning {

  private BlockCleaning() {}

  public static void await(ClusterClient cluster, CommandConsole console)
      throws IOException, InterruptedException {
    try (Progress _ = Progress.of(console.command(), Progress.Unit.TIME, 0)) {
      cluster
          .request("POST", "/api/v1/admin/tsdb/clean_tombstones")
          .asTenant(null) // tenants share blocks, and this deletes nothing more
          .within(Duration.ofDays(1))
          .send()
          .require(HTTP_NO_CONTENT);
    }
    console.say("The blocks have been rewritten without their deleted samples.");
  }
}

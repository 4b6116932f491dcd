package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import java.time.Duration;

/** Sends a write and classifies its outcome. */
interface WriteCall {

  /**
   * The result of a write.
   *
   * @param token makes the write visible to a later read; may be empty
   */
  record Written(Outcome outcome, String note, String token) {

    boolean isOk() {
      return outcome == Outcome.OK;
    }

    /** Whether a node refused the write permanently, in which case senders drop it. */
    boolean isRefused() {
      return note.startsWith("400 ");
    }
  }

  /** Of the node that is asked, or empty if the client library chooses it. */
  String name();

  Written write(RemoteWriteRequest request, Duration deadline) throws InterruptedException;

  /** Writes through the client library, which tries one node after another until the deadline. */
  record Library(RaftTsdbClient client) implements WriteCall {

    @Override
    public String name() {
      return "";
    }

    @Override
    public Written write(RemoteWriteRequest request, Duration deadline)
        throws InterruptedException {
      return switch (client.write(request, deadline)) {
        case WriteOutcome.Acknowledged() -> new Written(Outcome.OK, "", "");
        case WriteOutcome.Refused(int status, String text) ->
            new Written(Outcome.FAIL, status + " " + text, "");
        case WriteOutcome.Unknown(String error) -> new Written(Outcome.INFO, error, "");
      };
    }
  }
}

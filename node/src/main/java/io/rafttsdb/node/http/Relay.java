package io.rafttsdb.node.http;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Passes a request on to another node straight from the event loop, which saves the wake-ups of a
 * handler's thread. Must neither block nor compute for long.
 */
@FunctionalInterface
public interface Relay {

  /** Null leaves the request to the route's handler. */
  @Nullable CompletableFuture<Outcome> start(HttpRequest request);

  sealed interface Outcome {}

  /** The reply is sent from the event loop, so it must have no body. */
  record Answered(HttpReply reply) implements Outcome {}

  /** There is more to do, which this handler does on a thread. */
  record Unfinished(Router.Handler rest) implements Outcome {}
}

package io.rafttsdb.node.cluster.bootstrap;

import static io.rafttsdb.node.cluster.messages.PeerRoutes.IDENTITY;
import static io.rafttsdb.node.cluster.messages.PeerRoutes.INVITATION;
import static io.rafttsdb.node.cluster.messages.PeerRoutes.PREPARE;

import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.Invitation;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.PrepareAnswer;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.PrepareRequest;
import io.rafttsdb.node.cluster.messages.PeerRoutes;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.Router;
import java.io.IOException;

/**
 * The bootstrap protocol under {@code /api/v1/cluster/bootstrap}: {@code identity} returns the
 * node's identity, {@code prepare} asks it to prepare for an attempt, and {@code invitation} asks
 * it to join an existing cluster. A node that refuses replies 409 with the reason.
 */
public record BootstrapEndpoints(Bootstrap bootstrap) {

  public void register(Router.Builder router) {
    IDENTITY.register(router, _ -> IDENTITY.reply(bootstrap.identity()));
    PREPARE.register(router, request -> PREPARE.answer(request, this::prepare));
    INVITATION.register(router, request -> INVITATION.answer(request, this::invitation));
  }

  private HttpReply invitation(Invitation invitation) throws IOException, InterruptedException {
    if (bootstrap.whyUnreadable().isPresent()) {
      return HttpReply.unavailable("its data directory is damaged, and has not been emptied");
    }
    return bootstrap.accept(invitation) instanceof PrepareAnswer.Refused(String reason)
        ? HttpReply.text(409, reason)
        : INVITATION.reply(bootstrap.identity());
  }

  private HttpReply prepare(PrepareRequest asked) throws IOException {
    return switch (bootstrap.prepare(asked)) {
      case PrepareAnswer.Refused(String reason) -> HttpReply.text(409, reason);
      case PrepareAnswer.Ready(String incarnation, int knownVersion) ->
          PREPARE
              .reply(new Identity.Prepared(bootstrap.name(), incarnation, asked.attempt()))
              .withHeader(PeerRoutes.VERSION_HEADER, Integer.toString(knownVersion));
    };
  }
}

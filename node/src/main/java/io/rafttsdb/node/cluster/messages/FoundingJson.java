package io.rafttsdb.node.cluster.messages;

import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.Identity.ClusterMember;
import io.rafttsdb.node.cluster.identity.Identity.ClusterShape;
import io.rafttsdb.node.cluster.identity.StartHistory;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMark;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMessage;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.Invitation;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.PrepareRequest;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.config.ShardCounts;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.storage.api.ClusterVersions;
import java.io.IOException;
import java.util.List;
import java.util.UUID;

/**
 * The JSON of the messages by which a node founds, joins or returns to its cluster. They are mapped
 * by hand, since their shapes differ from their records', and a start should not wait for the
 * binder to load. Addresses are {@code HOST:PORT}.
 */
public final class FoundingJson {

  private FoundingJson() {}

  private static JsonObject json(MemberAddress member) {
    return new JsonObject()
        .with("name", member.name())
        .with("http", member.http())
        .with("raft", member.raft());
  }

  private static MemberAddress address(JsonObject json) throws IOException {
    return new MemberAddress(
        json.text("name"), Address.parse(json.text("http")), Address.parse(json.text("raft")));
  }

  private static JsonObject json(ClusterMember member) {
    return json(member.address()).with("incarnation", member.incarnation());
  }

  private static List<ClusterMember> members(JsonObject json) throws IOException {
    return json.list(
        "members", member -> new ClusterMember(address(member), member.text("incarnation")));
  }

  private static JsonObject with(ClusterShape shape, JsonObject json) {
    ShardCounts counts = shape.counts();
    JsonObject plain =
        json.with("blockRangeMs", shape.blockRangeMs()).with("shards", shape.shards());
    return counts.isOnAllNodes()
        ? plain
        : plain.with("splitInto", counts.shards()).with("replicas", counts.replicas());
  }

  private static ClusterShape shape(JsonObject json) throws IOException {
    long rangeMs = json.number("blockRangeMs");
    return json.has("replicas")
        ? new ClusterShape(
            rangeMs, new ShardCounts((int) json.number("splitInto"), (int) json.number("replicas")))
        : new ClusterShape(rangeMs, (int) json.number("shards"));
  }

  public static JsonObject of(Identity identity) {
    JsonObject json = new JsonObject().with("name", identity.name());
    return switch (identity) {
      case Identity.Empty _ -> json.with("state", "empty");
      case Identity.Prepared(_, String incarnation, String attempt) ->
          json.with("state", "prepared").with("incarnation", incarnation).with("attempt", attempt);
      case Identity.Joined joined ->
          with(joined.shape(), json.with("state", "joined").with("cluster", joined.clusterId()))
              .with("members", joined.members(), FoundingJson::json)
              .with("origin", joined.origin())
              .with("foundersVersion", joined.foundersVersion());
      case Identity.Vacant(UUID cluster, _) ->
          json.with("state", "vacant").with("cluster", cluster);
      case Identity.Removed(UUID cluster, _, String incarnation) ->
          json.with("state", "removed").with("cluster", cluster).with("incarnation", incarnation);
    };
  }

  static Identity identity(JsonObject json) throws IOException {
    String name = json.text("name");
    return switch (json.text("state")) {
      case "empty" -> new Identity.Empty(name);
      case "prepared" ->
          new Identity.Prepared(name, json.text("incarnation"), json.text("attempt"));
      case "joined" ->
          new Identity.Joined(
              UUID.fromString(json.text("cluster")),
              name,
              shape(json),
              members(json),
              Identity.Origin.valueOf(json.text("origin")),
              json.has("foundersVersion")
                  ? (int) json.number("foundersVersion")
                  : ClusterVersions.NONE);
      case "vacant" -> new Identity.Vacant(UUID.fromString(json.text("cluster")), name);
      case "removed" ->
          new Identity.Removed(
              UUID.fromString(json.text("cluster")), name, json.text("incarnation"));
      default -> throw new IOException("unknown state of a node: " + json.text("state"));
    };
  }

  public static JsonObject of(PrepareRequest request) {
    return with(request.shape(), new JsonObject().with("attempt", request.attempt()))
        .with("members", request.members(), FoundingJson::json);
  }

  static PrepareRequest prepareRequest(JsonObject json) throws IOException {
    return new PrepareRequest(
        json.text("attempt"), json.list("members", FoundingJson::address), shape(json));
  }

  public static JsonObject of(Invitation invitation) {
    return with(invitation.shape(), new JsonObject().with("cluster", invitation.clusterId()))
        .with("node", json(invitation.node()))
        .with("members", invitation.members(), FoundingJson::json);
  }

  static Invitation invitation(JsonObject json) throws IOException {
    return new Invitation(
        UUID.fromString(json.text("cluster")),
        shape(json),
        address(json.object("node")),
        members(json));
  }

  private static JsonObject json(StartMark start) {
    return new JsonObject()
        .with("number", start.number())
        .with("id", start.id())
        .with("beats", start.beats());
  }

  private static StartMark start(JsonObject json) throws IOException {
    return new StartMark(json.number("number"), json.text("id"), json.number("beats"));
  }

  public static JsonObject of(StartMessage message) {
    StartMark remembered = message.remembered();
    return new JsonObject()
        .with("from", message.from())
        .with("starts", message.history().starts(), FoundingJson::json)
        .with("remembered", remembered == null ? null : json(remembered));
  }

  public static StartMessage startMessage(JsonObject json) throws IOException {
    return new StartMessage(
        json.text("from"),
        new StartHistory(json.list("starts", FoundingJson::start)),
        json.has("remembered") ? start(json.object("remembered")) : null);
  }
}

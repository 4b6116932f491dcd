package io.rafttsdb.node.cluster;

import io.rafttsdb.node.cluster.BootstrapEndpoints.BootstrapPeers.Invitation;
import io.rafttsdb.node.cluster.BootstrapEndpoints.BootstrapPeers.PrepareRequest;
import io.rafttsdb.node.cluster.Identity.ClusterMember;
import io.rafttsdb.node.cluster.Identity.ClusterShape;
import io.rafttsdb.node.cluster.StartsFile.StartHistory;
import io.rafttsdb.node.cluster.StartsFile.StartHistory.StartMark;
import io.rafttsdb.node.cluster.StartsFile.StartHistory.StartMessage;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.raft.ConsistencyReport;
import io.rafttsdb.raft.ConsistencyReport.StateHash;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Digest;
import io.rafttsdb.storage.model.BlockFile;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** The JSON form of the messages between nodes. Addresses are {@code HOST:PORT}. */
public final class PeerJson {

  private PeerJson() {}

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
    return json.with("blockRangeMs", shape.blockRangeMs()).with("shards", shape.shards());
  }

  private static ClusterShape shape(JsonObject json) throws IOException {
    return new ClusterShape(json.number("blockRangeMs"), (int) json.number("shards"));
  }

  static JsonObject of(Identity identity) {
    JsonObject json = new JsonObject().with("name", identity.name());
    return switch (identity) {
      case Identity.Empty _ -> json.with("state", "empty");
      case Identity.Prepared(_, String incarnation, String attempt) ->
          json.with("state", "prepared").with("incarnation", incarnation).with("attempt", attempt);
      case Identity.Joined joined ->
          with(joined.shape(), json.with("state", "joined").with("cluster", joined.clusterId()))
              .with("members", joined.members().stream().map(PeerJson::json).toList())
              .with("origin", joined.origin());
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
              Identity.Origin.valueOf(json.text("origin")));
      case "removed" ->
          new Identity.Removed(
              UUID.fromString(json.text("cluster")), name, json.text("incarnation"));
      default -> throw new IOException("unknown state of a node: " + json.text("state"));
    };
  }

  static JsonObject of(PrepareRequest request) {
    return with(request.shape(), new JsonObject().with("attempt", request.attempt()))
        .with("members", request.members().stream().map(PeerJson::json).toList());
  }

  static PrepareRequest prepareRequest(JsonObject json) throws IOException {
    return new PrepareRequest(
        json.text("attempt"), json.list("members", PeerJson::address), shape(json));
  }

  static JsonObject of(Invitation invitation) {
    return with(invitation.shape(), new JsonObject().with("cluster", invitation.clusterId()))
        .with("node", json(invitation.node()))
        .with("members", invitation.members().stream().map(PeerJson::json).toList());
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

  static JsonObject of(StartMessage message) {
    StartMark remembered = message.remembered();
    return new JsonObject()
        .with("from", message.from())
        .with("starts", message.history().starts().stream().map(PeerJson::json).toList())
        .with("remembered", remembered == null ? null : json(remembered));
  }

  static StartMessage startMessage(JsonObject json) throws IOException {
    return new StartMessage(
        json.text("from"),
        new StartHistory(json.list("starts", PeerJson::start)),
        json.has("remembered") ? start(json.object("remembered")) : null);
  }

  static JsonObject of(ConsistencyReport report) {
    return new JsonObject()
        .with("appliedIndex", report.appliedIndex())
        .with("settledIndex", report.settledIndex())
        .with(
            "hashes",
            report.hashes().stream()
                .map(state ->
                    new JsonObject()
                        .with("index", state.index())
                        .with("name", state.name())
                        .with("sha256", state.hash()))
                .toList());
  }

  static ConsistencyReport consistencyReport(JsonObject json) throws IOException {
    return new ConsistencyReport(
        json.number("appliedIndex"),
        json.number("settledIndex"),
        json.list(
            "hashes",
            state ->
                new StateHash(
                    state.number("index"),
                    Ulid.parse(state.text("name")),
                    Digest.of(HexFormat.of().parseHex(state.text("sha256"))))));
  }

  public static JsonObject withFacts(JsonObject block, BlockFacts facts) {
    return block
        .with("sizeBytes", facts.sizeBytes())
        .with("series", facts.series())
        .with("chunks", facts.chunks())
        .with("samples", facts.samples())
        .with("checksum", facts.checksum());
  }

  public static BlockFacts facts(JsonObject block) throws IOException {
    return new BlockFacts(
        Digest.of(HexFormat.of().parseHex(block.text("checksum"))),
        block.number("sizeBytes"),
        block.number("series"),
        block.number("chunks"),
        block.number("samples"));
  }

  static JsonObject ofBuilt(Map<Ulid, BlockFacts> built) {
    List<JsonObject> blocks = new ArrayList<>();
    new TreeMap<>(built)
        .forEach(
            (ulid, facts) -> blocks.add(withFacts(new JsonObject().with("ulid", ulid), facts)));
    return new JsonObject().with("blocks", blocks);
  }

  static Map<Ulid, BlockFacts> built(JsonObject json) throws IOException {
    Map<Ulid, BlockFacts> built = new TreeMap<>();
    json.list("blocks", block -> built.put(Ulid.parse(block.text("ulid")), facts(block)));
    return built;
  }

  static JsonObject ofFiles(List<BlockFile> files) {
    return new JsonObject()
        .with(
            "files",
            files.stream()
                .map(file ->
                    new JsonObject().with("name", file.name()).with("sizeBytes", file.sizeBytes()))
                .toList());
  }

  static List<BlockFile> files(JsonObject json) throws IOException {
    return json.list("files", file -> new BlockFile(file.text("name"), file.number("sizeBytes")));
  }
}

package io.rafttsdb.node.cluster.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.cluster.identity.CheckedText;
import io.rafttsdb.node.cluster.identity.CheckedText.Malformed;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.Identity.ClusterMember;
import io.rafttsdb.node.cluster.identity.Identity.ClusterShape;
import io.rafttsdb.node.cluster.identity.Identity.IdentityText;
import io.rafttsdb.node.cluster.identity.StartHistory;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMark;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMessage;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.Invitation;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.PrepareRequest;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.config.ShardCounts;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.raft.check.ConsistencyReport;
import io.rafttsdb.raft.check.ConsistencyReport.StateHash;
import io.rafttsdb.storage.api.BlockFile;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The encodings of one type of message between nodes: {@link PeerJson}, or {@link EarlierText} for
 * nodes of the first release. Those send no {@code Accept: application/json} and reject JSON
 * requests, which are then repeated as text.
 */
public record PeerMessage<T>(
    Function<T, JsonObject> toJson,
    JsonObject.Reader<T> fromJson,
    Function<T, byte[]> toText,
    CheckedText.Reader<byte[], T> fromText) {

  /** Far more than a request with all members, or with all remembered starts, takes. */
  private static final int REQUEST_BYTES_MAX = 64 << 10;

  public static final PeerMessage<Identity> IDENTITY =
      new PeerMessage<>(
          PeerJson::of, PeerJson::identity, IdentityText::encode, IdentityText::decode);
  public static final PeerMessage<PrepareRequest> PREPARE =
      new PeerMessage<>(
          PeerJson::of, PeerJson::prepareRequest, EarlierText::of, EarlierText::prepareRequest);
  public static final PeerMessage<Invitation> INVITATION =
      new PeerMessage<>(
          PeerJson::of, PeerJson::invitation, EarlierText::of, EarlierText::invitation);
  public static final PeerMessage<ConsistencyReport> CONSISTENCY =
      new PeerMessage<>(
          PeerJson::of,
          PeerJson::consistencyReport,
          EarlierText::of,
          EarlierText::consistencyReport);
  public static final PeerMessage<Map<Ulid, BlockFacts>> BUILT_BLOCKS =
      new PeerMessage<>(
          PeerJson::ofBuilt, PeerJson::built, EarlierText::ofBuilt, EarlierText::built);
  public static final PeerMessage<List<BlockFile>> BLOCK_FILES =
      new PeerMessage<>(
          PeerJson::ofFiles, PeerJson::files, EarlierText::ofFiles, EarlierText::files);

  byte[] json(T message) {
    return toJson.apply(message).toBytes();
  }

  byte[] text(T message) {
    return toText.apply(message);
  }

  /** The body of another node's request, checked for its size before anybody parses it. */
  public static byte[] body(HttpRequest request) throws IOException {
    int length = request.body().length;
    if (length > REQUEST_BYTES_MAX) {
      throw new IOException("expected at most " + REQUEST_BYTES_MAX + " bytes, got " + length);
    }
    return request.body();
  }

  public T read(@Nullable String type, byte[] message) throws IOException {
    if (type != null && type.startsWith(HttpReply.JSON)) {
      return JsonObject.parse(message, fromJson);
    }
    try {
      return fromText.read(message);
    } catch (Malformed | IllegalArgumentException e) {
      throw new IOException(
          "can't read a message from another node; check that both run compatible"
              + " releases. The message "
              + e.getMessage(),
          e);
    }
  }

  /** Replies in the encoding that the requesting node understands. */
  public HttpReply reply(HttpRequest request, T answer) {
    String accepted = request.header("Accept");
    return accepted != null && accepted.contains(HttpReply.JSON)
        ? HttpReply.of(200, HttpReply.JSON, json(answer))
        : HttpReply.of(200, HttpReply.TEXT, text(answer));
  }

  private static Digest digest(String hex) {
    return Digest.of(HexFormat.of().parseHex(hex));
  }

  /**
   * The text messages of the first release (a08e595), whose nodes neither send nor ask for JSON and
   * reject it with 400. This can go once no cluster is upgraded from that release any more, except
   * that {@code raft-tsdb verify} reads the text of {@code /api/v1/cluster/check} from nodes of
   * every version.
   */
  static final class EarlierText {

    private static final int BLOCKS_MAX = 10_000; // more than can be pending at once
    private static final int FILES_MAX = 10_000; // more than a block has: a segment is 512 MiB
    private static final Pattern FILE = Pattern.compile("(\\d{1,18}) (\\S{1,64})");

    private EarlierText() {}

    static byte[] of(PrepareRequest request) {
      CheckedText text =
          request.shape().in(new CheckedText("prepare").with("attempt", request.attempt()));
      request.members().forEach(member -> text.with("member", IdentityText.addressLine(member)));
      return text.toBytes();
    }

    static PrepareRequest prepareRequest(byte[] bytes) throws Malformed {
      CheckedText text = CheckedText.parse("prepare", bytes);
      List<MemberAddress> members = text.all("member", IdentityText::addressOf);
      return new PrepareRequest(text.one("attempt"), members, ClusterShape.from(text));
    }

    static byte[] of(Invitation invitation) {
      CheckedText text =
          invitation
              .shape()
              .in(new CheckedText("invitation").with("cluster", invitation.clusterId()))
              .with("node", IdentityText.addressLine(invitation.node()));
      invitation.members().forEach(member -> text.with("member", IdentityText.memberLine(member)));
      return text.toBytes();
    }

    static Invitation invitation(byte[] bytes) throws Malformed {
      CheckedText text = CheckedText.parse("invitation", bytes);
      return new Invitation(
          UUID.fromString(text.one("cluster")),
          ClusterShape.from(text),
          IdentityText.addressOf(text.one("node")),
          text.all("member", IdentityText::memberOf));
    }

    /** {@code state = INDEX NAME SHA256} for each hash, oldest first. */
    static byte[] of(ConsistencyReport report) {
      CheckedText text =
          new CheckedText("check")
              .with("applied", report.appliedIndex())
              .with("settled", report.settledIndex());
      for (StateHash state : report.hashes()) {
        text.with("state", state.index() + " " + state.name() + " " + state.hash());
      }
      return text.toBytes();
    }

    static ConsistencyReport consistencyReport(byte[] bytes) throws Malformed {
      CheckedText text = CheckedText.parse("check", bytes);
      List<StateHash> hashes = text.all("state", EarlierText::stateHash);
      return new ConsistencyReport(
          Long.parseLong(text.one("applied")), Long.parseLong(text.one("settled")), hashes);
    }

    private static StateHash stateHash(String line) throws Malformed {
      String[] words = line.split(" ", -1);
      if (words.length != 3) {
        throw new Malformed("has an invalid state \"" + line + "\"");
      }
      return new StateHash(Long.parseLong(words[0]), Ulid.parse(words[1]), digest(words[2]));
    }

    /** A line {@code ULID SHA256 BYTES SERIES CHUNKS SAMPLES} for each block. */
    static byte[] ofBuilt(Map<Ulid, BlockFacts> built) {
      StringBuilder text = new StringBuilder();
      new TreeMap<>(built)
          .forEach((ulid, facts) ->
              text.append(ulid + " " + facts.checksum() + " " + facts.sizeBytes())
                  .append(
                      " " + facts.series() + " " + facts.chunks() + " " + facts.samples() + "\n"));
      return text.toString().getBytes(UTF_8);
    }

    static Map<Ulid, BlockFacts> built(byte[] bytes) throws Malformed {
      Map<Ulid, BlockFacts> built = new TreeMap<>();
      for (String line : new String(bytes, UTF_8).lines().toList()) {
        String[] fields = line.split(" ", -1);
        if (fields.length != 6 || built.size() == BLOCKS_MAX) {
          throw new Malformed("has an invalid block \"" + line + "\"");
        }
        built.put(
            Ulid.parse(fields[0]),
            new BlockFacts(
                digest(fields[1]),
                Long.parseLong(fields[2]),
                Long.parseLong(fields[3]),
                Long.parseLong(fields[4]),
                Long.parseLong(fields[5])));
      }
      return built;
    }

    /** A line {@code SIZE NAME} for each file of a block. */
    static byte[] ofFiles(List<BlockFile> files) {
      StringBuilder text = new StringBuilder();
      files.forEach(
          file -> text.append(file.sizeBytes()).append(' ').append(file.name()).append('\n'));
      return text.toString().getBytes(UTF_8);
    }

    static List<BlockFile> files(byte[] bytes) throws Malformed {
      List<BlockFile> files = new ArrayList<>();
      for (String line : new String(bytes, UTF_8).lines().toList()) {
        Matcher file = FILE.matcher(line);
        if (!file.matches() || files.size() == FILES_MAX) {
          throw new Malformed("has an invalid file \"" + line + "\"");
        }
        files.add(new BlockFile(file.group(2), Long.parseLong(file.group(1))));
      }
      return files;
    }
  }

  /** The JSON form of the messages between nodes. Addresses are {@code HOST:PORT}. */
  public static final class PeerJson {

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
              rangeMs,
              new ShardCounts((int) json.number("splitInto"), (int) json.number("replicas")))
          : new ClusterShape(rangeMs, (int) json.number("shards"));
    }

    public static JsonObject of(Identity identity) {
      JsonObject json = new JsonObject().with("name", identity.name());
      return switch (identity) {
        case Identity.Empty _ -> json.with("state", "empty");
        case Identity.Prepared(_, String incarnation, String attempt) ->
            json.with("state", "prepared")
                .with("incarnation", incarnation)
                .with("attempt", attempt);
        case Identity.Joined joined ->
            with(joined.shape(), json.with("state", "joined").with("cluster", joined.clusterId()))
                .with("members", joined.members(), PeerJson::json)
                .with("origin", joined.origin())
                .with("foundersVersion", joined.foundersVersion());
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
        case "removed" ->
            new Identity.Removed(
                UUID.fromString(json.text("cluster")), name, json.text("incarnation"));
        default -> throw new IOException("unknown state of a node: " + json.text("state"));
      };
    }

    public static JsonObject of(PrepareRequest request) {
      return with(request.shape(), new JsonObject().with("attempt", request.attempt()))
          .with("members", request.members(), PeerJson::json);
    }

    static PrepareRequest prepareRequest(JsonObject json) throws IOException {
      return new PrepareRequest(
          json.text("attempt"), json.list("members", PeerJson::address), shape(json));
    }

    public static JsonObject of(Invitation invitation) {
      return with(invitation.shape(), new JsonObject().with("cluster", invitation.clusterId()))
          .with("node", json(invitation.node()))
          .with("members", invitation.members(), PeerJson::json);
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
          .with("starts", message.history().starts(), PeerJson::json)
          .with("remembered", remembered == null ? null : json(remembered));
    }

    public static StartMessage startMessage(JsonObject json) throws IOException {
      return new StartMessage(
          json.text("from"),
          new StartHistory(json.list("starts", PeerJson::start)),
          json.has("remembered") ? start(json.object("remembered")) : null);
    }

    public static JsonObject of(ConsistencyReport report) {
      return new JsonObject()
          .with("appliedIndex", report.appliedIndex())
          .with("settledIndex", report.settledIndex())
          .with("hashes", report.hashes(), PeerJson::json);
    }

    private static JsonObject json(StateHash state) {
      return new JsonObject()
          .with("index", state.index())
          .with("name", state.name())
          .with("sha256", state.hash());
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
                      digest(state.text("sha256")))));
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
          digest(block.text("checksum")),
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
      return new JsonObject().with("files", files, PeerJson::json);
    }

    private static JsonObject json(BlockFile file) {
      return new JsonObject().with("name", file.name()).with("sizeBytes", file.sizeBytes());
    }

    static List<BlockFile> files(JsonObject json) throws IOException {
      return json.list("files", file -> new BlockFile(file.text("name"), file.number("sizeBytes")));
    }
  }
}

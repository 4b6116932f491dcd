package io.rafttsdb.node.cluster.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.rafttsdb.node.cluster.identity.CheckedText;
import io.rafttsdb.node.cluster.identity.CheckedText.Malformed;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.Identity.ClusterShape;
import io.rafttsdb.node.cluster.identity.Identity.IdentityText;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.Invitation;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.PrepareRequest;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.raft.check.ConsistencyReport;
import io.rafttsdb.raft.check.ConsistencyReport.StateHash;
import io.rafttsdb.storage.api.BlockFile;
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
 * The encodings of one type of message between nodes: JSON, or {@link EarlierText} for nodes of the
 * first release. Those send no {@code Accept: application/json} and reject JSON requests, which are
 * then repeated as text.
 */
public record PeerMessage<T>(
    Function<T, byte[]> toJson,
    JsonReader<T> fromJson,
    Function<T, byte[]> toText,
    CheckedText.Reader<byte[], T> fromText) {

  /** Far more than a request with all members, or with all remembered starts, takes. */
  private static final int REQUEST_BYTES_MAX = 64 << 10;

  public static final PeerMessage<Identity> IDENTITY =
      new PeerMessage<>(
          message -> FoundingJson.of(message).toBytes(),
          json -> JsonObject.parse(json, FoundingJson::identity),
          IdentityText::encode,
          IdentityText::decode);
  public static final PeerMessage<PrepareRequest> PREPARE =
      new PeerMessage<>(
          message -> FoundingJson.of(message).toBytes(),
          json -> JsonObject.parse(json, FoundingJson::prepareRequest),
          EarlierText::of,
          EarlierText::prepareRequest);
  public static final PeerMessage<Invitation> INVITATION =
      new PeerMessage<>(
          message -> FoundingJson.of(message).toBytes(),
          json -> JsonObject.parse(json, FoundingJson::invitation),
          EarlierText::of,
          EarlierText::invitation);
  public static final PeerMessage<ConsistencyReport> CONSISTENCY =
      new PeerMessage<>(
          report -> JsonRecords.toBytes(Check.of(report)),
          json -> JsonRecords.read(json, Check.class).report(),
          EarlierText::of,
          EarlierText::consistencyReport);
  public static final PeerMessage<Map<Ulid, BlockFacts>> BUILT_BLOCKS =
      new PeerMessage<>(
          built -> JsonRecords.toBytes(Built.of(built)),
          json -> JsonRecords.read(json, Built.class).byUlid(),
          EarlierText::ofBuilt,
          EarlierText::built);
  public static final PeerMessage<List<BlockFile>> BLOCK_FILES =
      new PeerMessage<>(
          files -> JsonRecords.toBytes(new FileList(files)),
          json -> JsonRecords.read(json, FileList.class).files(),
          EarlierText::ofFiles,
          EarlierText::files);

  @FunctionalInterface
  public interface JsonReader<T> {
    T read(byte[] json) throws IOException;
  }

  private record Check(long appliedIndex, long settledIndex, List<Hash> hashes) {
    record Hash(long index, Ulid name, Digest sha256) {}

    static Check of(ConsistencyReport report) {
      return new Check(
          report.appliedIndex(),
          report.settledIndex(),
          report.hashes().stream()
              .map(each -> new Hash(each.index(), each.name(), each.hash()))
              .toList());
    }

    ConsistencyReport report() {
      return new ConsistencyReport(
          appliedIndex,
          settledIndex,
          hashes.stream().map(each -> new StateHash(each.index, each.name, each.sha256)).toList());
    }
  }

  private record Built(List<One> blocks) {
    record One(Ulid ulid, @JsonUnwrapped BlockFacts facts) {}

    static Built of(Map<Ulid, BlockFacts> built) {
      return new Built(
          new TreeMap<>(built)
              .entrySet().stream().map(each -> new One(each.getKey(), each.getValue())).toList());
    }

    Map<Ulid, BlockFacts> byUlid() {
      Map<Ulid, BlockFacts> built = new TreeMap<>();
      blocks.forEach(each -> built.put(each.ulid, each.facts));
      return built;
    }
  }

  private record FileList(List<BlockFile> files) {}

  byte[] json(T message) {
    return toJson.apply(message);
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
      return fromJson.read(message);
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
}

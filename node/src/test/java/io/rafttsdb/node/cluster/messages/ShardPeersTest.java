package io.rafttsdb.node.cluster.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.cluster.replica.SnapshotEndpoints;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.PeerFilter;
import io.rafttsdb.node.http.PeerName;
import io.rafttsdb.node.http.PlainServer;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.http.ServerSecurity;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.ServedFiles;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.SnapshotTaker;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.snapshot.SnapshotManifest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Snapshots and blocks over real HTTP on loopback. */
class ShardPeersTest {

  private static final Ulid ULID = new Ulid(5, 6);
  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;

  @TempDir Path root;
  private final PeerTransport http = new PeerTransport(tls());
  private final ShardPeers source = new ShardPeers(http, new UUID(1, 2), 1, 0);
  private SnapshotManifest manifest;
  private Shard shard;
  private HttpServer server;
  private Member peer;
  private volatile Optional<ServedFiles> files = Optional.empty();

  /** Of the second shard, which the source asks for. */
  private Optional<ServedFiles> ofShard(io.rafttsdb.node.http.HttpRequest request) {
    String number = request.parameter("shard");
    return number == null || number.equals("1") ? files : Optional.empty();
  }

  /** By which the others are asked; null: none. */
  @Nullable SSLContext tls() {
    return null;
  }

  /** Of the server; null: none. */
  @Nullable ServerSecurity security() {
    return null;
  }

  private Shard open() throws IOException {
    return Shard.open(
        new Shard.Options(
            root,
            new UUID(1, 2),
            "test",
            () -> Long.MAX_VALUE,
            _ -> false,
            List::of,
            BlockPolicy.DEFAULT,
            Long.MAX_VALUE,
            new SnapshotTaker.Schedule(1, Duration.ZERO, Duration.ZERO, 1),
            List.of("node1-a 127.0.0.1:1 127.0.0.1:2"),
            Runnable::run,
            System::nanoTime));
  }

  /** The snapshot 3_40 of a Head and a block, whose random values take many buffers to send. */
  private void takeSnapshot() throws Exception {
    shard.configure(new Settings(RANGE_MS, 0));
    Random random = new Random(1);
    SampleBatch.Builder batch = new SampleBatch.Builder().series(Labels.of("__name__", "m"));
    for (long timeMs = 0; timeMs < 2 * RANGE_MS; timeMs += 100) {
      batch.sample(timeMs, random.nextLong());
    }
    var _ = shard.append(batch.build());
    assertThat(shard.cut(RANGE_MS, ULID)).isInstanceOf(CutResult.Done.class);
    shard.publish(39);
    assertThat(shard.blocks().keep()).isTrue();
    for (var each : shard.blocks().pendingFacts().entrySet()) {
      var _ = shard.built(each.getKey(), each.getValue()); // only then a snapshot has the block
    }
    shard.publish(40);
    long _ = shard.snapshots().takeLast(3, 40);
  }

  private byte[] ofSnapshot(String path) throws IOException {
    return Files.readAllBytes(root.resolve("snapshots/3_40").resolve(path));
  }

  @BeforeEach
  void start() throws Exception {
    shard = open();
    takeSnapshot();
    manifest = SnapshotManifest.decode(ofSnapshot(SnapshotManifest.FILE_NAME));
    files = Optional.of(shard.servedFiles());
    Router.Builder router = Router.builder();
    new SnapshotEndpoints(this::ofShard).register(router);
    PeerName name = new PeerName(new UUID(1, 2).toString(), "node1", "a");
    server = PlainServer.start(router.build(), security(), new PeerFilter(() -> name, _ -> {}));
    peer = new Member("node1", "a", "127.0.0.1:1", "127.0.0.1:" + server.address().getPort());
  }

  @AfterEach
  void stop() throws IOException {
    http.close();
    server.close(Duration.ofSeconds(1));
    shard.close();
  }

  @Test
  void manifestAndFilesArriveWholeAndFromAnyOffset() throws Exception {
    assertThat(SnapshotManifest.decode(source.of(peer).snapshotManifest())).isEqualTo(manifest);
    assertThat(SnapshotManifest.decode(source.of(peer).pinSnapshot())).isEqualTo(manifest);
    byte[] image = ofSnapshot("head");
    for (int offset : new int[] {0, 1, 65_536, image.length - 1}) {
      try (InputStream in = source.of(peer).openSnapshotFile("3_40", "head", offset)) {
        assertThat(in.readAllBytes()).isEqualTo(Arrays.copyOfRange(image, offset, image.length));
      }
    }
    assertThat(source.of(peer).blockFiles(ULID)).isEqualTo(manifest.blocks().getFirst().files());
    byte[] chunks = ofSnapshot("blocks/" + ULID + "/chunks/000001");
    assertThat(chunks.length).isGreaterThan(2 * HttpServer.BULK_BYTES);
    try (InputStream in = source.of(peer).openBlockFile(ULID, "chunks/000001", 0)) {
      assertThat(in.readAllBytes()).isEqualTo(chunks);
    }
    int last = chunks.length - 1;
    try (InputStream in = source.of(peer).openBlockFile(ULID, "chunks/000001", last)) {
      assertThat(in.readAllBytes()).containsExactly(chunks[last]);
    }
  }

  @Test
  void aMissingFileIsAnError() throws IOException {
    int end = ofSnapshot("head").length;
    assertThatThrownBy(() -> source.of(peer).openSnapshotFile("3_41", "head", 0))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("404");
    assertThatThrownBy(() -> source.of(peer).openSnapshotFile("3_40", "head", end))
        .hasMessageContaining("416");
    assertThatThrownBy(() -> source.of(peer).blockFiles(new Ulid(5, 7)))
        .hasMessageContaining("404");
    files = Optional.empty();
    assertThatThrownBy(() -> source.of(peer).snapshotManifest()).hasMessageContaining("503");
    assertThatThrownBy(() -> source.of(peer).blockFiles(ULID)).hasMessageContaining("404");
    assertThatThrownBy(() -> source.of(peer).openSnapshotFile("3_40", "head", 0))
        .hasMessageContaining("404");
  }

  private PeerReply get(String path, String... headers) throws Exception {
    PeerRequest request =
        PeerRequest.get(PeerAddress.of(new UUID(1, 2), peer), path, Duration.ofMinutes(1));
    return http.call(headers.length == 0 ? request : request.withHeader(headers[0], headers[1]));
  }

  @Test
  void onlyListedFilesAreServed() throws Exception {
    Files.writeString(root.resolve("secret"), "secret");
    String file = "/api/v1/cluster/snapshot/file?snapshot=";
    for (String bad :
        List.of(
            "3_40&path=../../secret",
            "3_40&path=..%2F..%2Fsecret",
            "3_40&path=" + root.resolve("secret"),
            "..&path=secret",
            "..%2F..&path=secret",
            "3_40&path=manifest",
            "3_40&path=head%00",
            "3_40&path=")) {
      assertThat(get(file + bad).status()).as(bad).isEqualTo(404);
    }
    assertThat(get(file + "3_40").status()).isEqualTo(400);
    String block = "/api/v1/cluster/block/";
    assertThat(get(block + "..%2F..%2Fsecret").status()).isEqualTo(400);
    assertThat(get(block + ULID + "/file").status()).isEqualTo(400);
    assertThat(get(block + ULID + "/file?name=../../../secret").status()).isEqualTo(404);
    assertThat(get(block + ULID + "/file?name=tombstones").status()).isEqualTo(404);
  }

  @Test
  void rangesOfOtherFormsGiveTheWholeFile() throws Exception {
    String path = "/api/v1/cluster/block/" + ULID + "/file?name=meta.json";
    String meta = new String(ofSnapshot("blocks/" + ULID + "/meta.json"), UTF_8);
    for (String range : List.of("bytes=0-1", "bytes=-1", "lines=1-", "bytes=1-,3-")) {
      PeerReply answer = get(path, "Range", range);
      assertThat(answer.status()).as(range).isEqualTo(200);
      assertThat(answer.body()).asString(UTF_8).isEqualTo(meta);
    }
    PeerReply part = get(path, "Range", "bytes=1-");
    assertThat(part.status()).isEqualTo(206);
    assertThat(part.header("Content-Range"))
        .isEqualTo("bytes 1-" + (meta.length() - 1) + "/" + meta.length());
    assertThat(part.body()).asString(UTF_8).isEqualTo(meta.substring(1));
  }
}

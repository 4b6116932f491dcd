package io.rafttsdb.node.cluster.messages;

import static io.rafttsdb.node.http.HttpStatus.OK;
import static io.rafttsdb.node.http.HttpStatus.PARTIAL_CONTENT;
import static io.rafttsdb.node.peer.PeerRoute.None.NONE;

import io.rafttsdb.command.Stamp;
import io.rafttsdb.node.cluster.messages.PeerRoutes.FileOfBlock;
import io.rafttsdb.node.cluster.messages.PeerRoutes.FileOfSnapshot;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.PeerStream;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.PeerReports;
import io.rafttsdb.raft.SnapshotSource;
import io.rafttsdb.raft.check.ConsistencyReport;
import io.rafttsdb.raft.check.DigestReport;
import io.rafttsdb.storage.api.BlockFile;
import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Fetches reports, snapshots and blocks from a shard's other replicas. The caller verifies them.
 */
public record ShardPeers(PeerTransport transport, UUID cluster, int shard, int foundersVersion)
    implements PeerReports, SnapshotSource {

  @Override
  public Map<Ulid, BlockFacts> builtBlocks(Member peer) throws IOException, InterruptedException {
    return ask(peer, PeerRoutes.BUILT, NONE).byUlid();
  }

  @Override
  public int knownVersion(Member peer) throws IOException, InterruptedException {
    return PeerClient.knownVersion(send(peer, PeerRoutes.BUILT, NONE));
  }

  @Override
  public ConsistencyReport checkReport(Member peer) throws IOException, InterruptedException {
    return ask(peer, PeerRoutes.CHECK, NONE).report();
  }

  @Override
  public DigestReport digestReport(Member peer, Stamp own)
      throws IOException, InterruptedException {
    return ask(peer, PeerRoutes.DIGEST, own).report();
  }

  @Override
  public RemoteShard of(Member peer) {
    return new RemoteShard() {
      @Override
      public String name() {
        return peer.name();
      }

      @Override
      public byte[] snapshotManifest() throws IOException, InterruptedException {
        return ask(peer, PeerRoutes.SNAPSHOT, false);
      }

      @Override
      public byte[] pinSnapshot() throws IOException, InterruptedException {
        return ask(peer, PeerRoutes.SNAPSHOT, true);
      }

      @Override
      public InputStream openSnapshotFile(String snapshot, String path, long offset)
          throws IOException, InterruptedException {
        return download(peer, PeerRoutes.SNAPSHOT_FILE, new FileOfSnapshot(snapshot, path), offset);
      }

      @Override
      public List<BlockFile> blockFiles(Ulid ulid) throws IOException, InterruptedException {
        return ask(peer, PeerRoutes.BLOCK, ulid).files();
      }

      @Override
      public boolean hasLost(Ulid ulid) throws IOException, InterruptedException {
        return new PeerClient(transport)
            .blocks(cluster, peer, shard)
            .missing()
            .contains(ulid.toString());
      }

      @Override
      public InputStream openBlockFile(Ulid ulid, String name, long offset)
          throws IOException, InterruptedException {
        return download(peer, PeerRoutes.BLOCK_FILE, new FileOfBlock(ulid, name), offset);
      }
    };
  }

  private <Q, A> A ask(Member peer, PeerRoute<Q, A> route, Q question)
      throws IOException, InterruptedException {
    PeerReply reply = send(peer, route, question);
    try {
      return route.read(reply);
    } catch (IOException e) {
      throw new IOException("invalid response from " + peer.name() + ": " + e.getMessage(), e);
    }
  }

  private <Q> PeerReply send(Member peer, PeerRoute<Q, ?> route, Q question)
      throws IOException, InterruptedException {
    PeerReply reply =
        route
            .with(ShardTable.SHARD_PARAMETER, shard)
            .send(transport, PeerAddress.of(cluster, peer), question);
    requireStatus(peer, route.message(question).path(), reply.status(), OK);
    return reply;
  }

  private <Q> InputStream download(Member peer, PeerRoute<Q, byte[]> route, Q file, long offset)
      throws IOException, InterruptedException {
    PeerRequest request =
        route
            .with(ShardTable.SHARD_PARAMETER, shard)
            .withHeader("Range", "bytes=" + offset + "-")
            .request(PeerAddress.of(cluster, peer), file);
    String path = request.target();
    PeerStream reply = transport.download(request);
    try {
      requireStatus(peer, path, reply.status(), PARTIAL_CONTENT);
      String range = reply.header("Content-Range");
      if (range == null || !range.startsWith("bytes " + offset + "-")) {
        throw new IOException(
            peer.name()
                + " sent the wrong byte range of "
                + path
                + ": expected one from offset "
                + offset
                + ", got "
                + range);
      }
      return reply;
    } catch (IOException e) {
      reply.close();
      throw e;
    }
  }

  private static void requireStatus(Member peer, String path, int status, int expected)
      throws IOException {
    if (status != expected) {
      throw new IOException(
          peer.name() + " answers " + path + " with " + status + ", expected " + expected);
    }
  }
}

package io.rafttsdb.node.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.testing.Slow;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The test asks a node for its shards over the network, as a node does that lacks them. */
@Slow
final class TurnsOfSharesTest {

  private static final int SHARDS = 6;
  private static final int TABLE_BYTES = 2 << 20;

  /** One turn without a base, as docs/format/head-image.md has it. */
  private static final byte[] TURN = {1, 1, 1, 1, 1, 0};

  private static String fullTable() {
    int count = TABLE_BYTES / (Long.BYTES + TURN.length);
    ByteBuffer rows = ByteBuffer.allocate(count * (Long.BYTES + TURN.length));
    for (int key = 0; key < count; key++) {
      rows.putLong(key).put(TURN);
    }
    return Base64.getEncoder().encodeToString(rows.array());
  }

  @Test
  void theFullTablesOfManyShardsAreSentAsOne(@TempDir Path root) throws Exception {
    try (NodesInProcess nodes =
            new NodesInProcess(root, 1, "admin-api = true, storage.free-bytes-margin = 1MiB");
        PeerTransport transport = new PeerTransport(null)) {
      nodes.startAll();
      nodes.scaleOut(SHARDS);
      ShardMap map = nodes.shards(0);
      ShardHolder holder = new ShardHolder(transport, map, map.self(), map.routes().shards());
      String turns = fullTable();
      var _ = holder.run(ShardJob.RESTORE, new ShardJob.RestoreOrder(1000, 999, turns));

      try (RemoteShares remote = new RemoteShares()) {
        var order = new ShardJob.ShareOrder(map.home().newUlid(), Backups.Extent.ALL);
        var shards = remote.order(holder, order).shards().values();
        assertThat(shards).hasSize(SHARDS);
        assertThat(shards.stream().map(ShardBackup::turns).filter(each -> !each.isEmpty()))
            .singleElement()
            .matches(turns::equals, "is the restored table");
      }
    }
  }
}

package io.rafttsdb.node.read;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ShardHistory;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;

/** What retention needs to know of one of so many shards. */
record ReadHistory(int shards) implements ShardOperation<ShardHistory> {
  static final String NAME = "history";

  private static final long BLOCK_BYTES = 64;

  static ReadHistory readRequest(WireReader in) throws IOException {
    return new ReadHistory(Math.max(1, in.count()));
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public ShardHistory run(ShardView view, RequestBudget budget) {
    ShardReader shard = view.unrestricted();
    Settings settings = shard.settings();
    if (settings == null) {
      throw ApiError.unavailable("the shard has no settings yet").unchecked();
    }
    Manifest manifest = shard.manifest();
    budget.charge(BLOCK_BYTES * manifest.parts().size());
    return ShardHistory.of(manifest, settings, shard.stats(), shard.cutUpToMs(), shards);
  }

  @Override
  public void writeRequest(WireWriter out) throws IOException {
    out.number(shards);
  }

  @Override
  public void writeResult(ShardHistory result, WireWriter out) throws IOException {
    write(result.beginning(), out);
    out.number(result.retentionMs()).number(result.retentionBytes());
    out.number(result.headMinMs()).number(result.headMaxMs());
    out.list(
        result.blocks(),
        block -> {
          out.bits(block.ulid().high()).bits(block.ulid().low());
          out.number(block.minMs()).number(block.endMs()).number(block.sizeBytes());
          out.flag(block.isLarge());
        });
  }

  @Override
  public ShardHistory readResult(WireReader in) throws IOException {
    return new ShardHistory(
        beginning(in),
        in.number(),
        in.number(),
        in.number(),
        in.number(),
        in.list(() ->
            new ShardHistory.Span(
                new Ulid(in.bits(), in.bits()), in.number(), in.number(), in.number(), in.flag())));
  }

  static void write(Beginning beginning, WireWriter out) throws IOException {
    out.list(beginning.steps(), step -> out.number(step.number()).number(step.upToMs()));
    out.number(beginning.atMs()).number(beginning.heldFromMs()).number(beginning.lostUpToMs());
  }

  static Beginning beginning(WireReader in) throws IOException {
    return new Beginning(
        in.list(() -> new Beginning.Step(in.number(), in.number())),
        in.number(),
        in.number(),
        in.number());
  }
}

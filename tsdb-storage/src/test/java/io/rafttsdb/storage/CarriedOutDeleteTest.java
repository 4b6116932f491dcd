package io.rafttsdb.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A block that is written anew lacks what was deleted: nobody hides it any more afterwards. */
class CarriedOutDeleteTest {

  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final Ulid PART = new Ulid(1, 1);
  private static final Ulid ANEW = new Ulid(2, 2);

  @TempDir private Path directory;

  @Test
  void aDeletedSeriesIsNotInTheNewBlock() throws Exception {
    Path blocks = Files.createDirectory(directory.resolve("blocks"));
    try (PartStore store = StrictStore.open(blocks)) {
      PartBuilder builder =
          new PartBuilder(
              store,
              new Compactor(new LocalDisk(), blocks, bytes -> {}),
              bytes -> {},
              () -> RANGE_MS);
      Shard tsdb = Shards.over(store);
      tsdb.configure(new Settings(RANGE_MS, 0));
      SampleBatch.Builder batch = new SampleBatch.Builder();
      for (String name : List.of("deleted", "kept")) {
        batch.series(Labels.of("__name__", name)).sample(1, 1).sample(2 * RANGE_MS, 1);
      }
      tsdb.append(batch.build());
      assertThat(tsdb.cut(RANGE_MS, PART)).isInstanceOf(CutResult.Done.class);
      tsdb.publish(1);
      BlockFacts built = builder.build(tsdb.manifest(), tsdb.state.published().parts().getFirst());
      assertThat(built.series()).isEqualTo(2);
      accepted(tsdb.built(PART, built));
      accepted(
          tsdb.delete(
              List.of(new Matcher(Matcher.Type.EQUAL, "__name__", "deleted")), 0, RANGE_MS));
      accepted(tsdb.compact(ANEW, List.of(PART)));
      tsdb.publish(2);
      assertThat(builder.build(tsdb.manifest(), tsdb.manifest().compactions().getFirst()).series())
          .isEqualTo(1);
      tsdb.close();
    }
  }

  private static void accepted(ManifestChange change) {
    assertThat(change).isInstanceOf(ManifestChange.Accepted.class);
  }
}

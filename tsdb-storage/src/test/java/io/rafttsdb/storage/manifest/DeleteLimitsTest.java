package io.rafttsdb.storage.manifest;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange.Accepted;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange.Refused;
import io.rafttsdb.storage.model.ClusterVersions;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeleteLimitsTest {

  private static final int OLD = ClusterVersions.DIGESTS;
  private static final int NEW = ClusterVersions.RECOVERY;
  private static final BlockFacts FACTS = new BlockFacts(new Digest(1, 2, 3, 4), 100, 1, 1, 1);

  /** The matchers of a delete that is encoded in exactly 1 MiB. */
  private static final List<Matcher> LARGE =
      List.of(new Matcher(Matcher.Type.EQUAL, "a", "é".repeat(((1 << 20) - 38) / 2)));

  private static final List<Matcher> SMALL = List.of(new Matcher(Matcher.Type.EQUAL, "a", "b"));

  private Manifest manifest = Manifest.EMPTY;
  private int names;

  private void accept(ManifestChange change) {
    assertThat(change.getClass()).isEqualTo(Accepted.class);
    manifest = ((Accepted) change).manifest();
  }

  private static String refusal(ManifestChange change) {
    return change instanceof Refused(String reason) ? reason : "accepted";
  }

  /** Block i is [i, i + 1). */
  private void enterBlocks(int count) {
    for (int i = 0; i < count; i++) {
      accept(manifest.enter(new Ulid(0, ++names), i, i + 1, FACTS));
    }
  }

  private void clean() {
    for (ManifestPart part : manifest.parts()) {
      if (!manifest.deletesOf(part).isEmpty()) {
        Ulid result = new Ulid(0, ++names);
        accept(manifest.compact(result, List.of(part.ulid())));
        accept(manifest.built(result, FACTS));
      }
    }
  }

  @Test
  void pendingDeletesAreAcceptedUpToTheLimit() {
    enterBlocks(1);
    int before = ManifestCodec.encode(manifest, OLD).length;
    for (int i = 0; i < 16; i++) {
      accept(DeleteLimits.apply(manifest, LARGE, 0, 0, NEW));
    }
    assertThat(DeleteLimits.pendingBytes(manifest))
        .isEqualTo(DeleteLimits.PENDING_BYTES_MAX)
        .isEqualTo(ManifestCodec.encode(manifest, OLD).length - before);

    assertThat(refusal(DeleteLimits.apply(manifest, SMALL, 0, 0, NEW))).contains("clean_tombst");
    assertThat(refusal(DeleteLimits.admit(manifest, SMALL, 0, 0, OLD))).contains("clean_tombst");
    assertThat(refusal(DeleteLimits.apply(manifest, SMALL, 0, 0, OLD)))
        .as("as nodes of earlier releases apply it")
        .isEqualTo("accepted");
    assertThat(refusal(DeleteLimits.apply(manifest, LARGE, 5, 9, NEW)))
        .as("a delete that touches no block")
        .isEqualTo("accepted");
    clean();
    accept(DeleteLimits.apply(manifest, LARGE, 0, 0, NEW));
  }

  @Test
  void beforeTheUpgradeNoDeleteIsProposedWhoseCopiesAnEarlierReleaseCouldNotRead() {
    enterBlocks(23);
    accept(DeleteLimits.admit(manifest, LARGE, 0, 99, OLD));
    accept(DeleteLimits.admit(manifest, LARGE, 0, 99, OLD));
    assertThat(refusal(DeleteLimits.admit(manifest, SMALL, 0, 99, OLD))).contains("upgrade all");

    clean();

    assertThat(refusal(DeleteLimits.admit(manifest, LARGE, 0, 99, OLD))).contains("upgrade all");
    accept(DeleteLimits.admit(manifest, LARGE, 0, 99, NEW));
  }

  @Test
  void deletesThatWereCarriedOutNeitherPileUpNorBlockNewOnes() {
    enterBlocks(40);
    for (int i = 0; i < 40; i++) {
      accept(DeleteLimits.apply(manifest, LARGE, i, i, NEW));
      clean();
    }

    assertThat(DeleteLimits.storedBytes(manifest)).isEqualTo(DeleteLimits.STORED_BYTES_MAX);
    assertThat(manifest.parts().subList(0, 8)).allMatch(part -> part.parents().isEmpty());
    assertThat(manifest.parts().subList(8, 40)).noneMatch(part -> part.parents().isEmpty());
    assertThat(ManifestCodec.decode(ManifestCodec.encode(manifest, NEW)).equals(manifest)).isTrue();
  }
}

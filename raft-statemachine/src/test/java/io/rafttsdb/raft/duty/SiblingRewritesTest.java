package io.rafttsdb.raft.duty;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.WriterVersion;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SiblingRewritesTest {

  private List<List<ManifestPart>> onNode = List.of();
  private long nanos;
  private final SiblingRewrites siblings = new SiblingRewrites(() -> onNode, () -> nanos);

  private static Ulid ulid(int block) {
    return new Ulid(1, block);
  }

  private static List<ManifestPart> blocks(int... numbers) {
    return IntStream.of(numbers)
        .mapToObj(i ->
            new ManifestPart(
                ulid(i),
                ManifestPart.Origin.HEAD,
                i,
                i + 1L,
                1,
                List.of(ulid(i)),
                0,
                List.of(),
                null,
                BlockEncoding.PROMETHEUS,
                WriterVersion.FIRST))
        .toList();
  }

  @Test
  void aChildWaitsOnlyForASiblingThatIsBehind() {
    onNode = List.of(blocks(), blocks(2, 3), blocks(1, 2, 3));
    assertThat(siblings.mayRewrite(ulid(1))).isTrue();
    assertThat(siblings.mayRewrite(ulid(2))).isFalse();

    onNode = List.of(blocks(), blocks(2, 3), blocks(2, 3));
    assertThat(siblings.mayRewrite(ulid(2))).isTrue();
  }

  @Test
  void theChildrenOfAnotherParentAreNotAwaited() {
    onNode = List.of(blocks(1, 2), blocks(3, 4));

    assertThat(siblings.mayRewrite(ulid(3))).isTrue();
  }

  @Test
  void aStuckSiblingIsAwaitedOnceAndAgainWhenItMovesOn() {
    onNode = List.of(blocks(1, 2, 3, 4));
    assertThat(siblings.mayRewrite(ulid(2))).isFalse();
    nanos += SiblingRewrites.WAIT_MAX.toNanos();
    assertThat(siblings.mayRewrite(ulid(2))).isTrue();
    assertThat(siblings.mayRewrite(ulid(3))).isTrue();

    onNode = List.of(blocks(2, 3, 4));
    assertThat(siblings.mayRewrite(ulid(4))).isFalse();
  }
}

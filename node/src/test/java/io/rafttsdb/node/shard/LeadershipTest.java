package io.rafttsdb.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class LeadershipTest {

  @Test
  void onlyLeadersOfTheSameShardAndTermAreRivals() {
    List<Leadership> claims =
        List.of(
            new Leadership("b", 0, 3),
            new Leadership("deposed", 0, 2),
            new Leadership("c", 1, 3),
            new Leadership("a", 0, 3));

    assertThat(Leadership.rivalsAmong(claims))
        .containsExactly("a and b each lead shard 0 in term 3");
    assertThat(Leadership.rivalsAmong(claims.subList(0, 3))).isEmpty();
  }
}

package io.rafttsdb.jepsen.nemesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class BlockCopiesTest {

  private final BlockCopies copies =
      new BlockCopies(
          Set.of("most", "half"),
          Map.of("a", _ -> true, "b", _ -> true, "c", "most"::equals, "d", _ -> false));

  @Test
  void halfOfTheVotersAreTooFew() {
    assertThatThrownBy(() -> copies.demandEnough(Set.of("most", "half"), List.of()))
        .hasMessageContaining("block half only on [a, b]");
  }

  @Test
  void aNewcomerNeedsABlockThatAMajorityHas() {
    assertThatThrownBy(() -> copies.demandEnough(Set.of("most"), List.of("d")))
        .hasMessageContaining("block most only on [a, b, c]");
  }

  @Test
  void blocksThatHaveGoneOrComeSinceAreNotJudged() {
    assertThat(copies.demandEnough(Set.of("most", "merged"), List.of("c"))).isOne();
  }
}

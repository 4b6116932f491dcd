package io.rafttsdb.node.read;

import static io.rafttsdb.node.read.ServedShard.SELECT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class FramesTest {

  @Test
  void everyDamagedByteAndEveryCutIsDetected() throws Exception {
    byte[] frames = new ServedShard(3, 5).frames(ServedShard.request(SELECT));
    for (int i = 0; i < frames.length; i++) {
      byte[] damaged = frames.clone();
      damaged[i] ^= (byte) (1 << (i % 8));
      for (byte[] bad : List.of(damaged, Arrays.copyOf(frames, i))) {
        assertThatThrownBy(() -> ServedShard.input(bad).readAllBytes())
            .isInstanceOf(IOException.class);
      }
    }
  }

  @Test
  void mutatedRequestsAndAnswersAreReadOrRefused() throws Exception {
    ShardReadTarget target = new ShardReadTarget();
    SplittableRandom random = new SplittableRandom(39);
    Set<Boolean> outcomes = new HashSet<>();
    for (byte[] seed : target.seeds()) {
      for (int i = 0; i < seed.length; i++) {
        byte[] input = seed.clone();
        input[i] = (byte) random.nextInt();
        outcomes.add(target.run(input));
      }
    }
    assertThat(outcomes).containsOnly(true, false);
  }
}

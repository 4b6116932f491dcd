package io.rafttsdb.node.ingest;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

class InterruptedWriteTest {
  @Test
  void anInterruptOfAPartIsNoInternalError() {
    Callable<WriteReply> interrupted =
        () -> {
          throw new InterruptedException();
        };
    assertThatThrownBy(() -> ShardWriter.concurrently(List.of(interrupted)))
        .isInstanceOf(InterruptedException.class);
  }
}

package io.rafttsdb.storage.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.NoSuchFileException;
import org.junit.jupiter.api.Test;

final class FailureTextTest {

  @Test
  void noClassIsNamed() {
    assertThat(FailureText.of(new UncheckedIOException(new NoSuchFileException("/a"))))
        .isEqualTo("/a: no such file or directory");
    assertThat(FailureText.of(new IOException(new ClosedChannelException())))
        .isEqualTo("closed channel");
    assertThat(FailureText.of(new IOException("the disk is full", new IOException("ENOSPC"))))
        .isEqualTo("the disk is full");
  }
}

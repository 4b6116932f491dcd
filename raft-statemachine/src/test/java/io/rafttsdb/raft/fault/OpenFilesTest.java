package io.rafttsdb.raft.fault;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystemException;
import org.junit.jupiter.api.Test;

final class OpenFilesTest {

  @Test
  void runningOutOfFileDescriptorsIsNotADiskError() {
    IOException want = new FileSystemException("commit-mark.tmp", null, "Too many open files");

    assertThat(OpenFiles.advice(new IllegalStateException("the log failed", want)))
        .startsWith("too many open files")
        .contains("LimitNOFILE");
    assertThat(OpenFiles.advice(new IOException("Input/output error"))).isEqualTo("check the disk");
    assertThat(OpenFiles.left()).isPositive();
  }
}

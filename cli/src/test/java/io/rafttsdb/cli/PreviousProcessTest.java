package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.ServerCommand.PreviousProcess;
import io.rafttsdb.node.LoggedLines;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.config.Address;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A restart that is quicker than the end of what ran before. */
final class PreviousProcessTest {

  private static final Duration LONG = Duration.ofMinutes(1);

  @RegisterExtension final LoggedLines lines = new LoggedLines(PreviousProcess.class.getName());

  @TempDir Path directory;

  @Test
  void waitsForAnAddressToBeReleased() throws Exception {
    ServerSocket before = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    Address address = new Address("127.0.0.1", before.getLocalPort());
    FutureTask<String> waiting =
        new FutureTask<>(() -> new PreviousProcess(LONG).awaitAddress(address, "http-address"));
    Thread.ofVirtual().start(waiting);
    await().until(() -> lines.all().toString().contains("can't listen on " + address));
    assertThat(waiting).isNotDone();
    assertThat(lines.all().getFirst()).contains("choose another with http-address");

    before.close();

    assertThat(waiting.get(30, TimeUnit.SECONDS)).isEmpty();
  }

  @Test
  void waitsForADirectoryToBeReleased() throws Exception {
    DataDirectory before = DataDirectory.open(directory, "node1");
    FutureTask<Boolean> waiting =
        new FutureTask<>(() -> {
          new PreviousProcess(LONG).awaitDirectory(directory);
          return true;
        });
    Thread.ofVirtual().start(waiting);
    await().until(() -> lines.all().toString().contains("is in use by another process"));
    assertThat(waiting).isNotDone();

    before.close();

    assertThat(waiting.get(30, TimeUnit.SECONDS)).isTrue();
    DataDirectory.open(directory, "node1").close();
  }

  @Test
  void doesNotWaitForFreeResources() throws Exception {
    new PreviousProcess(LONG).awaitDirectory(directory.resolve("new"));

    assertThat(lines.all()).isEmpty();
    assertThat(directory).isEmptyDirectory();
  }
}

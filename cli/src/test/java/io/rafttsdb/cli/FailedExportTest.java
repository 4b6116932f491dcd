package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.PlainServer;
import io.rafttsdb.node.http.Router;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An export to a file replaces the earlier one only once it is complete. */
final class FailedExportTest {

  private static final String CHUNKS =
      "application/x-streamed-protobuf; proto=prometheus.ChunkedReadResponse";

  /** The start of a frame of 100 bytes. */
  private static final byte[] BROKEN_OFF = {100, 0, 0, 0, 0, 1};

  @TempDir private Path directory;

  private static int export(byte[] answer, Path out) throws IOException {
    Router router =
        Router.builder()
            .postData("/api/v1/read", Access.ANYONE, _ -> HttpReply.of(200, CHUNKS, answer))
            .build();
    try (var node = PlainServer.start(router)) {
      String url = "http://127.0.0.1:" + node.address().getPort();
      return Program.run("export", "--out", out.toString(), "--url", url).exitCode();
    }
  }

  @Test
  void aStreamThatBreaksOffLeavesTheEarlierFileAndNothingElse() throws IOException {
    Path earlier = Files.writeString(directory.resolve("earlier.om"), "m 1 1\n# EOF\n");

    assertThat(export(BROKEN_OFF, earlier)).isEqualTo(ExitCode.NOT_DONE);
    assertThat(export(BROKEN_OFF, directory.resolve("new.om"))).isEqualTo(ExitCode.NOT_DONE);

    assertThat(earlier).hasContent("m 1 1\n# EOF\n");
    try (Stream<Path> files = Files.list(directory)) {
      assertThat(files).containsExactly(earlier);
    }
  }

  @Test
  void aCompleteExportKeepsThePermissionsAndLinksOfTheFile() throws IOException {
    Path earlier = Files.writeString(directory.resolve("earlier.om"), "m 1 1\n# EOF\n");
    Files.setPosixFilePermissions(earlier, PosixFilePermissions.fromString("rw-r-----"));
    Path link = Files.createSymbolicLink(directory.resolve("link.om"), earlier);

    assertThat(export(new byte[0], link)).isZero();

    assertThat(link).isSymbolicLink();
    assertThat(earlier).hasContent("# EOF\n");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(earlier)))
        .isEqualTo("rw-r-----");
  }
}

package io.rafttsdb.cli;

import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.bucket.Bucket;
import io.rafttsdb.node.config.BucketAddress;
import io.rafttsdb.testing.Executable;
import io.rafttsdb.testing.FreePorts;
import io.rafttsdb.testing.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A real S3 server on the loopback interface: SeaweedFS. Without one the test is skipped. */
final class S3Server implements AutoCloseable {

  static final String SECRET = "the-secret-of-the-tests";

  /** With these, the SDK looks for no other credentials and never asks for instance metadata. */
  static final Map<String, String> PROPERTIES =
      Map.of(
          "aws.accessKeyId",
          "tests",
          "aws.secretAccessKey",
          SECRET,
          "aws.disableEc2Metadata",
          "true",
          "aws.region",
          "us-east-1");

  /**
   * Anonymous requests are for {@link FaultyS3}, whose changes break a signature. A wrong one is
   * still refused.
   */
  private static final String IDENTITIES =
      """
      {"identities": [{"name": "anonymous", "actions": ["Admin"]},
        {"name": "tests", "actions": ["Admin"], "credentials": [{"accessKey": "tests", "secretKey": "SECRET"}]}]}
      """;

  final URI endpoint;
  private final ServerProcess process;

  S3Server(Path directory) throws IOException {
    Path program =
        Executable.named("weed", "SEAWEEDFS_HOME").from("conda-forge: seaweedfs").orSkip();
    PROPERTIES.forEach(System::setProperty);
    Files.writeString(
        Files.createDirectories(directory).resolve("s3.json"),
        IDENTITIES.replace("SECRET", SECRET));
    endpoint = URI.create("http://127.0.0.1:" + FreePorts.next());
    List<String> command =
        new ArrayList<>(
            List.of(
                program.toString(),
                "-logtostderr",
                "server",
                "-dir=.",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.peers=none",
                "-master.volumeSizeLimitMB=1024",
                "-volume.max=50",
                "-s3",
                "-s3.config=s3.json",
                "-s3.port.iceberg=0",
                "-s3.port=" + endpoint.getPort()));
    for (String port :
        List.of(
            "master.port",
            "master.port.grpc",
            "volume.port",
            "volume.port.grpc",
            "filer.port",
            "filer.port.grpc",
            "s3.port.grpc")) {
      command.add("-" + port + "=" + FreePorts.next());
    }
    process = new ServerProcess("SeaweedFS", command, directory.resolve("log")).in(directory);
    process.killedAtExit().start();
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest create =
          HttpRequest.newBuilder(endpoint.resolve("/tests")).PUT(BodyPublishers.noBody()).build();
      await("SeaweedFS")
          .atMost(NodesInProcess.LIMIT)
          .ignoreExceptions()
          .until(() -> http.send(create, BodyHandlers.discarding()).statusCode() == 200);
    }
  }

  static Bucket bucket(URI endpoint, String url) {
    return new Bucket(
        BucketAddress.parse(url, new BucketAddress.Server(endpoint, null, true, null, null)));
  }

  /** A command with the options that lead to this server. */
  String[] reach(String... command) {
    return Stream.concat(
            Stream.of(command), Stream.of("--s3-endpoint=" + endpoint, "--s3-path-style"))
        .toArray(String[]::new);
  }

  String schedule(String url, String interval) {
    return "backup { directory = \"%s\", interval = %s, keep = 3, s3 { endpoint = \"%s\", path-style = true } }"
        .formatted(url, interval, endpoint);
  }

  @Override
  public void close() {
    process.close();
  }
}

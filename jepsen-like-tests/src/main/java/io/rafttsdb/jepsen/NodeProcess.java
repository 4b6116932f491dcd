package io.rafttsdb.jepsen;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Credentials;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.jepsen.Ground.Member;
import io.rafttsdb.testing.JavaCommand;
import io.rafttsdb.testing.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node in its own process, started as the launcher would, with a small heap and assertions. */
public final class NodeProcess extends ServerProcess {

  private static final Duration READY_MAX = Duration.ofMinutes(3);
  private static final Duration ANSWER_MAX = Duration.ofSeconds(5);

  private final Path data;
  private final int raftPort;
  private URI http;
  private HttpClient client;
  private @Nullable String secret;

  /**
   * @param command the command line that starts the node
   * @param data the data directory named in its configuration
   */
  NodeProcess(Member member, List<String> command, Path data, Path log, HttpClient client) {
    super(member.name(), command, log);
    this.data = data;
    this.http = URI.create("http://" + member.host() + ":" + member.httpPort());
    this.raftPort = member.raftPort();
    this.client = client;
  }

  /** The command line that runs raft-tsdb with the given arguments. */
  public static List<String> command(List<String> arguments) {
    return JavaCommand.raftTsdb(
        List.of(
            "-XX:+CrashOnOutOfMemoryError",
            "-XX:-CreateCoredumpOnCrash",
            "-ea",
            "-Xmx256m",
            "-XX:MaxDirectMemorySize=192m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:-UsePerfData"),
        arguments.toArray(String[]::new));
  }

  /** See {@link Cluster#secure}. */
  void secure(HttpClient trusting, String userSecret) {
    http = URI.create("https://" + http.getAuthority());
    client = trusting;
    secret = userSecret;
  }

  public Path data() {
    return data;
  }

  /** The numbers of the shards that it has on disk, in order. */
  public List<Integer> shards() {
    return Stream.ofNullable(data.toFile().list((_, name) -> name.matches("shard-\\d+")))
        .flatMap(Stream::of)
        .map(name -> Integer.valueOf(name.substring("shard-".length())))
        .sorted()
        .toList();
  }

  public URI http() {
    return http;
  }

  /** The Raft port, on the same host as {@link #http}. */
  public int raftPort() {
    return raftPort;
  }

  /** Its name and addresses, for the request that adds it to a cluster. */
  public String asParameters() {
    return "name=%s&http=%s&raft=%s:%d"
        .formatted(name(), http.getAuthority(), http.getHost(), raftPort);
  }

  /** Waits until /-/ready answers 200. */
  public NodeProcess awaitReady() {
    await(
        "/-/ready of " + http + " answers 200",
        READY_MAX,
        () -> get("/-/ready").statusCode() == 200);
    return this;
  }

  /** Waits until /-/ready answers 503 with a body that contains {@code reason}. */
  public void awaitNotReady(String reason) {
    await(
        "/-/ready of " + http + " answers 503 with \"" + reason + "\"",
        READY_MAX,
        () -> {
          HttpResponse<String> answer = get("/-/ready");
          return answer.statusCode() == 503 && answer.body().contains(reason);
        });
  }

  /** The node's cluster status, or null if it does not answer. */
  public @Nullable Config status() {
    try {
      HttpResponse<String> answer = get("/api/v1/cluster/status");
      return answer.statusCode() == 200 ? ConfigFactory.parseString(answer.body()) : null;
    } catch (IOException e) {
      return null;
    }
  }

  public boolean isLeader() {
    Config status = status();
    return status != null
        && status.getString("role").equals("leader")
        && status.getBoolean("ready");
  }

  public HttpResponse<String> get(String path) throws IOException {
    return get(path, ANSWER_MAX);
  }

  public HttpResponse<String> get(String path, Duration timeout) throws IOException {
    return send(HttpRequest.newBuilder(http.resolve(path)).timeout(timeout));
  }

  public HttpResponse<String> post(String path) throws IOException {
    return request("POST", path);
  }

  public HttpResponse<String> request(String method, String path) throws IOException {
    return send(
        HttpRequest.newBuilder(http.resolve(path))
            .timeout(READY_MAX)
            .method(method, BodyPublishers.noBody()));
  }

  /** Requests a membership change, retrying until it is done or refused. */
  public HttpResponse<String> change(String method, String path) {
    List<HttpResponse<String>> answers = new ArrayList<>();
    await(
        method + " " + path + " is answered",
        READY_MAX,
        () -> {
          answers.add(request(method, "/api/v1/cluster/" + path));
          return !List.of(202, 503).contains(answers.getLast().statusCode());
        });
    return answers.getLast();
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws IOException {
    if (secret != null) {
      request.header("Authorization", "Bearer " + secret);
    }
    try {
      return client.send(request.build(), BodyHandlers.ofString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  /** A client that asks only this node. */
  public RaftTsdbClient onlyClient() {
    return new RaftTsdbClient(clientOptions());
  }

  /** The options of {@link #onlyClient}. */
  public ClientOptions clientOptions() {
    ClientOptions options = ClientOptions.of(List.of(http));
    return secret == null
        ? options
        : options.with(client.sslContext()).with(Credentials.bearer(secret));
  }
}

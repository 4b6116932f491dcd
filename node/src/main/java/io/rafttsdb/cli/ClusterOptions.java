package io.rafttsdb.cli;

import static java.net.http.HttpRequest.BodyPublishers.noBody;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Credentials;
import io.rafttsdb.node.cluster.MembersReport;
import io.rafttsdb.node.security.Authorities;
import io.rafttsdb.node.text.JsonObject;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options of commands that talk to a cluster (URL, credentials), and their HTTP requests. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class ClusterOptions {

  static final String MEMBERS = "/api/v1/cluster/members";
  static final String SETTINGS = "/api/v1/cluster/settings";
  static final String LEADER = "/api/v1/cluster/leader";
  private static final String HEALTHY = "/-/healthy";
  private static final String SECRET = "RAFT_TSDB_SECRET";
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);
  private static final Duration ANSWER_LIMIT = Duration.ofMinutes(2);
  private static final int ANSWER_BYTES_MAX = 64 << 20;
  private static final int DONE = 200;
  private static final int UNDERWAY = 202; // in progress, or accepted
  private static final int REFUSED = 422;

  @Option(
      names = "--url",
      paramLabel = "URL",
      description = "Any node of the cluster (default: ${DEFAULT-VALUE}).",
      defaultValue = "http://127.0.0.1:9090")
  private URI url;

  @Option(
      names = "--secret-file",
      paramLabel = "FILE",
      description =
          "File with a user's secret, sent only over HTTPS (default: the environment variable "
              + SECRET
              + ").")
  private @Nullable Path secretFile;

  @Option(
      names = "--authorities",
      paramLabel = "FILE",
      description =
          "PEM file with the CAs that sign the nodes' certificates (default: the JVM's"
              + " trust store).")
  private @Nullable Path authorities;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command;

  /** A permanent refusal: retrying does not help. */
  static final class Refused extends IOException {
    private static final long serialVersionUID = 1;

    Refused(String message) {
      super(message);
    }
  }

  static String memberPath(String name) {
    return MEMBERS + "/" + escaped(name);
  }

  /** Appends a query parameter to a path, once for each value. */
  static String with(String path, String name, List<String> values) {
    StringBuilder query = new StringBuilder(path);
    for (String value : values) {
      query.append(separator(query)).append(escaped(name)).append('=').append(escaped(value));
    }
    return query.toString();
  }

  private static char separator(CharSequence path) {
    return path.toString().indexOf('?') < 0 ? '?' : '&';
  }

  /** Encodes a path segment or a query parameter. */
  static String escaped(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  /** Repeats a request for a change until it is over, printing progress. Returns the exit code. */
  int change(String method, String path, Map<String, String> parameters)
      throws IOException, InterruptedException {
    PrintWriter out = out();
    String printed = "";
    try (HttpClient client = client()) {
      while (true) {
        HttpResponse<String> answer =
            send(client, url, method, path, parameters, noBody(), ANSWER_LIMIT);
        String text = answer.body().strip();
        if (answer.statusCode() != UNDERWAY) {
          out.println(Terminal.escaped(answer.statusCode() == DONE ? text : "not done: " + text));
          out.flush();
          return answer.statusCode() == DONE ? ExitCode.OK : ExitCode.NOT_DONE;
        }
        if (!text.equals(printed)) {
          out.println(Terminal.escaped(text));
          out.flush();
          printed = text;
        }
      }
    }
  }

  URI url() {
    return url;
  }

  /**
   * Probes the node first: the Java client would keep retrying, and a mistyped port should fail at
   * once.
   */
  ClientOptions clientOptions() throws IOException, InterruptedException {
    try (HttpClient client = client()) {
      var _ = send(client, url, "GET", HEALTHY, Map.of(), noBody(), ANSWER_LIMIT);
    }
    ClientOptions options =
        ClientOptions.of(List.of(url))
            .with(secret().map(Credentials::bearer).orElse(Credentials.NONE));
    Optional<SSLContext> tls = tls();
    return tls.isPresent() ? options.with(tls.get()) : options;
  }

  URI member(String httpAddress) {
    return URI.create(url.getScheme() + "://" + httpAddress);
  }

  MembersReport members() throws IOException, InterruptedException {
    return MembersReport.parse(get(MEMBERS).getBytes(UTF_8));
  }

  JsonObject settings() throws IOException, InterruptedException {
    return JsonObject.parse(get(SETTINGS).getBytes(UTF_8)).object("settings");
  }

  CommandSpec command() {
    return command;
  }

  PrintWriter out() {
    return command.commandLine().getOut();
  }

  ParameterException usage(String problem) {
    return new ParameterException(command.commandLine(), problem);
  }

  String get(String path) throws IOException, InterruptedException {
    return ask("GET", url, path, Map.of());
  }

  String ask(String method, URI node, String path, Map<String, String> parameters)
      throws IOException, InterruptedException {
    try (HttpClient client = client()) {
      HttpResponse<String> answer =
          send(client, node, method, path, parameters, noBody(), ANSWER_LIMIT);
      if (answer.statusCode() != DONE) {
        throw new IOException(answer.statusCode() + ": " + answer.body().strip());
      }
      return answer.body();
    }
  }

  /** Sends a request that the node must answer with 202; otherwise throws with its message. */
  void submit(String method, String path, BodyPublisher body)
      throws IOException, InterruptedException {
    try (HttpClient client = client()) {
      HttpResponse<String> answer = send(client, url, method, path, Map.of(), body, ANSWER_LIMIT);
      if (answer.statusCode() != UNDERWAY) {
        throw refusal(answer.statusCode(), answer.body());
      }
    }
  }

  /** Calls the admin API and returns the response's {@code data}, or throws with its error. */
  JsonObject admin(String method, String path, Map<String, String> parameters, BodyPublisher body)
      throws IOException, InterruptedException {
    return admin(method, path, parameters, body, ANSWER_LIMIT);
  }

  JsonObject admin(
      String method,
      String path,
      Map<String, String> parameters,
      BodyPublisher body,
      Duration limit)
      throws IOException, InterruptedException {
    try (HttpClient client = client()) {
      return data(send(client, url, method, path, parameters, body, limit));
    }
  }

  /** Calls the admin API of a specific node, for things that are local to it. */
  JsonObject admin(
      URI node, String method, String path, Map<String, String> parameters, Duration limit)
      throws IOException, InterruptedException {
    try (HttpClient client = client()) {
      return data(send(client, node, method, path, parameters, noBody(), limit));
    }
  }

  byte[] bytes(HttpClient client, URI node, String path, Map<String, String> parameters)
      throws IOException, InterruptedException {
    HttpResponse<byte[]> answer =
        client.send(
            request(node.resolve(target(path, parameters))).timeout(ANSWER_LIMIT).build(),
            BodyHandlers.limiting(BodyHandlers.ofByteArray(), ANSWER_BYTES_MAX));
    if (answer.statusCode() != DONE) {
      throw refusal(answer.statusCode(), new String(answer.body(), UTF_8));
    }
    return answer.body();
  }

  private static JsonObject data(HttpResponse<String> answer) throws IOException {
    if (answer.statusCode() == DONE) {
      return JsonObject.parse(answer.body().getBytes(UTF_8)).object("data");
    }
    throw refusal(answer.statusCode(), answer.body());
  }

  private static IOException refusal(int status, String body) throws IOException {
    String problem = body.strip();
    if (problem.startsWith("{")) {
      problem = JsonObject.parse(problem.getBytes(UTF_8)).texts().getOrDefault("error", problem);
    }
    return status == REFUSED
        ? new Refused("says: " + problem)
        : new IOException("says: " + problem);
  }

  String failure(Exception e) {
    return Terminal.escaped(
        "not done: "
            + switch (e) {
              case FileSystemException file -> CommandErrors.text(file);
              case IOException other -> url + " " + CommandErrors.text(other);
              default -> url + " says " + e.getMessage();
            });
  }

  /** The caller closes it. */
  HttpClient client() throws IOException {
    HttpClient.Builder client =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(CONNECT_LIMIT);
    return tls().map(client::sslContext).orElse(client).build();
  }

  /** Empty means the JVM's default trust store. */
  private Optional<SSLContext> tls() throws IOException {
    return authorities == null ? Optional.empty() : Optional.of(Authorities.client(authorities));
  }

  /** Empty means anonymous. A secret is never sent without TLS, which would disclose it. */
  private Optional<String> secret() throws IOException {
    if (!"https".equals(url.getScheme())) {
      return Optional.empty();
    }
    return secretFile == null
        ? Optional.ofNullable(System.getenv(SECRET))
        : Optional.of(Files.readString(secretFile, UTF_8).strip());
  }

  Optional<String> authorization() throws IOException {
    return secret().map(secret -> "Bearer " + secret);
  }

  HttpRequest.Builder request(URI target) throws IOException {
    HttpRequest.Builder request = HttpRequest.newBuilder(target);
    authorization().ifPresent(value -> request.header("Authorization", value));
    return request;
  }

  private HttpResponse<String> send(
      HttpClient client,
      URI node,
      String method,
      String path,
      Map<String, String> parameters,
      BodyPublisher body,
      Duration limit)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        request(node.resolve(target(path, parameters))).timeout(limit).method(method, body);
    if (body.contentLength() > 0) {
      request.header("Content-Type", "application/octet-stream");
    }
    return client.send(
        request.build(), BodyHandlers.limiting(BodyHandlers.ofString(UTF_8), ANSWER_BYTES_MAX));
  }

  private static String target(String path, Map<String, String> parameters) {
    String query = path;
    for (Map.Entry<String, String> each : new TreeMap<>(parameters).entrySet()) {
      query = with(query, each.getKey(), List.of(each.getValue()));
    }
    return query;
  }
}

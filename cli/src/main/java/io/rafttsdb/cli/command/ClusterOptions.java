package io.rafttsdb.cli.command;

import static java.net.http.HttpRequest.BodyPublishers.noBody;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Credentials;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.node.cluster.messages.MembersReport;
import io.rafttsdb.node.cluster.messages.StatusReport;
import io.rafttsdb.node.security.Authorities;
import io.rafttsdb.node.security.Users;
import io.rafttsdb.node.settings.SettingsReport;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.net.URL;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** The options of commands that talk to a cluster (URL, credentials), and their HTTP requests. */
public final class ClusterOptions {

  public static final String MEMBERS = "/api/v1/cluster/members";
  public static final String SETTINGS = "/api/v1/cluster/settings";
  public static final String STATUS = "/api/v1/cluster/status";
  private static final String HEALTHY = "/-/healthy";
  private static final String URL_DEFAULT = "http://127.0.0.1:9090";
  private static final String URL = "RAFT_TSDB_URL";
  private static final String AUTHORITIES = "RAFT_TSDB_AUTHORITIES";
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
      description =
          "Any node of the cluster (default: the environment variable "
              + URL
              + ", or "
              + URL_DEFAULT
              + ").")
  private @Nullable URI url;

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
          "PEM file with the CAs that sign the nodes' certificates (default: the environment"
              + " variable "
              + AUTHORITIES
              + ", or the JVM's trust store).")
  private @Nullable Path authorities;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command;

  /** A permanent refusal: retrying does not help. */
  public static final class Refused extends IOException {
    private static final long serialVersionUID = 1;

    public Refused(String message) {
      super(message);
    }
  }

  public static String memberPath(String name) {
    return MEMBERS + "/" + escaped(name);
  }

  /** Encodes a path segment or a query parameter. */
  public static String escaped(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  public URI url() {
    if (url != null) {
      return url;
    }
    String text = variable(URL).orElse(URL_DEFAULT);
    try {
      return new ArgumentTypes.UrlConverter().convert(text);
    } catch (IllegalArgumentException | TypeConversionException e) {
      throw new ParameterException(
          command.commandLine(), "the environment variable " + URL + ": " + e.getMessage(), e);
    }
  }

  /** An empty value is refused: falling back to the default could address another cluster. */
  private Optional<String> variable(String name) {
    String value = System.getenv(name);
    if (value != null && value.isBlank()) {
      throw usage("the environment variable " + name + " is empty: give it a value, or unset it");
    }
    return Optional.ofNullable(value);
  }

  /** What to do if a node's message says that it refused the credentials. */
  static Optional<String> secretHint(String message) {
    return message.contains(Users.NO_SECRET) || message.contains(Users.WRONG_SECRET)
        ? Optional.of(
            "Expected the secret of one of this cluster's users in "
                + SECRET
                + " or --secret-file. The file admin.env from init sets that variable.")
        : Optional.empty();
  }

  /**
   * Probes the node first: the Java client would keep retrying, and a mistyped port should fail at
   * once.
   */
  public RaftTsdbClient connect() throws IOException, InterruptedException {
    return connect(ClientOptions.ATTEMPT_TIMEOUT_DEFAULT);
  }

  /** The same, for requests that the node is not asked again for within this time. */
  public RaftTsdbClient connect(Duration attemptTimeout) throws IOException, InterruptedException {
    var _ = request("GET", HEALTHY).send();
    ClientOptions options =
        new ClientOptions(
                List.of(url()),
                attemptTimeout,
                ClientOptions.BACKOFF_MIN_DEFAULT,
                ClientOptions.BACKOFF_MAX_DEFAULT)
            .with(secret().map(Credentials::bearer).orElse(Credentials.NONE));
    return new RaftTsdbClient(tls().map(options::with).orElse(options));
  }

  public URI member(String httpAddress) {
    return URI.create(url().getScheme() + "://" + httpAddress);
  }

  public MembersReport members() throws IOException, InterruptedException {
    return request("GET", MEMBERS).read(MembersReport.class);
  }

  public StatusReport status() throws IOException, InterruptedException {
    return request("GET", STATUS).read(StatusReport.class);
  }

  public Map<String, String> settings() throws IOException, InterruptedException {
    return request("GET", SETTINGS).read(SettingsReport.class).settings();
  }

  public CommandSpec command() {
    return command;
  }

  public PrintWriter out() {
    return command.commandLine().getOut();
  }

  /** Prints a line that may hold untrusted text, at once. */
  public void say(String line) {
    out().println(Terminal.escaped(line));
    out().flush();
  }

  public ParameterException usage(String problem) {
    return new ParameterException(command.commandLine(), problem);
  }

  public String get(String path) throws IOException, InterruptedException {
    return request("GET", path).text();
  }

  public Request request(String method, String path) {
    return new Request(method, path);
  }

  public String failure(Exception e) {
    return Terminal.escaped(
        "not done: "
            + switch (e) {
              case FileSystemException file -> CommandErrors.text(file);
              case IOException other -> url() + " " + CommandErrors.text(other);
              default -> url() + " says " + e.getMessage();
            });
  }

  /** The caller closes it. */
  public HttpClient client() throws IOException {
    HttpClient.Builder client =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(CONNECT_LIMIT);
    return tls().map(client::sslContext).orElse(client).build();
  }

  /** Empty means the JVM's default trust store. */
  private Optional<SSLContext> tls() throws IOException {
    if (authorities != null) {
      return Optional.of(Authorities.client(authorities));
    }
    Optional<Path> file = variable(AUTHORITIES).map(Path::of);
    if (file.isEmpty()) {
      return Optional.empty();
    }
    if (!Files.isReadable(file.get())) {
      throw usage(
          "the environment variable "
              + AUTHORITIES
              + " names "
              + file.get()
              + ", which can't be read: set it to the path of the cluster's authority.crt");
    }
    return Optional.of(Authorities.client(file.get()));
  }

  /** Empty means anonymous. A secret is never sent without TLS, which would disclose it. */
  private Optional<String> secret() throws IOException {
    if (!"https".equals(url().getScheme())) {
      return Optional.empty();
    }
    return secretFile == null
        ? Optional.ofNullable(System.getenv(SECRET))
        : Optional.of(Files.readString(secretFile, UTF_8).strip());
  }

  public Optional<String> authorization() throws IOException {
    return secret().map(secret -> "Bearer " + secret);
  }

  /** A request to a node. The method that sends it says which answer is expected. */
  public final class Request {

    private final String method;
    private String target;
    private URI node = url();
    private BodyPublisher body = noBody();
    private String contentType = "application/octet-stream";
    private Duration limit = ANSWER_LIMIT;

    private Request(String method, String path) {
      this.method = method;
      this.target = path;
    }

    /** Addresses another node than that of {@code --url}. */
    public Request to(URI other) {
      node = other;
      return this;
    }

    /** Appends a query parameter, unless its value is null. */
    public Request with(String name, @Nullable Object value) {
      if (value != null) {
        target += (target.contains("?") ? "&" : "?") + escaped(name) + "=" + escaped("" + value);
      }
      return this;
    }

    public Request body(BodyPublisher content) {
      body = content;
      return this;
    }

    public Request contentType(String type) {
      contentType = type;
      return this;
    }

    public Request within(Duration time) {
      limit = time;
      return this;
    }

    /** The body of an answer with status 200; throws for any other. */
    public String text() throws IOException, InterruptedException {
      HttpResponse<String> answer = send();
      if (answer.statusCode() != DONE) {
        throw new IOException(answer.statusCode() + ": " + answer.body().strip());
      }
      return answer.body();
    }

    public <T> T read(Class<T> report) throws IOException, InterruptedException {
      return JsonRecords.read(text(), report);
    }

    /** For an answer of Prometheus's API. */
    public JsonObject json() throws IOException, InterruptedException {
      return JsonObject.parse(text().getBytes(UTF_8));
    }

    /** The {@code data} of an answer of the admin API; throws with its error. */
    public <T> T data(Class<T> type) throws IOException, InterruptedException {
      try (HttpClient client = client()) {
        return JsonRecords.readData(expect(DONE, client), type);
      }
    }

    /** The node must accept the request with 202; otherwise throws with its message. */
    public void submit() throws IOException, InterruptedException {
      try (HttpClient client = client()) {
        var _ = expect(UNDERWAY, client);
      }
    }

    public byte[] bytes(HttpClient client) throws IOException, InterruptedException {
      return expect(DONE, client);
    }

    private byte[] expect(int status, HttpClient client) throws IOException, InterruptedException {
      HttpResponse<byte[]> answer = send(client, BodyHandlers.ofByteArray());
      if (answer.statusCode() == status) {
        return answer.body();
      }
      String problem = new String(answer.body(), UTF_8).strip();
      if (problem.startsWith("{")) {
        problem = JsonObject.parse(problem.getBytes(UTF_8)).texts().getOrDefault("error", problem);
      }
      throw answer.statusCode() == REFUSED
          ? new Refused("says: " + problem)
          : new IOException("says: " + problem);
    }

    /** Repeats a request for a change until it is over, with progress. Returns the exit code. */
    public int change() throws IOException, InterruptedException {
      String printed = "";
      try (HttpClient client = client()) {
        while (true) {
          HttpResponse<String> answer = send(client, BodyHandlers.ofString(UTF_8));
          String text = answer.body().strip();
          if (answer.statusCode() != UNDERWAY) {
            say(answer.statusCode() == DONE ? text : "not done: " + text);
            secretHint(text).ifPresent(command.commandLine().getErr()::println);
            return answer.statusCode() == DONE ? ExitCode.OK : ExitCode.NOT_DONE;
          }
          if (!text.equals(printed)) {
            say(text);
            printed = text;
          }
        }
      }
    }

    /** The answer, whatever its status. */
    public HttpResponse<String> send() throws IOException, InterruptedException {
      try (HttpClient client = client()) {
        return send(client, BodyHandlers.ofString(UTF_8));
      }
    }

    private <T> HttpResponse<T> send(HttpClient client, BodyHandler<T> handler)
        throws IOException, InterruptedException {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(ClientOptions.resolve(node, target))
              .timeout(limit)
              .method(method, body);
      authorization().ifPresent(value -> request.header("Authorization", value));
      if (body.contentLength() > 0) {
        request.header("Content-Type", contentType);
      }
      return client.send(request.build(), BodyHandlers.limiting(handler, ANSWER_BYTES_MAX));
    }
  }
}

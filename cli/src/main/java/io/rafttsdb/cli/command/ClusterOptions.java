package io.rafttsdb.cli.command;

import io.rafttsdb.node.security.Authorities;
import io.rafttsdb.node.security.Users;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.storage.api.TenantSettings;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** The options of commands that talk to a cluster: its URL, the credentials and the tenant. */
public final class ClusterOptions implements ClusterAccess {

  private static final String URL_DEFAULT = "http://127.0.0.1:9090";
  private static final String URL = "RAFT_TSDB_URL";
  private static final String AUTHORITIES = "RAFT_TSDB_AUTHORITIES";
  private static final String SECRET = "RAFT_TSDB_SECRET";
  private static final String TENANT = "RAFT_TSDB_TENANT";
  private static final String TENANT_OPTION = "--tenant";

  @Option(
      names = "--url",
      paramLabel = "URL",
      converter = ArgumentTypes.UrlsConverter.class,
      description =
          "Any node or a load balancer, or several with commas between them (default: the environment variable "
              + URL
              + ", or "
              + URL_DEFAULT
              + ").")
  private ArgumentTypes.@Nullable Urls urls;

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

  @Option(
      names = TENANT_OPTION,
      paramLabel = "NAME",
      description = "Only for this tenant (default: the environment variable " + TENANT + ").")
  private @Nullable String tenant;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command;

  private final ClusterClient client = new ClusterClient(this);

  /**
   * A command whose requests are made as the chosen tenant. One that is neither this nor {@link
   * SelectsTenant} refuses a tenant.
   */
  public interface ActsAsTenant {}

  /** An operator's command that reads {@link #tenant} itself. Its requests name no tenant. */
  public interface SelectsTenant {}

  /** The client that uses these options. It remembers which node it has chosen. */
  public ClusterClient client() {
    return client;
  }

  /** The options of this command, if it talks to a cluster. */
  static Optional<ClusterOptions> of(CommandSpec command) {
    return command.mixins().values().stream()
        .map(CommandSpec::userObject)
        .filter(ClusterOptions.class::isInstance)
        .map(ClusterOptions.class::cast)
        .findFirst();
  }

  /** Takes {@code --tenant} out of the help of a command that refuses it. */
  public static void hideRefusedTenant(CommandSpec command) {
    if (of(command).filter(options -> !options.takesTenant()).isPresent()) {
      OptionSpec option = command.findOption(TENANT_OPTION);
      command.remove(option).addOption(option.toBuilder().hidden(true).build());
    }
  }

  private boolean takesTenant() {
    return command.userObject() instanceof ActsAsTenant
        || command.userObject() instanceof SelectsTenant;
  }

  /** The valid name from {@code --tenant} or the environment. */
  public Optional<String> tenant() {
    Optional<String> name = Optional.ofNullable(tenant).or(() -> variable(TENANT));
    if (name.isPresent() && !TenantSettings.isName(name.get())) {
      throw usage(
          (tenant == null ? "the environment variable " + TENANT : TENANT_OPTION)
              + ": expected "
              + TenantSettings.NAME_FORM
              + ", got "
              + name.get());
    }
    return name;
  }

  /**
   * Refuses a tenant that the command would ignore, since the user then expects to affect only that
   * tenant. Call it before the command runs.
   */
  void checkTenantOption() {
    if (tenant().isPresent() && !takesTenant()) {
      refuseTenant(command.qualifiedName());
    }
    // A variable that is still set from earlier work must not choose the tenant of an import.
    if (tenant().isPresent() && tenant == null && command.userObject() instanceof SelectsTenant) {
      throw usage(
          command.qualifiedName()
              + " takes a tenant only from "
              + TENANT_OPTION
              + ": pass that, or unset "
              + TENANT);
    }
  }

  /** Throws if a tenant is chosen, for something that concerns the whole cluster. */
  public void refuseTenant(String what) {
    if (tenant().isPresent()) {
      throw usage(
          what
              + " concerns the whole cluster, and takes no tenant: "
              + (tenant == null ? "unset " + TENANT : "leave out " + TENANT_OPTION));
    }
  }

  @Override
  public Optional<String> actingTenant() {
    return command != null && command.userObject() instanceof ActsAsTenant
        ? tenant()
        : Optional.empty();
  }

  @Override
  public List<URI> urls() {
    if (urls != null) {
      return urls.all();
    }
    String text = variable(URL).orElse(URL_DEFAULT);
    try {
      return new ArgumentTypes.UrlsConverter().convert(text).all();
    } catch (IllegalArgumentException | TypeConversionException e) {
      throw new ParameterException(
          command.commandLine(), "the environment variable " + URL + ": " + e.getMessage(), e);
    }
  }

  @Override
  public Optional<SSLContext> tls() throws IOException {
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

  /** A secret is never sent without TLS, which would disclose it. */
  @Override
  public Optional<String> secret() throws IOException {
    if (!"https".equals(urls().getFirst().getScheme())) {
      return Optional.empty();
    }
    return secretFile == null
        ? Optional.ofNullable(System.getenv(SECRET))
        : Optional.of(TextInput.readFile(secretFile).strip());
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

  /** The error to throw for a wrong use of the command. */
  public ParameterException usage(String problem) {
    return new ParameterException(command.commandLine(), problem);
  }
}

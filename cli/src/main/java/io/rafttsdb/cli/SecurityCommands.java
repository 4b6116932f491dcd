package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.security.NodeAuthority;
import io.rafttsdb.node.security.User;
import io.rafttsdb.node.security.User.Role;
import io.rafttsdb.node.security.Users;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The commands that create node certificates and user secrets; see docs/security.md. */
final class SecurityCommands {

  private SecurityCommands() {}

  @FunctionalInterface
  interface Work {
    void run(PrintWriter out) throws IOException, InterruptedException;
  }

  static int run(CommandSpec spec, Work work) throws InterruptedException {
    PrintWriter out = spec.commandLine().getOut();
    try {
      work.run(out);
      return ExitCode.OK;
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
    } catch (IOException e) {
      out.println("not done: " + CommandErrors.text(e));
      return ExitCode.NOT_DONE;
    }
  }

  @Command(
      name = "certificates",
      description = {
        "Creates node certificates, valid for two years, and on the first run the CA that"
            + " signs them. Run it again with the same --out to add a node or renew a"
            + " certificate."
      },
      footer = {
        "  raft-tsdb certificates node1=b1.example.org,10.0.0.1 node2=b2.example.org",
        "  raft-tsdb certificates --out certs node4=b4.example.org"
      })
  static final class Certificates implements Callable<Integer> {

    @Parameters(
        paramLabel = "NODE=HOST[,HOST]",
        arity = "1..*",
        description = "A node, and the host names and IP addresses at which others reach it.")
    private Map<String, String> nodes = new LinkedHashMap<>();

    @Option(
        names = "--out",
        paramLabel = "DIR",
        defaultValue = "certificates",
        description = "Output directory (default: ${DEFAULT-VALUE}).")
    private Path directory;

    @Spec private CommandSpec spec;

    @Override
    public Integer call() throws InterruptedException {
      return SecurityCommands.run(spec, this::run);
    }

    private void run(PrintWriter out) throws IOException, InterruptedException {
      NodeAuthority authority = NodeAuthority.in(directory);
      for (Map.Entry<String, String> node : nodes.entrySet()) {
        List<String> hosts = List.of(node.getValue().split(",", -1));
        Instant until = authority.certify(node.getKey(), hosts);
        out.println(
            authority.certificate(node.getKey())
                + " and "
                + authority.privateKey(node.getKey()).getFileName()
                + ": "
                + String.join(", ", hosts)
                + ", until "
                + until.atZone(ZoneOffset.UTC).toLocalDate());
      }
      out.println("Each node needs its two files and " + authority.certificate() + ",");
      out.println(
          "clients need the latter. Keep " + authority.store() + " secret: it has the CA's key.");
    }
  }

  @Command(
      name = "user",
      description = {
        "Adds a user to the file that security.users names on each node, and prints the"
            + " new secret, which serves as a basic authentication password or a bearer token."
            + " The file stores only its hash. Nodes reload the file automatically; to remove a"
            + " user, delete the line."
      },
      footer = {
        "  raft-tsdb user grafana --may read",
        "  raft-tsdb user prometheus --may send --users /etc/raft-tsdb/users",
        "  raft-tsdb user team-x --may read,write --label tenant=x"
      })
  static final class AddUser implements Callable<Integer> {

    @Parameters(paramLabel = "NAME", description = "The user's name.")
    private String name;

    @Option(
        names = "--may",
        paramLabel = "ROLE[,ROLE]",
        split = ",",
        required = true,
        description =
            "read: query data and the cluster's status; send: write samples;"
                + " write: write samples and change rules; admin: everything.")
    private Set<Role> roles;

    @Option(
        names = "--label",
        paramLabel = "NAME=VALUE",
        description = {
          "Restrict the user to series with this label, and add it to everything the user"
              + " writes. Upgrade all nodes first: older ones refuse a file with labels."
        })
    private @Nullable String label;

    @Option(
        names = "--users",
        paramLabel = "FILE",
        defaultValue = "users",
        description = "The users file (default: ${DEFAULT-VALUE}).")
    private Path file;

    @Spec private CommandSpec spec;

    @Override
    public Integer call() throws InterruptedException {
      return SecurityCommands.run(spec, this::run);
    }

    private void run(PrintWriter out) throws IOException {
      if (Files.exists(file) && Users.read(file).has(name)) {
        throw new IOException(
            file + " already has a user " + name + "; delete that line to create a new secret");
      }
      String secret = User.newSecret(ServerCommand.secureRandom());
      User user =
          new User(name, roles, User.hash(secret), label == null ? null : UserLabel.parse(label));
      boolean isWithinLine = Files.exists(file) && !Files.readString(file).endsWith("\n");
      Files.writeString(
          file, (isWithinLine ? "\n" : "") + user.line() + "\n", UTF_8, CREATE, APPEND);
      out.println(secret);
    }
  }
}

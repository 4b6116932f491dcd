package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.security.User;
import io.rafttsdb.node.security.User.Role;
import io.rafttsdb.node.security.Users;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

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
final class UserCommand implements Callable<Integer> {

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
    if (Files.exists(file) && Users.read(file).named(name).isPresent()) {
      throw new IOException(
          file + " already has a user " + name + "; delete that line to create a new secret");
    }
    String secret = User.newSecret(ServerCommand.secureRandom());
    User user =
        new User(name, roles, User.hash(secret), label == null ? null : UserLabel.parse(label));
    boolean isWithinLine = Files.exists(file) && !Files.readString(file).endsWith("\n");
    Files.writeString(file, (isWithinLine ? "\n" : "") + user.line() + "\n", UTF_8, CREATE, APPEND);
    out.println(secret);
  }
}

package io.rafttsdb.cli;

import io.rafttsdb.node.security.NodeAuthority;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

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
final class CertificatesCommand implements Callable<Integer> {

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

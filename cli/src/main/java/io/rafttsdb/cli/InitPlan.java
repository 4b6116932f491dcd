package io.rafttsdb.cli;

import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.config.ShardCounts;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The cluster that {@code init} was asked for, checked before any file is written.
 *
 * @param dataDirectory the same on every machine; null for one beside each node's configuration
 * @param zones by node name; of all nodes or of none
 */
record InitPlan(
    List<MemberAddress> members,
    @Nullable Path dataDirectory,
    ShardCounts counts,
    Map<String, String> zones) {

  private static final int HTTP_PORT_DEFAULT = 9090;
  private static final int RAFT_PORT_OFFSET = 1000;

  /** A node's folder or certificate would collide with these parts of the output. */
  private static final Set<String> RESERVED =
      Set.of(
          "admin.env",
          "authority",
          "certificates",
          "grafana",
          ClusterFolder.HAPROXY,
          ClusterFolder.NGINX,
          "prometheus");

  InitPlan {
    members = List.copyOf(members);
    zones = Map.copyOf(zones);
    require(
        members.size() <= (counts.isOnAllNodes() ? NodeConfig.MEMBERS_MAX : ShardCounts.NODES_MAX),
        "expected at most "
            + NodeConfig.MEMBERS_MAX
            + " nodes, or "
            + ShardCounts.NODES_MAX
            + " with --replicas 3 or 5, got "
            + members.size());
    counts
        .refusal(Math.min(members.size(), NodeConfig.MEMBERS_MAX))
        .ifPresent(refusal -> {
          throw new IllegalArgumentException(refusal.reason());
        });
    List<String> names = members.stream().map(MemberAddress::name).toList();
    require(
        zones.isEmpty() || zones.keySet().equals(Set.copyOf(names)),
        "--zone must name each of the nodes " + names + ", and no other");
    zones.values().forEach(NodeConfig::checkZone);
    Set<Address> addresses = new HashSet<>();
    for (MemberAddress member : members) {
      require(
          !RESERVED.contains(member.name().toLowerCase(Locale.ROOT)),
          "init uses the name " + member.name() + " for other files: choose another for the node");
      for (Address address : List.of(member.http(), member.raft())) {
        require(
            addresses.add(address),
            "two nodes would listen on " + address + ": give each its own HOST:PORT");
      }
      require(
          member.http().isLoopback() == members.getFirst().http().isLoopback(),
          "other machines can't reach a loopback address: use one for all nodes or for none");
    }
    if (dataDirectory != null) {
      require(dataDirectory.isAbsolute(), "--data needs an absolute path, got " + dataDirectory);
      require(
          members.stream().map(InitPlan::machine).distinct().count() == members.size(),
          "nodes on one machine can't share a data directory: leave out --data");
    }
  }

  /** The nodes that create the cluster. */
  List<MemberAddress> founders() {
    return members.stream().limit(NodeConfig.MEMBERS_MAX).toList();
  }

  /** The nodes that are added to it afterwards. */
  List<MemberAddress> joiners() {
    return members.stream().skip(NodeConfig.MEMBERS_MAX).toList();
  }

  /** Parses {@code HOST} or {@code HOST:PORT}. */
  static Address httpAddress(String name, String address) {
    require(
        !address.contains("/") && !address.contains(","),
        "expected one HOST or HOST:PORT for " + name + ", got " + address);
    boolean hasPort = address.contains(":") && !address.endsWith("]");
    Address http = Address.parse(hasPort ? address : address + ":" + HTTP_PORT_DEFAULT);
    require(
        !http.isWildcard() && URI.create("https://" + http).getHost() != null,
        "expected a host at which others can reach " + name + ", got \"" + address + "\"");
    return http;
  }

  static MemberAddress member(String name, String address) {
    Address http = httpAddress(name, address);
    Address raft;
    try {
      raft = http.withPort(http.port() + RAFT_PORT_OFFSET);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "choose a lower port for " + name + ": Raft would get " + e.getMessage(), e);
    }
    return new MemberAddress(name, http, raft);
  }

  /** The node that clients are pointed at if there is no load balancer. */
  String url() {
    return "https://" + members.getFirst().http();
  }

  /** All interfaces, since a machine behind NAT does not have the address that others use. */
  static Address listenAddress(Address reached) {
    return reached.isLoopback()
        ? reached
        : new Address(reached.host().contains(":") ? "::" : "0.0.0.0", reached.port());
  }

  private static String machine(MemberAddress member) {
    return member.http().isLoopback() ? "localhost" : member.http().host();
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(problem);
    }
  }
}

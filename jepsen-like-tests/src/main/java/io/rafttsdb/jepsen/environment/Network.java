package io.rafttsdb.jepsen.environment;

import io.rafttsdb.testing.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A virtual network: each node has its own network namespace, the clients use that of this process,
 * and a bridge connects them. Frames are dropped according to nftables sets of directed links, each
 * updated atomically. A second bridge, which no fault touches, leads to the Alertmanager.
 *
 * <p>This process must run in its own network and mount namespace, as {@code jepsen-like-tests/run}
 * arranges, so that everything created here disappears with it.
 */
public final class Network {

  private static final String BRIDGE = "bridge";
  private static final String SUBNET = "10.77.0.";
  private static final int CLIENTS_HOST = 100;
  private static final String ALERTS_BRIDGE = "alerts";
  private static final String ALERTS_SUBNET = "10.78.0.";

  /** The address of this process on the second bridge. */
  static final String ALERTMANAGER = ALERTS_SUBNET + CLIENTS_HOST;

  private static final String TABLE =
      """
      table bridge faults {
        set cut { type ifname . ifname; }
        set lossy { type ifname . ifname; }
        set stalled { type ifname . ifname; }
        set silent { type ipv4_addr . inet_service . ipv4_addr . inet_service; }
        chain forwarding {
          type filter hook forward priority 0; policy accept;
          iifname . oifname @cut counter drop
          iifname . oifname @lossy numgen random mod 100 < 25 counter drop
          iifname . oifname @stalled tcp dport RAFT_PORT tcp flags & psh == psh counter drop
          ip saddr . tcp sport . ip daddr . tcp dport @silent counter drop
        }
      }
      """
          .replace("RAFT_PORT", Integer.toString(Site.RAFT_PORT));
  private static final Pattern DROPPED = Pattern.compile("@(\\w+) .*counter packets (\\d+)");
  private static final Pattern CONNECTION =
      Pattern.compile("(10\\.77\\.0\\.\\d+)]?:(\\d+)\\s+\\S*?(10\\.77\\.0\\.\\d+)]?:(\\d+)");
  private static final String SILENT = "silent";

  private final Map<String, String> ports = new HashMap<>();

  /** The ways in which a link can fail. */
  public enum Harm {
    /** Every frame is lost. */
    CUT,
    /** A quarter of the frames is lost. */
    LOSSY,
    /** The Raft port accepts connections, but requests to it are lost. */
    STALLED;

    private String set() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Creates the bridge and attaches the clients. */
  public Network() {
    run("ip link set lo up");
    run("ip link add " + BRIDGE + " type bridge stp_state 0 forward_delay 0");
    run("ip link set " + BRIDGE + " up");
    run("ip link add clients0 type veth peer name clients1");
    run("ip link set clients0 master " + BRIDGE + " up");
    run("ip addr add " + SUBNET + CLIENTS_HOST + "/24 dev clients1");
    run("ip link set clients1 up");
    ports.put(Link.CLIENTS, "clients0");
    // Without an address of its own, a bridge takes another one whenever it gets a port.
    run("ip link add " + ALERTS_BRIDGE + " address 02:00:00:00:00:01 type bridge forward_delay 0");
    run("ip addr add " + ALERTMANAGER + "/24 dev " + ALERTS_BRIDGE);
    run("ip link set " + ALERTS_BRIDGE + " up");
    Shell.run(TABLE, List.of("nft", "-f", "-"));
  }

  /** Returns a node's IP address, creating its namespace on first use. */
  String place(String node, int number) {
    if (!ports.containsKey(node)) {
      add(node, number);
    }
    return SUBNET + number;
  }

  private void add(String node, int number) {
    String port = "port" + number;
    run("ip netns add " + node);
    connect(node, "eth0", SUBNET + number, BRIDGE, port);
    connect(node, "eth1", ALERTS_SUBNET + number, ALERTS_BRIDGE, ALERTS_BRIDGE + number);
    run("ip -n " + node + " link set lo up");
    ports.put(node, port);
  }

  private static void connect(
      String node, String device, String address, String bridge, String port) {
    run("ip link add " + port + " type veth peer name " + device + " netns " + node);
    run("ip link set " + port + " master " + bridge + " up");
    run("ip -n " + node + " addr add " + address + "/24 dev " + device);
    run("ip -n " + node + " link set " + device + " up");
  }

  /**
   * The command prefix that runs a program in a node's namespace. It execs, so the PID is the
   * program's.
   */
  public static List<String> at(String node) {
    return List.of("nsenter", "--net=/run/netns/" + node);
  }

  /** Runs a command, whose words are separated by spaces, in a node's namespace. */
  public static void runAt(String node, String command) {
    run(String.join(" ", at(node)) + " " + command);
  }

  /** Replaces the set of links that fail in the given way. */
  public void set(Harm harm, Collection<Link> links) {
    replace(
        harm.set(),
        links.stream()
            .map(link -> "\"" + port(link.from()) + "\" . \"" + port(link.to()) + "\"")
            .toList());
  }

  /**
   * From now on drops every frame of the connections that these nodes have open to and from other
   * nodes. New connections work, and so do those that were silent before.
   */
  public void silenceConnectionsOf(Collection<String> nodes) {
    Set<String> flows = new HashSet<>();
    for (String node : nodes) {
      List<String> command = new ArrayList<>(at(node));
      command.addAll(List.of("ss", "-Htn", "state", "established"));
      Matcher open = CONNECTION.matcher(Shell.run("", command));
      while (open.find()) {
        String local = open.group(1) + " . " + open.group(2);
        String remote = open.group(3) + " . " + open.group(4);
        if (!open.group(3).equals(SUBNET + CLIENTS_HOST)) {
          flows.addAll(List.of(local + " . " + remote, remote + " . " + local));
        }
      }
    }
    replace(SILENT, flows);
  }

  private static void replace(String set, Collection<String> elements) {
    String script = "flush set bridge faults " + set + "\n";
    if (!elements.isEmpty()) {
      script += "add element bridge faults " + set + " { " + String.join(", ", elements) + " }\n";
    }
    Shell.run(script, List.of("nft", "-f", "-"));
  }

  /** The number of frames dropped so far on silent connections. */
  public long droppedAsSilent() {
    return dropped(SILENT);
  }

  /** The number of frames dropped so far by this kind of failure. */
  public long dropped(Harm harm) {
    return dropped(harm.set());
  }

  private static long dropped(String set) {
    Matcher rules =
        DROPPED.matcher(Shell.run("nft", "list", "chain", "bridge", "faults", "forwarding"));
    while (rules.find()) {
      if (rules.group(1).equals(set)) {
        return Long.parseLong(rules.group(2));
      }
    }
    throw new IllegalStateException("no rule for " + set);
  }

  private String port(String place) {
    String port = ports.get(place);
    if (port == null) {
      throw new IllegalArgumentException(
          place + " is not in the network, expected " + ports.keySet());
    }
    return port;
  }

  /** Delays, reorders and sometimes duplicates the frames that a node sends. */
  public Detour detour(String node, Path directory, long seed) throws IOException {
    return new Detour(port(node), directory, seed);
  }

  /** Limits the rate at which a node downloads blocks and snapshots. */
  public SlowDownloads slowDownloads(String node, long bytesPerSecond) {
    return new SlowDownloads(port(node), bytesPerSecond);
  }

  private static void run(String command) {
    Shell.run(command.split(" "));
  }

  /** Shapes the large frames that reach a node from the HTTP ports. Raft is not held up. */
  public static final class SlowDownloads implements AutoCloseable {

    private static final Pattern SENT = Pattern.compile("Sent (\\d+) bytes");

    private final String port;
    private boolean isLifted;

    private SlowDownloads(String port, long bytesPerSecond) {
      this.port = port;
      // The first filter lets packets below 1,024 bytes bypass the queue.
      String rules =
          """
          qdisc add dev %1$s root handle 1: htb
          class add dev %1$s parent 1: classid 1:1 htb rate %2$dbps quantum 1514
          qdisc add dev %1$s parent 1:1 bfifo limit 96kb
          filter add dev %1$s parent 1: protocol ip prio 1 u32 match u16 0 0xfc00 at 2 flowid 1:0
          filter add dev %1$s parent 1: protocol ip prio 2 u32 match ip sport %3$d 0xffff flowid 1:1
          """
              .formatted(port, bytesPerSecond, Site.HTTP_PORT);
      Shell.run(rules, List.of("tc", "-batch", "-"));
    }

    /** Known only until the limit is lifted. */
    public long passedBytes() {
      Matcher sent = SENT.matcher(Shell.run("tc", "-s", "class", "show", "dev", port));
      if (!sent.find()) {
        throw new IllegalStateException(port + " has no limit");
      }
      return Long.parseLong(sent.group(1));
    }

    public void lift() {
      if (!isLifted) {
        isLifted = true;
        run("tc qdisc del dev " + port + " root");
      }
    }

    @Override
    public void close() {
      lift();
    }
  }

  /** A directed link between two nodes, or between a node and the clients. */
  public record Link(String from, String to) {

    /** The endpoint name of the clients. */
    public static final String CLIENTS = "clients";
  }

  /**
   * Delays, reorders and sometimes duplicates the frames that one node sends. The kernel redirects
   * them to {@code detour.c}, which passes them on to the bridge.
   */
  public static final class Detour implements AutoCloseable {

    private static final String DEVICE = "detour";
    private static final Duration SEEN_MAX = Duration.ofSeconds(20);

    private final String port;
    private final ServerProcess program;

    /**
     * Starts the detour and waits until frames pass through it.
     *
     * @param port the bridge port on which the node's frames arrive
     */
    Detour(String port, Path directory, long seed) throws IOException {
      this.port = port;
      Path compiled = Shell.compile("detour.c", Files.createDirectories(directory), DEVICE);
      Path log = directory.resolve("detour.log");
      Files.deleteIfExists(log);
      this.program =
          new ServerProcess(DEVICE, List.of(compiled.toString(), DEVICE, Long.toString(seed)), log);
      program.start();
      try {
        program.awaitOutput("device", SEEN_MAX);
        // Frames to the node still go through its own port.
        run("ip link set " + DEVICE + " master " + BRIDGE);
        run(
            "ip link set "
                + DEVICE
                + " type bridge_slave learning off flood off mcast_flood off bcast_flood off");
        run("ip link set " + DEVICE + " up");
        run("tc qdisc add dev " + port + " clsact");
        run(
            "tc filter add dev "
                + port
                + " ingress protocol all u32 match u32 0 0 action mirred egress redirect dev "
                + DEVICE);
        program.awaitOutput("frames", SEEN_MAX);
      } catch (AssertionError | IllegalStateException e) {
        close();
        throw e;
      }
    }

    /** Restores the direct path. Frames in flight are lost. */
    @Override
    public void close() {
      Shell.attempt("", List.of("tc", "qdisc", "del", "dev", port, "clsact"));
      program.close();
    }
  }
}

package io.rafttsdb.node.http;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits a server's connections by the available file descriptors, which the log, the blocks and
 * other nodes need first. Clients get a share. When that is used up, the longest-idle client is
 * evicted for the new one; if none is idle, the new connection stays only if it turns out to come
 * from a node. Refusing the new client instead would let idle clients lock out active ones.
 * Connections of nodes are never evicted. Thread-safe.
 */
public final class ConnectionLimiter {

  /** File descriptors reserved for the node itself: a log segment, a snapshot, a compaction. */
  static final int FILES_KEPT = 64;

  /**
   * Descriptors per connection: a request may also need a connection to the leader or a block file.
   */
  private static final int FILES_PER_CONNECTION = 2;

  /** Admitted however few descriptors are left: an unreachable node is useless. */
  private static final int CLIENTS_MIN = 8;

  /**
   * On top of the client limit, nodes get one connection per this many clients, and at least {@link
   * #NODES_MIN}.
   */
  private static final int CLIENTS_PER_NODE = 3;

  private static final int NODES_MIN = 4;

  private static final Duration UPDATE_PERIOD = Duration.ofSeconds(1);
  private static final Duration WARN_PERIOD = Duration.ofMinutes(1);

  /** A new connection may be about to send its request. */
  static final Duration IDLE_MIN = Duration.ofSeconds(1);

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimiter.class);

  enum Place {
    TAKEN,
    /** Over the limit: gets one request, and stays only if it comes from a node. */
    ON_TRIAL,
    NONE
  }

  /** The current connections, and the totals refused and evicted since the start. */
  public record Counts(int clients, int nodes, int clientsMax, long refused, long gaveWay) {}

  private final int clientsLimit;
  private final LongSupplier filesLeft;
  private final LongSupplier nanoTime;
  private final StreamCounts streams = new StreamCounts();

  // All below guarded by this.
  private final Set<Connection> clients = new HashSet<>();
  private final Set<Connection> nodes = new HashSet<>();
  private int clientsMax;
  private long refused;
  private long gaveWay;
  private long updatedNanos;
  private long warnedNanos;

  /** Allows {@code clientsLimit} clients, or fewer if file descriptors are short. */
  public ConnectionLimiter(int clientsLimit, LongSupplier filesLeft) {
    this(clientsLimit, filesLeft, System::nanoTime);
  }

  ConnectionLimiter(int clientsLimit, LongSupplier filesLeft, LongSupplier nanoTime) {
    this.clientsLimit = clientsLimit;
    this.filesLeft = filesLeft;
    this.nanoTime = nanoTime;
    this.warnedNanos = nanoTime.getAsLong() - WARN_PERIOD.toNanos();
    updateLimit(nanoTime.getAsLong());
  }

  long nanoTime() {
    return nanoTime.getAsLong();
  }

  synchronized Place enter(Connection connection) {
    long now = nanoTime.getAsLong();
    if (now - updatedNanos >= UPDATE_PERIOD.toNanos()) {
      updateLimit(now);
    }
    Connection idlest = isFull() ? idlest(now) : null;
    while (idlest != null) {
      clients.remove(idlest);
      idlest.evict();
      gaveWay++;
      warn(now);
      idlest = isFull() ? idlest(now) : null;
    }
    if (clients.size() + nodes.size() >= clientsMax + nodesMin()) {
      refuse();
      return Place.NONE;
    }
    Place place = isFull() ? Place.ON_TRIAL : Place.TAKEN;
    clients.add(connection);
    return place;
  }

  synchronized void foundNode(Connection connection) {
    clients.remove(connection);
    nodes.add(connection);
  }

  synchronized void leave(Connection connection) {
    if (!clients.remove(connection)) {
      nodes.remove(connection);
    }
  }

  /** Counts one that was dropped for another reason than the limit. */
  synchronized void dropped() {
    refused++;
  }

  synchronized void refuse() {
    refused++;
    warn(nanoTime.getAsLong());
  }

  public synchronized Counts counts() {
    return new Counts(clients.size(), nodes.size(), clientsMax, refused, gaveWay);
  }

  /** Of the connections that speak HTTP/2. */
  public StreamCounts streams() {
    return streams;
  }

  private boolean isFull() {
    return clients.size() >= clientsMax || clients.size() + nodes.size() >= clientsMax + nodesMin();
  }

  private int nodesMin() {
    return Math.max(NODES_MIN, clientsMax / CLIENTS_PER_NODE);
  }

  /** Recomputes the limit, since the number of files that the node has open varies. */
  private void updateLimit(long now) {
    updatedNanos = now;
    int open = clients.size() + nodes.size();
    long all =
        (Math.min(Integer.MAX_VALUE, filesLeft.getAsLong()) + open - FILES_KEPT)
            / FILES_PER_CONNECTION;
    long ofClients = all * CLIENTS_PER_NODE / (CLIENTS_PER_NODE + 1);
    clientsMax = (int) Math.min(clientsLimit, Math.max(CLIENTS_MIN, ofClients));
  }

  private @Nullable Connection idlest(long now) {
    Connection idlest = null;
    long mostNanos = IDLE_MIN.toNanos() - 1;
    for (Connection each : clients) {
      long idleNanos = each.idleNanos(now);
      if (idleNanos > mostNanos) {
        idlest = each;
        mostNanos = idleNanos;
      }
    }
    return idlest;
  }

  private void warn(long now) {
    if (now - warnedNanos < WARN_PERIOD.toNanos()) {
      return;
    }
    warnedNanos = now;
    LOG.warn(
        "connection limit reached with {} client and {} node connections: {}. Since"
            + " startup, {} idle connections were evicted and {} new ones rejected",
        clients.size(),
        nodes.size(),
        clientsMax < clientsLimit
            ? "raise the limit on open files (LimitNOFILE of systemd," + " ulimit -n)"
            : "configure clients to keep fewer connections open",
        gaveWay,
        refused);
  }
}

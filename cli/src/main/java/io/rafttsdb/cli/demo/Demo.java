package io.rafttsdb.cli.demo;

import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.demo.DemoScreen.DemoTable;
import io.rafttsdb.cli.demo.DemoScreen.RedrawnLines.Line;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.NodeStatus;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.raft.log.DurableFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the demo: starts the nodes, waits for them, shows how to use them, and stops them. */
public final class Demo {

  private static final Logger log = LoggerFactory.getLogger(Demo.class);
  private static final Duration POLL = Duration.ofMillis(200);
  private static final Duration REDRAW = Duration.ofSeconds(1);

  /** Collecting all metrics costs the leader far more than its status does. */
  private static final int REDRAWS_PER_RATE = 5;

  /** While the cluster is not ready, the reasons are printed at this interval. */
  private static final Duration WAITING_REPORT_INTERVAL = Duration.ofSeconds(15);

  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(25);

  private final DemoLayout layout;
  private final boolean keepsData;

  /** Whether the cluster is new, and has yet to make its shards. */
  private final boolean splits;

  private final DemoContent wanted;
  private final DemoShop shop;
  private final Optional<DemoPair> pair;
  private final DemoScreen screen;
  private final List<NodeProcess> nodes = new ArrayList<>();
  private final CountDownLatch ended;
  private final CountDownLatch stopping = new CountDownLatch(1);

  /**
   * Set before the exit code is returned; if it is unset at shutdown, a signal is ending the JVM.
   */
  private volatile boolean endedByItself;

  Demo(
      DemoLayout layout,
      boolean keepsData,
      DemoContent wanted,
      boolean hasPair,
      InstantSource clock,
      PrintWriter out) {
    this.layout = layout;
    this.keepsData = keepsData;
    this.splits = !layout.counts().isOnAllNodes() && layout.isNew();
    this.wanted = wanted;
    this.shop = new DemoShop(layout.urls(), clock);
    this.screen = new DemoScreen(layout, out);
    this.pair =
        hasPair
            ? Optional.of(new DemoPair(layout.urls(), clock, screen::pairEvent))
            : Optional.empty();
    this.ended = new CountDownLatch(layout.members().size());
  }

  /** Runs until all nodes have exited; Ctrl-C and SIGTERM stop them first. */
  int run() throws ConfigError, IOException, InterruptedException {
    checkPorts();
    screen.opening(keepsData);
    if (splits) {
      screen.say(
          "The new cluster first splits itself into "
              + Humanize.count(layout.counts().shards(), "shard")
              + " with "
              + layout.counts().replicas()
              + " copies each.");
    }
    DemoContent content = layout.prepare(wanted);
    Runtime.getRuntime().addShutdownHook(new Thread(this::stopAll, "stop"));
    try {
      startAll();
      show(content);
      ended.await();
      if (!isStopping()) {
        screen.say("All nodes have exited.");
      }
      return ExitCode.FAILED;
    } finally {
      endedByItself = !isStopping();
    }
  }

  private boolean isStopping() {
    return stopping.getCount() == 0;
  }

  private void checkPorts() throws ConfigError {
    for (MemberAddress member : layout.members()) {
      checkFree(member.http().port(), "HTTP", member);
      checkFree(member.raft().port(), "Raft", member);
    }
  }

  private static void checkFree(int port, String use, MemberAddress member) throws ConfigError {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    } catch (IOException e) {
      throw new ConfigError(
          "port "
              + port
              + " ("
              + use
              + " of "
              + member.name()
              + ") can't be used: "
              + e.getMessage()
              + ". Is a demo running already? Otherwise choose other ports with --port");
    }
  }

  private synchronized void startAll() throws IOException {
    if (isStopping()) {
      return;
    }
    for (MemberAddress member : layout.members()) {
      NodeProcess node = NodeProcess.start(member, layout);
      nodes.add(node);
      var _ = node.process().onExit().thenRun(() -> nodeEnded(node));
    }
  }

  private synchronized void nodeEnded(NodeProcess node) {
    if (!isStopping()) {
      screen.nodeEnded(node);
    }
    ended.countDown();
  }

  /** Returns when all nodes have exited, or the demo is stopping. */
  private void show(DemoContent content) throws InterruptedException {
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(layout.urls()))) {
      if (!awaitReady(client, content)) {
        return;
      }
      if (content == DemoContent.SHOP) {
        shop.start();
      }
      if (pair.isPresent()) {
        screen.howToSeeThePair();
        pair.get().start();
      }
      if (screen.isLive()) {
        watch(client);
      } else {
        ended.await();
        while (!isOver(ask(client))) {
          pause();
        }
      }
    }
  }

  /** A node that was restarted by hand is no child of the demo, but still needs its directory. */
  private boolean isOver(List<DemoTable.Row> rows) {
    return isStopping() || rows.stream().allMatch(DemoTable.Row::isDown);
  }

  private void pause() throws InterruptedException {
    var _ = stopping.await(REDRAW.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Waits until all live nodes are ready and one leads; returns false if all have exited. */
  private boolean awaitReady(RaftTsdbClient client, DemoContent content)
      throws InterruptedException {
    long start = System.nanoTime();
    long nextReasons = start + WAITING_REPORT_INTERVAL.toNanos();
    while (true) {
      List<DemoTable.Row> rows = ask(client);
      int living = living().size();
      if (living == 0) {
        return false;
      }
      List<DemoTable.Row> answering = rows.stream().filter(row -> row.status() != null).toList();
      if (answering.size() == living
          && answering.stream().allMatch(DemoTable.Row::isReady)
          && answering.stream().anyMatch(DemoTable.Row::leads)
          && (!splits || living < rows.size() || new DemoTable(rows).isSpread(layout.counts()))) {
        screen.ready(new DemoTable(rows), Duration.ofNanos(System.nanoTime() - start), content);
        return true;
      }
      if (screen.isLive()) {
        screen.redraw(new DemoTable(rows).starting());
      } else if (System.nanoTime() - nextReasons >= 0) {
        screen.waiting(new DemoTable(rows));
        nextReasons += WAITING_REPORT_INTERVAL.toNanos();
      }
      // A slow start is one that is short of CPU, which the questions would take.
      Duration pause =
          System.nanoTime() - start < WAITING_REPORT_INTERVAL.toNanos() ? POLL : REDRAW;
      if (ended.await(pause.toMillis(), TimeUnit.MILLISECONDS)) {
        return false;
      }
    }
  }

  private void watch(RaftTsdbClient client) throws InterruptedException {
    SampleRate rate = new SampleRate();
    try (HttpClient http = HttpClient.newHttpClient()) {
      boolean isLast;
      long redraws = 0;
      do {
        List<DemoTable.Row> rows = ask(client);
        isLast = isOver(rows); // draw once more, to show the final state
        boolean readsRate = redraws++ % REDRAWS_PER_RATE == 0 || rate.perSecond() == 0;
        StringBuilder metrics = new StringBuilder();
        for (DemoTable.Row row : rows) {
          if (readsRate && row.leadsAnyShard()) {
            metrics.append(metrics(http, row.member()));
          }
        }
        rate.add(System.nanoTime(), metrics.toString());
        List<Line> lines = new DemoTable(rows).running(rate.perSecond(), layout);
        pair.ifPresent(
            senders -> lines.addAll(List.of(Line.of(""), Line.of("  HA pair: " + senders))));
        screen.redraw(lines);
        pause();
      } while (!isLast);
    }
  }

  private static String metrics(HttpClient http, MemberAddress member) throws InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(DemoLayout.url(member).resolve("/metrics"))
            .timeout(ANSWER_LIMIT)
            .build();
    try {
      return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    } catch (IOException e) {
      log.debug("request to {} failed; it may have exited", member.name(), e);
      return "";
    }
  }

  private List<DemoTable.Row> ask(RaftTsdbClient client) throws InterruptedException {
    List<DemoTable.Row> rows = new ArrayList<>();
    for (NodeProcess node : nodes()) {
      NodeStatus status = null;
      try {
        status = client.admin().status(DemoLayout.url(node.member()), ANSWER_LIMIT);
      } catch (IOException e) {
        log.debug("{} is not reachable", node.member().name(), e);
      }
      rows.add(
          new DemoTable.Row(node.member(), node.process().pid(), node.process().isAlive(), status));
    }
    return rows;
  }

  private synchronized List<NodeProcess> nodes() {
    return List.copyOf(nodes);
  }

  private synchronized List<NodeProcess> living() {
    return nodes.stream().filter(node -> node.process().isAlive()).toList();
  }

  /** Runs in the shutdown hook. */
  private void stopAll() {
    shop.stop();
    pair.ifPresent(DemoPair::stop);
    List<NodeProcess> running;
    synchronized (this) {
      stopping.countDown();
      running = living();
    }
    if (!running.isEmpty()) {
      screen.leave();
      screen.say("");
      screen.say("Stopping " + running.size() + " nodes ...");
    }
    running.forEach(node -> node.process().destroy()); // SIGTERM
    try {
      for (NodeProcess node : running) {
        node.awaitEnd(STOP_LIMIT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (!keepsData) {
      deleteAll();
    }
    screen.stopped(keepsData);
    if (!endedByItself) {
      Runtime.getRuntime().halt(ExitCode.OK); // instead of 128 + signal number
    }
  }

  private void deleteAll() {
    try {
      DurableFiles.delete(layout.directory());
    } catch (IOException e) {
      screen.say(layout.directory() + " could not be removed: " + e.getMessage());
    }
  }

  /** Samples stored per second, computed from the nodes' metrics. Not thread-safe. */
  public static final class SampleRate {

    /** Senders write every few seconds, so a shorter window would make the rate jump. */
    private static final long WINDOW_NANOS = 20_000_000_000L;

    private static final Pattern STORED =
        Pattern.compile("^raft_tsdb_samples_stored_total(\\{.*}|) ([0-9.eE+]+)", Pattern.MULTILINE);

    private final Deque<Count> counts = new ArrayDeque<>();

    private final Map<String, Double> byShard = new HashMap<>();

    private record Count(long nanos, double samples) {}

    /**
     * Takes the {@code /metrics} responses of any nodes; a shard's replicas count the same samples.
     */
    public void add(long nanos, String metrics) {
      if (metrics.isEmpty()) {
        return;
      }
      Matcher shard = STORED.matcher(metrics);
      while (shard.find()) {
        byShard.merge(shard.group(1), Double.parseDouble(shard.group(2)), Math::max);
      }
      double samples = byShard.values().stream().mapToDouble(Double::doubleValue).sum();
      counts.add(new Count(nanos, samples));
      while (nanos - counts.getFirst().nanos > WINDOW_NANOS) {
        counts.removeFirst();
      }
    }

    /** Over the last 20 s; 0 until there are two readings. */
    public double perSecond() {
      if (counts.size() < 2) {
        return 0;
      }
      Count first = counts.getFirst();
      Count last = counts.getLast();
      return (last.samples - first.samples) * 1e9 / Math.max(1, last.nanos - first.nanos);
    }
  }
}

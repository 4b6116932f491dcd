package io.rafttsdb.cli.demo;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.rafttsdb.cli.demo.DemoScreen.DemoTable.Row;
import io.rafttsdb.cli.demo.DemoScreen.RedrawnLines.Line;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.client.NodeStatus;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.config.ShardCounts;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Help.Ansi;

/**
 * The demo's output: on a terminal it ends in a live table, elsewhere it is plain lines.
 * Thread-safe.
 */
public final class DemoScreen {

  private static final Set<Integer> ENDED_BY_SIGNAL = Set.of(128 + 9, 128 + 15);

  private final DemoLayout layout;
  private final PrintWriter out;
  private final boolean isLive = Terminal.isInteractive() && canMove(System.getenv("TERM"));
  private final RedrawnLines table = new RedrawnLines();
  private List<Line> lines = List.of();
  private boolean isFrozen;

  DemoScreen(DemoLayout layout, PrintWriter out) {
    this.layout = layout;
    this.out = out;
  }

  private static boolean canMove(@Nullable String terminal) {
    return terminal != null && !terminal.isEmpty() && !terminal.equals("dumb");
  }

  boolean isLive() {
    return isLive;
  }

  synchronized void say(String... lines) {
    for (String line : lines) {
      out.println(line);
    }
    out.flush();
  }

  synchronized void redraw(List<Line> now) {
    if (!now.equals(lines)) {
      lines = now;
      draw();
    }
  }

  private void draw() {
    if (!isFrozen) {
      out.print(table.draw(lines, RedrawnLines.Size.now()));
      out.flush();
    }
  }

  /** Erases the table, so that the next lines appear above it. */
  private void makeRoom() {
    if (isLive && !isFrozen) {
      out.print(table.clear(RedrawnLines.Size.now()));
    }
  }

  private void beginParagraph() {
    makeRoom();
    if (!isLive) {
      say("");
    }
  }

  /** Stops redrawing; later output appears below the table. */
  synchronized void leave() {
    isFrozen = true;
  }

  private synchronized void styled(String markup) {
    say(Ansi.AUTO.string(markup));
  }

  void opening(boolean keepsData) {
    say(
        "Starting "
            + layout.members().size()
            + (layout.members().size() == 1 ? " node" : " nodes")
            + "; data in "
            + layout.directory()
            + (keepsData ? "" : ", removed at the end (keep it with --data DIR)"));
  }

  synchronized void ready(DemoTable nodes, Duration after, DemoContent content) {
    makeRoom();
    say(String.format(Locale.ROOT, "Ready after %.1f s.", after.toMillis() / 1e3));
    if (!isLive) {
      say("");
      table(nodes);
    }
    howToUse(content);
  }

  /** Shown when the start takes long: why each node is not ready. */
  synchronized void waiting(DemoTable nodes) {
    say("Still waiting:");
    table(nodes);
    nodes.reasons().forEach(this::say);
  }

  private void table(DemoTable nodes) {
    nodes.table(Row::plain).forEach(line -> say(line.styled()));
  }

  private void howToUse(DemoContent content) {
    URI first = layout.urls().getFirst();
    URI last = layout.urls().getLast();
    Path node = layout.directory().resolve("nodeI");
    String query =
        switch (content) {
          case NOTHING -> "1 + 1";
          case OWN_METRICS -> "sum by (instance) (jvm_memory_used_bytes)";
          case SHOP -> DemoShop.QUERY;
        };
    say("");
    styled(
        "@|bold Look|@: " + first + " in a browser has queries, alerts, the nodes and the blocks");
    say("");
    if (content == DemoContent.SHOP) {
      styled("@|bold Shop|@: a simulated shop writes every second, through the Java client.");
      say("Its alert " + DemoShop.ALERT + " fires in the second minute: " + first + "/#rules", "");
    }
    styled("@|bold Write|@: a section for prometheus.yml; any node accepts writes");
    say(
        "",
        "  remote_write:",
        "    - url: " + first + "/api/v1/write",
        "      send_native_histograms: true",
        "      send_exemplars: true",
        "");
    styled(
        "@|bold Query|@: any node answers"
            + (content != DemoContent.NOTHING
                ? "; the nodes' and the host's own metrics are already stored"
                : ""));
    say("", "  curl -s " + last + "/api/v1/query --data-urlencode 'query=" + query + "'", "");
    if (isLive) { // the table says what to try
      say("Logs are in " + node.resolve("node.log"), "");
      return;
    }
    styled("@|bold Try|@: kill the leader (kill -9 PID), query again, and restart it with");
    say(
        "",
        startCommand(node.resolve("node.conf")),
        "",
        "Logs are in " + node.resolve("node.log") + ". Ctrl-C stops all nodes.");
  }

  synchronized void howToSeeThePair() {
    URI node = layout.urls().getFirst();
    beginParagraph();
    styled(
        "@|bold HA pair|@: a and b scrape the same targets every "
            + DemoPair.SCRAPE.toSeconds()
            + " s. They take turns pausing. To see which one writes:");
    say("", "  " + ProgramName.calledAs() + " ha --url " + node, "");
    say(
        "Every full minute still has "
            + DemoPair.SCRAPES_A_MINUTE
            + " scrapes (one fewer if the leader dies just when a sender pauses):",
        "");
    say("  " + node + DemoPair.GRAPH, "");
  }

  /** Prints an event of the HA pair, unless the live table already shows the pair's state. */
  void pairEvent(String event) {
    if (!isLive) {
      say("HA pair: " + event);
    }
  }

  synchronized void nodeEnded(NodeProcess node) {
    beginParagraph();
    int exitCode = node.process().exitValue();
    boolean isSignaled = isLive && ENDED_BY_SIGNAL.contains(exitCode); // nothing in its log
    styled(
        "@|bold,red "
            + node.member().name()
            + " has ended|@ with exit code "
            + exitCode
            + (isSignaled ? ", by a signal" : "; the last lines of " + node.log() + ":"));
    if (!isSignaled) {
      node.lastLines().forEach(line -> say("  | " + line));
    }
    if (isLive) {
      draw();
    } else {
      say("Restart it with");
      say(startCommand(layout.configuration(node.member())));
    }
  }

  private static String startCommand(Path configuration) {
    return "  " + ProgramName.calledAs() + " server --config " + configuration;
  }

  void stopped(boolean keepsData) {
    say(keepsData ? "Stopped; the data is kept in " + layout.directory() : "Stopped.");
  }

  /** Lines that are redrawn in place, with the cursor below them. Not thread-safe. */
  public static final class RedrawnLines {

    private static final String ESCAPE = "\u001b[";
    private static final String CLEAR_TO_END_OF_LINE = ESCAPE + "K";
    private static final String CLEAR_BELOW = ESCAPE + "J";

    private List<Line> drawn = List.of();

    /**
     * The style is picocli markup. A line too wide for the terminal wraps if {@code isWhole}, and
     * is truncated otherwise.
     */
    public record Line(String text, String style, boolean isWhole) {

      public static Line of(String text) {
        return new Line(text, "", false);
      }

      private Line within(Size size) {
        return isWhole || text.length() < size.columns
            ? this
            : new Line(text.substring(0, Math.max(0, size.columns - 1)), style, false);
      }

      private int rows(Size size) {
        return Math.max(1, Math.ceilDiv(text.length(), size.columns));
      }

      private String styled() {
        return style.isEmpty() ? text : Ansi.AUTO.string("@|" + style + " " + text + "|@");
      }
    }

    /** The size of the terminal, in characters. */
    public record Size(int rows, int columns) {

      private static final Size USUAL = new Size(24, 80);
      private static final Pattern ANSWER = Pattern.compile("([1-9][0-9]*) ([1-9][0-9]*)\\s*");

      /**
       * Queried each time, since windows get resized. Java has no API for it, so this runs stty.
       */
      static Size now() {
        try {
          Process stty =
              new ProcessBuilder("stty", "size")
                  .redirectInput(ProcessBuilder.Redirect.INHERIT)
                  .redirectError(ProcessBuilder.Redirect.DISCARD)
                  .start();
          return of(new String(stty.getInputStream().readAllBytes(), US_ASCII));
        } catch (IOException e) {
          return USUAL;
        }
      }

      public static Size of(String answer) {
        Matcher size = ANSWER.matcher(answer);
        return size.matches() && answer.length() < 16
            ? new Size(Integer.parseInt(size.group(1)), Integer.parseInt(size.group(2)))
            : USUAL;
      }
    }

    public String draw(List<Line> lines, Size size) {
      StringBuilder text = new StringBuilder(toStart(size));
      List<Line> fitting = fitting(lines, size);
      for (Line line : fitting) {
        text.append(line.styled()).append(CLEAR_TO_END_OF_LINE).append('\n');
      }
      drawn = fitting;
      return text.append(CLEAR_BELOW).toString();
    }

    /** Erases the lines to make room for permanent output; {@link #draw} then writes below it. */
    public String clear(Size size) {
      String text = toStart(size) + CLEAR_BELOW;
      drawn = List.of();
      return text;
    }

    /** The lines that fit on the screen: the cursor can't reach what has scrolled off the top. */
    private static List<Line> fitting(List<Line> lines, Size size) {
      List<Line> cut = lines.stream().map(line -> line.within(size)).toList();
      int rows = 0;
      int count = 0;
      while (count < cut.size() && rows + cut.get(count).rows(size) < size.rows) {
        rows += cut.get(count).rows(size);
        count++;
      }
      return cut.subList(0, count);
    }

    /** Moves the cursor to the first line, allowing for lines that wrapped after a resize. */
    private String toStart(Size size) {
      int rows = Math.min(size.rows - 1, drawn.stream().mapToInt(line -> line.rows(size)).sum());
      return rows == 0 ? "\r" : String.format(Locale.ROOT, "\r%s%dA", ESCAPE, rows);
    }
  }

  /** The state of the demo's nodes as lines of text, with a suggestion of what to try next. */
  public record DemoTable(List<Row> nodes) {

    private static final String HEAD = row("NODE", "ADDRESS", "ROLE", "TERM", "READY", "PID");

    public DemoTable {
      nodes = List.copyOf(nodes);
    }

    /**
     * {@code isAlive} refers to the demo's own child process; the node may have been restarted by
     * hand. {@code status} is null if the node did not answer.
     */
    public record Row(
        MemberAddress member, long pid, boolean isAlive, @Nullable NodeStatus status) {

      boolean isReady() {
        return status != null && status.ready();
      }

      boolean leads() {
        return role("").equals("leader");
      }

      boolean leadsAnyShard() {
        return roles().contains("leader");
      }

      /** By shard number. */
      private List<String> roles() {
        return status == null
            ? List.of()
            : status.shards().stream().map(NodeStatus.ShardStatus::role).toList();
      }

      /** Without shard 0, which every node has. */
      private IntStream shards() {
        List<String> roles = roles();
        return IntStream.range(1, roles.size()).filter(shard -> !roles.get(shard).equals("none"));
      }

      private String shardsText() {
        return shards()
            .mapToObj(shard -> shard + (roles().get(shard).equals("leader") ? "*" : ""))
            .collect(Collectors.joining(" "));
      }

      boolean isDown() {
        return status == null && !isAlive;
      }

      private String role(String withoutAnswer) {
        if (status == null) {
          return withoutAnswer;
        }
        return status.shards().isEmpty() ? "none" : status.shards().getFirst().role();
      }

      private String term() {
        return status == null
            ? ""
            : "" + (status.shards().isEmpty() ? 0 : status.shards().getFirst().term());
      }

      /** A row of a table that is printed once. */
      private Line plain() {
        return line(isAlive ? "no answer" : "ended", Long.toString(pid), "");
      }

      /** {@code silent} is the role shown for a running node that does not answer. */
      private Line live(String silent) {
        return isAlive
            ? line(silent, Long.toString(pid), "")
            : line("down", "", isDown() ? "red" : "");
      }

      private Line line(String withoutAnswer, String process, String style) {
        String url = "http://" + member.http();
        String ready = isReady() ? "yes" : "no";
        String text = row(member.name(), url, role(withoutAnswer), term(), ready, process);
        return new Line(text, leads() ? "green" : style, false);
      }
    }

    private static String row(String... cells) {
      return String.format(Locale.ROOT, "  %-8s %-24s %-10s %5s  %-6s %s", (Object[]) cells)
          .stripTrailing();
    }

    /** Whether the shards of a new cluster exist, and their surplus copies are gone. */
    boolean isSpread(ShardCounts counts) {
      return IntStream.rangeClosed(1, counts.shards())
          .allMatch(shard -> {
            List<Row> holders =
                nodes.stream()
                    .filter(node -> node.shards().anyMatch(held -> held == shard))
                    .toList();
            return holders.size() == counts.replicas()
                && holders.stream().anyMatch(node -> node.roles().get(shard).equals("leader"));
          });
    }

    /** The table during start-up, with what each node is waiting for. */
    List<Line> starting() {
      List<Line> lines = table(node -> node.live("starting"));
      reasons().forEach(reason -> lines.add(Line.of(reason)));
      return lines;
    }

    private List<String> reasons() {
      List<String> reasons = new ArrayList<>();
      for (Row node : nodes) {
        if (node.status != null && !node.status.reason().isEmpty()) {
          reasons.add("  " + node.member.name() + ": " + node.status.reason());
        }
      }
      return reasons;
    }

    public List<Line> running(double samplesPerSecond, DemoLayout layout) {
      List<Line> lines = table(node -> node.live("no answer"));
      Optional<Row> leader = nodes.stream().filter(Row::leads).findFirst();
      String rate = Humanize.count(samplesPerSecond) + " samples/s are stored.";
      String state =
          leader
              .map(node -> node.member.name() + " leads; " + rate)
              .orElse("There is no leader, so nothing is written.");
      lines.add(Line.of(""));
      lines.add(Line.of("  " + state + " Ctrl-C stops all nodes."));
      Optional<Row> down = nodes.stream().filter(Row::isDown).findFirst();
      if (down.isPresent()) {
        MemberAddress member = down.get().member;
        boolean isMajority = nodes.stream().filter(Row::isReady).count() > nodes.size() / 2;
        String others =
            !isMajority
                ? ", and the others are not a majority"
                : leader.isPresent() ? ", the others keep running" : ", the others elect a leader";
        ShardCounts counts = layout.counts();
        if (isMajority
            && !counts.isOnAllNodes()
            && nodes.stream().filter(Row::isDown).count() > counts.replicas() / 2) {
          others = ", with enough others that a shard may have no majority";
        }
        lines.add(Line.of("  " + member.name() + " is down" + others + "."));
        lines.add(Line.of("  Start it again, in another terminal:"));
        lines.add(new Line(startCommand(layout.configuration(member)), "", true));
      } else if (leader.isPresent() && leader.get().isAlive && nodes.size() > 2) {
        lines.add(
            Line.of(
                "  Try next, in another terminal: kill the leader, and watch another node take over:"));
        lines.add(new Line("  kill -9 " + leader.get().pid, "", true));
      }
      return lines;
    }

    private List<Line> table(Function<Row, Line> line) {
      List<Line> lines = new ArrayList<>();
      lines.add(new Line(HEAD, "bold", false));
      nodes.forEach(node -> lines.add(line.apply(node)));
      if (nodes.stream().anyMatch(node -> node.isReady() && node.roles().contains("none"))) {
        for (int i = 0; i < lines.size(); i++) {
          String shards = i == 0 ? "SHARDS" : nodes.get(i - 1).shardsText();
          String text = String.format(Locale.ROOT, "%-68s %s", lines.get(i).text(), shards);
          lines.set(i, new Line(text.stripTrailing(), lines.get(i).style(), false));
        }
      }
      return lines;
    }
  }
}

package io.rafttsdb.jepsen.report;

import io.rafttsdb.jepsen.history.Action.WriteBatch;
import io.rafttsdb.jepsen.history.History.NodeState;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.report.RunResult.Round;
import java.awt.BasicStroke;
import java.awt.Color;
import java.awt.Font;
import java.awt.Graphics2D;
import java.awt.RenderingHints;
import java.awt.geom.Path2D;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.imageio.ImageIO;
import org.jspecify.annotations.Nullable;

/** A chart of one run: faults as bands, acknowledged writes per second, and each node's role. */
public final class Picture {

  private static final int WIDTH = 1600;
  private static final int LEFT = 110;
  private static final int CHART_TOP = 130;
  private static final int CHART_HEIGHT = 190;
  private static final int LANE = 26;
  private static final int BUCKETS = 320;

  /** Minimum distance between fault labels, in pixels. The HTML report shows all of them. */
  private static final int NAMES_APART = 20;

  private static final Color INK = new Color(0x1d2530);
  private static final Color SOFT = new Color(0x66707d);
  private static final Color WRITES = new Color(0x2c8a57);
  private static final Color FAULT = new Color(0x2f, 0x6f, 0xb5, 46);
  private static final Color FAILED = new Color(0xc9, 0x35, 0x35, 70);
  private static final Map<String, Color> ROLES =
      Map.of(
          "leader", new Color(0x2f6fb5),
          "follower", new Color(0xb9d3ec),
          "candidate", new Color(0xe9c46a),
          "silent", new Color(0xd9a3a3),
          "down", new Color(0x5b6470));
  private static final Color OTHER_ROLE = new Color(0xecdfc0);

  private final RunResult run;
  private final Graphics2D pen;
  private final double endNs;

  private Picture(RunResult run, Graphics2D pen) {
    this.run = run;
    this.pen = pen;
    this.endNs = Math.max(1, run.totals().seconds() * 1e9);
  }

  /** Draws a run into a PNG file. */
  public static void write(Path file, RunResult run) throws IOException {
    int lanes = (int) run.states().stream().map(NodeState::node).distinct().count();
    int height = CHART_TOP + CHART_HEIGHT + lanes * LANE + 84;
    BufferedImage image = new BufferedImage(WIDTH, height, BufferedImage.TYPE_INT_RGB);
    Graphics2D pen = image.createGraphics();
    pen.setColor(Color.WHITE);
    pen.fillRect(0, 0, WIDTH, height);
    pen.setRenderingHint(RenderingHints.KEY_ANTIALIASING, RenderingHints.VALUE_ANTIALIAS_ON);
    pen.setFont(new Font(Font.SANS_SERIF, Font.PLAIN, 13));
    Picture picture = new Picture(run, pen);
    picture.drawFaults(height);
    picture.drawWrites();
    picture.drawNodes();
    picture.drawSeconds(height - 24);
    picture.drawLegend(height - 10);
    pen.dispose();
    ImageIO.write(image, "png", file.toFile());
  }

  private int x(long ns) {
    return LEFT + (int) (ns / endNs * (WIDTH - LEFT - 20));
  }

  private void drawFaults(int height) {
    int free = LEFT;
    for (Round round : run.rounds()) {
      int from = x(round.startNs());
      pen.setColor(round.isPassed() ? FAULT : FAILED);
      pen.fillRect(
          from, CHART_TOP, Math.max(2, x(round.healedNs()) - from), height - CHART_TOP - 54);
      if (from < free && round.isPassed()) {
        continue;
      }
      free = from + NAMES_APART;
      pen.setColor(INK);
      Graphics2D slanted = (Graphics2D) pen.create();
      slanted.rotate(-Math.PI / 5, from + 6, CHART_TOP - 8);
      slanted.drawString(round.fault(), from + 6, CHART_TOP - 8);
      slanted.dispose();
    }
  }

  private void drawWrites() {
    double[] counts = new double[BUCKETS];
    for (Operation each : run.shown()) {
      if (each.isOk() && each.action() instanceof WriteBatch) {
        counts[(int) Math.min(BUCKETS - 1, each.endNs() / endNs * BUCKETS)] += run.shownOneOf();
      }
    }
    double most = 1;
    for (double count : counts) {
      most = Math.max(most, count);
    }
    Path2D line = new Path2D.Double();
    line.moveTo(LEFT, CHART_TOP + CHART_HEIGHT - 20);
    for (int i = 0; i < BUCKETS; i++) {
      double y = CHART_TOP + CHART_HEIGHT - 20 - counts[i] / most * (CHART_HEIGHT - 40);
      line.lineTo(x((long) ((i + 0.5) * endNs / BUCKETS)), y);
    }
    pen.setColor(WRITES);
    pen.setStroke(new BasicStroke(1.8f));
    pen.draw(line);
    pen.setColor(SOFT);
    pen.drawString("writes a second", 8, CHART_TOP + 20);
    long perSecond = Math.round(most / (endNs / 1e9 / BUCKETS));
    pen.drawString("up to " + perSecond, 8, CHART_TOP + 38);
  }

  private void drawNodes() {
    Map<String, Long> since = new HashMap<>();
    Map<String, String> roles = new HashMap<>();
    for (NodeState state : run.states()) {
      drawRole(state.node(), roles.get(state.node()), since.get(state.node()), state.atNs());
      roles.put(state.node(), state.ready() || state.term() < 0 ? state.role() : "starting");
      since.put(state.node(), state.atNs());
    }
    pen.setColor(INK);
    List<String> names = run.states().stream().map(NodeState::node).distinct().sorted().toList();
    names.forEach(name -> pen.drawString(name, 8, top(name) + 15));
  }

  private void drawRole(String node, @Nullable String role, @Nullable Long fromNs, long toNs) {
    if (role != null && fromNs != null) {
      pen.setColor(ROLES.getOrDefault(role, OTHER_ROLE));
      pen.fillRect(x(fromNs), top(node), Math.max(1, x(toNs) - x(fromNs)), LANE - 7);
    }
  }

  /** A node's name contains its number, counting from 1. */
  private static int top(String node) {
    int number = Integer.parseInt(node.replaceAll("\\D", ""));
    return CHART_TOP + CHART_HEIGHT + (number - 1) * LANE;
  }

  private void drawSeconds(int height) {
    pen.setColor(SOFT);
    long step = Math.max(10, Math.round(endNs / 1e9 / 12 / 10) * 10);
    for (long second = 0; second * 1e9 < endNs; second += step) {
      pen.drawString(second + " s", x(second * 1_000_000_000), height - 10);
    }
  }

  private void drawLegend(int y) {
    int x = LEFT;
    for (Map.Entry<String, Color> role : new TreeMap<>(ROLES).entrySet()) {
      x = drawKey(role.getKey(), role.getValue(), x, y);
    }
    x = drawKey("starting", OTHER_ROLE, x, y);
    drawKey("a fault lasts", FAULT, x, y);
  }

  private int drawKey(String text, Color color, int x, int y) {
    pen.setColor(color);
    pen.fillRect(x, y - 10, 12, 12);
    pen.setColor(SOFT);
    pen.drawString(text, x + 18, y);
    return x + 18 + pen.getFontMetrics().stringWidth(text) + 22;
  }
}

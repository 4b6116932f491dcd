package io.rafttsdb.cli.cluster;

import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.text.JsonObject;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Prints the placement with its details. The summary comes last, where a long output ends. */
final class PlacementOutput {

  private final JsonObject placement;
  private final List<JsonObject> nodes;
  private final List<JsonObject> shards;
  private final List<JsonObject> moves;

  /** With shard 0, even if it has no series. */
  private final List<JsonObject> allShards = new ArrayList<>();

  PlacementOutput(JsonObject placement) throws IOException {
    this.placement = placement;
    this.nodes = placement.list("nodes", each -> each);
    this.shards = placement.list("shards", each -> each);
    this.moves = placement.list("moves", each -> each);
    if (placement.has("home")) {
      allShards.add(placement.object("home"));
    }
    allShards.addAll(shards);
  }

  boolean isHealthy() throws IOException {
    for (JsonObject shard : allShards) {
      if (!shard.has("leader") || isShort(shard)) {
        return false;
      }
    }
    return placement.has("leader");
  }

  /** One sentence for each copy that runs but is unhealthy. */
  List<String> unhealthyCopies() throws IOException {
    List<String> found = new ArrayList<>();
    for (JsonObject shard : allShards) {
      for (JsonObject replica : shard.list("replicas", each -> each)) {
        if (replica.text("state").equals("unhealthy")) {
          found.add(
              "In shard "
                  + shard.number("shard")
                  + ", "
                  + replica.text("node")
                  + " "
                  + replica.text("problem")
                  + ".");
        }
      }
    }
    return found;
  }

  /** Empty for a single node, and if a node of an older release has answered. */
  Optional<String> whoMayStop() throws IOException {
    if (nodes.size() == 1 || !nodes.getFirst().has("mayStop")) {
      return Optional.empty();
    }
    List<String> spare = new ArrayList<>();
    String why = "none runs";
    for (JsonObject node : nodes) {
      if (!node.bool("mayStop")) {
        why = Terminal.escaped(node.text("whyNeeded"));
      } else if (node.bool("up")) {
        spare.add(node.text("name"));
      }
    }
    return Optional.of(
        spare.isEmpty()
            ? "No node may be stopped now: " + why + "."
            : "Any one of these may be stopped now: " + String.join(", ", spare) + ".");
  }

  private static boolean isShort(JsonObject shard) throws IOException {
    return shard.number("copies") < shard.number("wantedCopies");
  }

  void print(PrintWriter out) throws IOException {
    table(
        out,
        nodes,
        PlacementOutput::node,
        List.of("NODE", "ZONE", "STATE", "SERIES", "HEAD", "BLOCKS", "SPARE DISK", "SHARDS"));
    table(
        out,
        allShards,
        this::shard,
        List.of("SHARD", "PIECE", "LEADER", "COPIES", "SERIES", "BLOCKS", "REPLICAS"));
    if (!moves.isEmpty()) {
      table(
          out,
          moves,
          PlacementOutput::move,
          List.of("MOVING SHARD", "FROM", "TO", "COPIED", "TIME LEFT", "STEP"));
    }
    printSummary(out);
  }

  private static void table(
      PrintWriter out,
      List<JsonObject> rows,
      JsonObject.Reader<List<String>> cells,
      List<String> head)
      throws IOException {
    TextTable table = new TextTable(head);
    for (JsonObject row : rows) {
      table.add(cells.read(row));
    }
    table.print(out);
    out.println();
  }

  private static List<String> node(JsonObject node) throws IOException {
    String drain = node.texts("shards").isEmpty() ? ", drained" : ", draining";
    return List.of(
        node.text("name"),
        orDash(node.text("zone")),
        (node.bool("up") ? "up" : "down") + (node.bool("draining") ? drain : ""),
        node.texts().getOrDefault("series", "?"),
        bytes(node, "headBytes"),
        bytes(node, "blockBytes"),
        bytes(node, "spareDiskBytes"),
        orDash(String.join(", ", node.texts("shards"))));
  }

  private List<String> shard(JsonObject shard) throws IOException {
    boolean isKnown = shard.number("copies") > 0;
    return List.of(
        Long.toString(shard.number("shard")),
        !shards.contains(shard) ? "-" : shard.number("piece") + "/" + shard.number("of"),
        shard.has("leader") ? shard.text("leader") : "none",
        copies(shard),
        isKnown ? Long.toString(shard.number("series")) : "?",
        isKnown ? bytes(shard, "blockBytes") : "?",
        String.join(", ", shard.list("replicas", PlacementOutput::replica)));
  }

  private static String copies(JsonObject shard) throws IOException {
    return shard.number("copies") + " of " + shard.number("wantedCopies");
  }

  private static String replica(JsonObject replica) throws IOException {
    String state = replica.text("state");
    return replica.text("node")
        + switch (state) {
          case "leader", "follower" -> replica.bool("leaving") ? " (leaving)" : "";
          default -> " (" + state + ")";
        };
  }

  private static List<String> move(JsonObject move) throws IOException {
    String problem = move.text("problem");
    return List.of(
        Long.toString(move.number("shard")),
        orDash(String.join(", ", move.texts("from"))),
        move.has("to") ? move.text("to") : "-",
        move.has("to") ? bytes(move, "copiedBytes") + " of " + bytes(move, "totalBytes") : "-",
        move.has("secondsLeft")
            ? "about " + Humanize.duration(Duration.ofSeconds(move.number("secondsLeft")))
            : "-",
        move.text("step") + (problem.isEmpty() ? "" : ": " + problem));
  }

  void printSummary(PrintWriter out) throws IOException {
    out.println(
        Humanize.count(shards.size(), "shard")
            + " on "
            + Humanize.count(nodes.size(), "node")
            + ", replicas="
            + placement.text("replicas")
            + "."
            + (isHealthy() ? " Every shard has a leader and all its copies." : "")
            + (moves.isEmpty()
                ? ""
                : " " + Humanize.count(moves.size(), "move") + " in progress."));
    if (placement.has("scaleOut")) {
      JsonObject goal = placement.object("scaleOut");
      out.println(
          "Scaling out to "
              + Humanize.count(goal.number("shards"), "shard")
              + ": "
              + Terminal.escaped(goal.text("step"))
              + ".");
    }
    Map<String, List<String>> shardsByProblem = new LinkedHashMap<>();
    if (!placement.has("leader")) {
      shardsByProblem.put(
          "no leader, so rules, moves and changes of members or settings have stopped",
          List.of("0"));
    }
    for (JsonObject shard : allShards) {
      for (String problem : problems(shard)) {
        shardsByProblem
            .computeIfAbsent(problem, _ -> new ArrayList<>())
            .add(Long.toString(shard.number("shard")));
      }
    }
    shardsByProblem.forEach((problem, numbers) ->
        out.println(
            (numbers.size() == 1 ? "Shard " : "Shards ")
                + String.join(", ", numbers)
                + ": "
                + Terminal.escaped(problem)
                + "."));
  }

  private List<String> problems(JsonObject shard) throws IOException {
    List<String> problems = new ArrayList<>();
    if (shard.bool("paused")) {
      problems.add("writes are paused for a split. Senders get 503 and retry");
    } else if (!shard.has("leader") && shards.contains(shard)) {
      problems.add("no leader, so writes and queries fail");
    }
    if (isShort(shard) && !shard.bool("paused")) {
      problems.add(copies(shard) + " copies, because " + shard.text("whyMissing"));
    }
    return problems;
  }

  private static String bytes(JsonObject json, String field) throws IOException {
    return json.has(field) ? Humanize.bytes(Math.max(0, json.number(field))) : "?";
  }

  private static String orDash(String text) {
    return text.isEmpty() ? "-" : text;
  }
}

package io.rafttsdb.node.shard;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Transaction;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;

/** Stores a {@link Placement} as a key-value; see docs/format/placement.md. */
public final class PlacementFormat {

  private PlacementFormat() {}

  /** Stores a table unless the one that it was derived from has been replaced meanwhile. */
  public static Transaction update(Placement changed) {
    return new Transaction(
        List.of(new Transaction.Condition(KeyValue.PLACEMENT_KEY, changed.revision())),
        List.of(new Transaction.Change(KeyValue.PLACEMENT_KEY, write(changed))),
        null);
  }

  public static String write(Placement placement) {
    ShardSplit split = placement.split();
    return new JsonObject()
        .with("cluster", placement.clusterId())
        .with("replicas", placement.replicas())
        .with("nextShard", placement.nextShard())
        .with("shards", placement.rows(), PlacementFormat::writeRow)
        .with("split", split == null ? null : writeSplit(split))
        .with("goal", writeGoal(placement.goal()))
        .with("draining", placement.draining())
        .with(
            "zones",
            placement.zones().keySet().stream().sorted().toList(),
            id -> new JsonObject().with("member", id).with("zone", placement.zoneOf(id)))
        .with("policy", writePolicy(placement.policy()))
        .toLine();
  }

  private static JsonObject writeRow(ShardRow row) {
    ShardRebuild rebuild = row.rebuild();
    JsonObject json =
        new JsonObject()
            .with("shard", row.shard())
            .with("piece", row.piece().index())
            .with("of", row.piece().count())
            .with("wanted", row.wanted())
            .with("holders", row.holders())
            .with("forkHash", row.forkHash());
    return rebuild == null ? json : json.with("rebuild", writeRebuild(rebuild));
  }

  private static JsonObject writeRebuild(ShardRebuild rebuild) {
    JsonObject json =
        new JsonObject()
            .with("from", rebuild.from())
            .with("into", rebuild.into())
            .with("survivor", rebuild.survivor())
            .with("keepers", rebuild.keepers())
            .with("acceptsLoss", rebuild.acceptsLoss());
    return rebuild.seeksNewest() ? json.with("seeksNewest", true) : json;
  }

  private static JsonObject writeSplit(ShardSplit split) {
    return new JsonObject()
        .with("parent", writeRow(split.parent()))
        .with("children", split.children())
        .with("switched", split.isSwitched());
  }

  private static JsonObject writeGoal(ScaleGoal goal) {
    return new JsonObject()
        .with("shards", goal.shards())
        .with("replicas", goal.replicas())
        .with("pauseMaxMs", goal.pauseMax().toMillis())
        .with("failure", goal.failure())
        .with("firstRound", goal.firstRound());
  }

  private static JsonObject writePolicy(MovePolicy policy) {
    Duration replaceAfter = policy.replaceAfter();
    return new JsonObject()
        .with("balance", policy.balance())
        .with("replaceAfterMs", replaceAfter == null ? 0 : replaceAfter.toMillis())
        .with("moveBytesPerSecond", policy.moveBytesPerSecond());
  }

  /** Only nodes write the table, so one that can't be read is a bug. */
  public static Placement read(KeyValue stored) {
    try {
      return JsonObject.parse(
          stored.value().getBytes(UTF_8),
          json ->
              new Placement(
                  UUID.fromString(json.text("cluster")),
                  stored.revision(),
                  (int) json.number("replicas"),
                  (int) json.number("nextShard"),
                  json.list("shards", PlacementFormat::readRow),
                  json.has("split") ? readSplit(json.object("split")) : null,
                  readGoal(json.object("goal")),
                  json.texts("draining"),
                  readZones(json),
                  readPolicy(json.object("policy"))));
    } catch (IOException e) {
      throw new UncheckedIOException("the placement table is invalid: " + e.getMessage(), e);
    }
  }

  private static Map<String, String> readZones(JsonObject json) throws IOException {
    return json.list("zones", each -> Map.entry(each.text("member"), each.text("zone"))).stream()
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private static MovePolicy readPolicy(JsonObject json) throws IOException {
    long replaceAfterMs = json.number("replaceAfterMs");
    return new MovePolicy(
        json.bool("balance"),
        replaceAfterMs == 0 ? null : Duration.ofMillis(replaceAfterMs),
        json.number("moveBytesPerSecond"));
  }

  private static ShardRow readRow(JsonObject json) throws IOException {
    return new ShardRow(
        (int) json.number("shard"),
        new Piece((int) json.number("piece"), (int) json.number("of")),
        json.texts("wanted"),
        json.texts("holders"),
        json.text("forkHash"),
        json.has("rebuild") ? readRebuild(json.object("rebuild")) : null);
  }

  private static ShardRebuild readRebuild(JsonObject json) throws IOException {
    return new ShardRebuild(
        (int) json.number("from"),
        (int) json.number("into"),
        json.text("survivor"),
        json.texts("keepers"),
        json.bool("acceptsLoss"),
        json.has("seeksNewest") && json.bool("seeksNewest"));
  }

  private static ShardSplit readSplit(JsonObject json) throws IOException {
    return new ShardSplit(
        readRow(json.object("parent")),
        json.numbers("children").stream().map(Long::intValue).toList(),
        json.bool("switched"));
  }

  private static ScaleGoal readGoal(JsonObject json) throws IOException {
    return new ScaleGoal(
        (int) json.number("shards"),
        (int) json.number("replicas"),
        Duration.ofMillis(json.number("pauseMaxMs")),
        json.text("failure"),
        (int) json.number("firstRound"));
  }
}

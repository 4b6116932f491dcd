package io.rafttsdb.jepsen.nemesis;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.Machine.Means;
import io.rafttsdb.jepsen.nemesis.Fault.Group;
import io.rafttsdb.jepsen.nemesis.Fault.Remedy;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/** Splits, grows and shrinks a cluster of three nodes, and crashes a node in each step. */
public enum Scaling {

  /** One shard becomes six. */
  SPLIT,

  /** After the split, faults go on until the time is over. */
  STAY,

  /** After the split the cluster grows to six nodes with three replicas, and shrinks again. */
  GROW;

  public static final int NODES = 3;

  private static final int SHARDS = 6;
  private static final int FAULTS_PER_PHASE = 4;
  private static final int FAULTS_MAX = 1000;
  private static final Duration STEP_MAX = Duration.ofMinutes(4);
  private static final String CLUSTER = "/api/v1/cluster/";

  private static final Fault SPLITTING = step("split", Scaling::split);
  private static final Fault GROWING = step("grow", Scaling::grow);
  private static final Fault SHRINKING = step("shrink", Scaling::shrink);

  /** Who crashes during a move. */
  private enum Victim {
    RECEIVER,
    SENDER,
    PLANNER
  }

  private record Move(int shard, NodeProcess receiver) {}

  public static List<Fault> steps() {
    return List.of(SPLITTING, GROWING, SHRINKING);
  }

  private static Fault step(String name, Fault.Injection injection) {
    return new Fault(name, Group.MEMBERS, Means.PROCESSES, NODES, injection);
  }

  /** The steps, with faults after each. */
  public Schedule schedule(List<Fault> choice, long seed) {
    List<Schedule.Planned> faults =
        Schedule.draw(choice, this == STAY ? FAULTS_MAX : 2 * FAULTS_PER_PHASE, seed).faults();
    List<Schedule.Planned> all = new ArrayList<>();
    all.add(new Schedule.Planned(SPLITTING.name(), 0, seed));
    all.addAll(faults.subList(0, FAULTS_PER_PHASE));
    if (this == GROW) {
      // The other faults expect every node to have every shard, and to vote in shard 0.
      Set<Group> groups = EnumSet.of(Group.PARTITION, Group.CRASH, Group.PAUSE, Group.POWER);
      List<Fault> ofSix = choice.stream().filter(fault -> groups.contains(fault.group())).toList();
      all.add(new Schedule.Planned(GROWING.name(), 0, seed + 1));
      if (!ofSix.isEmpty()) {
        all.addAll(Schedule.draw(ofSix, FAULTS_PER_PHASE, seed + 2).faults());
      }
      all.add(new Schedule.Planned(SHRINKING.name(), 0, seed + 3));
    }
    all.addAll(faults.subList(FAULTS_PER_PHASE, faults.size()));
    return new Schedule(all);
  }

  /** Nodes restart at once and are not waited for, or the others would finish without them. */
  private static Remedy split(Scene scene, RandomGenerator random) {
    awaitDone(scene, "POST", "scale-out?shards=" + SHARDS);
    scene.crash(random, "the leader after the plan", logged(scene, "scale-out: splitting shard 0"));
    NodeProcess _ = logged(scene, "sealed the shard for its split");
    scene.crash(random, "the leader after the seal", scene.leader());
    scene.crash(random, "a node that forks", first(scene, "forks", node -> hasFiles(node, 2)));
    scene.crash(random, "the leader after the switch", logged(scene, "scale-out: switching from"));
    scene.crash(random, "the leader at the end", logged(scene, "scale-out: shard 0 is split"));
    NodeProcess _ = logged(scene, "released the series");
    awaitEven(scene);

    return () -> {};
  }

  private static Remedy grow(Scene scene, RandomGenerator random) throws IOException {
    awaitDone(scene, "POST", "scale-out?replicas=3&shards=" + SHARDS);
    Scene.await(
        "three replicas are set",
        STEP_MAX,
        () -> !ask(scene, "scale-out").getBoolean("inProgress"));
    for (Victim victim : Victim.values()) {
      NodeProcess node = scene.startStranger();
      changeWithCrash(scene, random, victim, "POST", "members?wait=200ms&" + node.asParameters());
      awaitEven(scene);
    }
    return () -> {};
  }

  private static Remedy shrink(Scene scene, RandomGenerator random) {
    for (Victim victim : Victim.values()) {
      NodeProcess node = scene.cluster().nodes().getLast();
      changeWithCrash(
          scene, random, victim, "POST", "members/" + node.name() + "/drain?wait=200ms");
      awaitDone(scene, "DELETE", "members/" + node.name());
      scene.cluster().retire(node);
      awaitEven(scene);
    }
    return () -> {};
  }

  /** Changes the members, and crashes a node during the first move that follows. */
  private static void changeWithCrash(
      Scene scene, RandomGenerator random, Victim victim, String method, String path) {
    List<? extends Config> before =
        Scene.found("the table is read", STEP_MAX, () -> Optional.of(rows(scene)));
    Move move =
        Scene.found(
            "a shard is being copied after " + path,
            STEP_MAX,
            () -> {
              boolean _ = isDone(scene, method, path);
              return move(scene, before);
            });
    NodeProcess node =
        switch (victim) {
          case RECEIVER -> move.receiver;
          case SENDER -> first(scene, "leads shard " + move.shard, each -> leads(each, move.shard));
          case PLANNER -> scene.leader();
        };
    scene.crash(random, victim + " of the move of shard " + move.shard, node);
    awaitDone(scene, method, path);
  }

  /** One that has begun to copy, and is not finished. */
  private static Optional<Move> move(Scene scene, List<? extends Config> before)
      throws IOException {
    List<? extends Config> now = rows(scene);
    for (int i = 0; i < now.size(); i++) {
      int shard = now.get(i).getInt("shard");
      for (NodeProcess node : scene.cluster().nodes()) {
        if (isMoving(now.get(i))
            && now.get(i).getStringList("wanted").contains(node.name())
            && !before.get(i).getStringList("wanted").contains(node.name())
            && hasFiles(node, shard)) {
          return Optional.of(new Move(shard, node));
        }
      }
    }
    return Optional.empty();
  }

  /** Waits until nothing moves, and the nodes' numbers of shards differ by at most one. */
  private static void awaitEven(Scene scene) {
    Scene.await(
        "the shards are spread evenly",
        STEP_MAX,
        () -> {
          List<? extends Config> rows = rows(scene);
          List<String> copies =
              rows.stream().flatMap(row -> row.getStringList("wanted").stream()).toList();
          List<Integer> counts =
              scene.cluster().nodes().stream()
                  .map(node -> Collections.frequency(copies, node.name()))
                  .toList();
          return copies.size() == NODES * SHARDS
              && rows.stream().noneMatch(Scaling::isMoving)
              && Collections.max(counts) - Collections.min(counts) <= 1;
        });
  }

  private static boolean isMoving(Config row) {
    return !row.getStringList("wanted").equals(row.getStringList("holders"));
  }

  private static List<? extends Config> rows(Scene scene) throws IOException {
    return ask(scene, "placement").getConfigList("shards");
  }

  private static Config ask(Scene scene, String path) throws IOException {
    return ConfigFactory.parseString(scene.leader().get(CLUSTER + path).body());
  }

  private static void awaitDone(Scene scene, String method, String path) {
    Scene.await(method + " " + path + " is done", STEP_MAX, () -> isDone(scene, method, path));
  }

  /** A repeated removal finds no member. */
  private static boolean isDone(Scene scene, String method, String path) throws IOException {
    HttpResponse<String> answer = scene.cluster().node(1).request(method, CLUSTER + path);
    return answer.statusCode() == 200 || (answer.statusCode() == 404 && method.equals("DELETE"));
  }

  private static boolean hasFiles(NodeProcess node, int shard) {
    return Files.exists(node.data().resolve("shard-" + shard + ".tmp"))
        || Files.exists(node.data().resolve("shard-" + shard));
  }

  private static boolean leads(NodeProcess node, int shard) {
    Config status = node.status();
    return status != null
        && status.getConfigList("shards").stream()
            .skip(shard)
            .limit(1)
            .anyMatch(each -> each.getString("role").equals("leader"));
  }

  private static NodeProcess logged(Scene scene, String text) {
    return first(scene, "logs \"" + text + "\"", node -> node.output().contains(text));
  }

  private static NodeProcess first(Scene scene, String what, Predicate<NodeProcess> condition) {
    return Scene.found(
        "a node " + what,
        STEP_MAX,
        () -> scene.cluster().nodes().stream().filter(condition).findFirst());
  }
}

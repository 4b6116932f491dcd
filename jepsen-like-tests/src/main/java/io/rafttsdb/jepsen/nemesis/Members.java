package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.Machine.Means;
import io.rafttsdb.jepsen.environment.Shell;
import io.rafttsdb.jepsen.nemesis.Fault.Group;
import io.rafttsdb.jepsen.nemesis.Fault.Remedy;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.random.RandomGenerator;

/** Leadership transfers and replacement of members under load. */
final class Members {

  private static final int DONE = 200;

  private Members() {}

  static List<Fault> all() {
    return List.of(
        new Fault("move-leader", Group.MEMBERS, Means.PROCESSES, 3, Members::moveLeader),
        new Fault("wiped-disk", Group.MEMBERS, Means.PROCESSES, 3, Members::wipe),
        new Fault("older-disk", Group.MEMBERS, Means.PROCESSES, 3, Members::putBack));
  }

  private static Remedy moveLeader(Scene scene, RandomGenerator random) {
    NodeProcess target = scene.follower(random);
    change(target, "POST", "leader?to=" + target.name());
    return () -> {};
  }

  private static Remedy wipe(Scene scene, RandomGenerator random) {
    NodeProcess node = random.nextBoolean() ? scene.leader() : scene.follower(random);
    node.kill();
    return () -> replaceWiped(scene, node);
  }

  /** Rolls a node's disk back to a copy that lacks entries it has since acknowledged. */
  private static Remedy putBack(Scene scene, RandomGenerator random) throws Exception {
    NodeProcess node = random.nextBoolean() ? scene.leader() : scene.follower(random);
    Path copy = node.data().resolveSibling(node.name() + "-older");
    node.kill();
    Shell.run("cp", "-a", node.data().toString(), copy.toString());
    node.start();
    node.awaitReady();
    Scene.pause(random.nextInt(200, 2_000));
    node.kill();
    empty(node.data());
    Shell.run("cp", "-a", copy + "/.", node.data().toString());
    Shell.run("rm", "-r", copy.toString());
    node.start();
    node.awaitNotReady("older copy");
    return () -> {
      node.terminate();
      replaceWiped(scene, node);
    };
  }

  private static void empty(Path directory) {
    Shell.run("find", directory.toString(), "-mindepth", "1", "-delete");
  }

  /** Wipes the disk of a stopped node and has it replace itself as a new member. */
  static void replaceWiped(Scene scene, NodeProcess node) {
    empty(node.data());
    node.start();
    node.awaitNotReady("replace-node " + node.name());
    NodeProcess other = scene.cluster().others(node).getFirst();
    change(other, "POST", "members/" + node.name() + "/replace");
  }

  private static void change(NodeProcess asked, String method, String path) {
    HttpResponse<String> answer = asked.change(method, path);
    if (answer.statusCode() != DONE) {
      throw new AssertionError(
          method + " " + path + ": " + answer.statusCode() + " " + answer.body().strip());
    }
  }
}

package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.CpuLimit;
import io.rafttsdb.jepsen.environment.Machine.Means;
import io.rafttsdb.jepsen.nemesis.Fault.Group;
import io.rafttsdb.jepsen.nemesis.Fault.Remedy;
import java.util.List;
import java.util.random.RandomGenerator;

final class Starvation {

  private static final int LEFT_PERCENT = 5;

  private Starvation() {}

  static List<Fault> all() {
    return List.of(
        new Fault("leader-without-cpu", Group.LOAD, Means.LIMITS, 1, Starvation::starveLeader));
  }

  private static Remedy starveLeader(Scene scene, RandomGenerator random) {
    NodeProcess leader = scene.leader();
    CpuLimit limit = CpuLimit.of(leader.pid(), LEFT_PERCENT);
    return limit::close;
  }
}

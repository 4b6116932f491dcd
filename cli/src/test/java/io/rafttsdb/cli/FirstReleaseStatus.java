package io.rafttsdb.cli;

/** A node's status with only the fields that release 0.1.0 has, for servers that play a node. */
final class FirstReleaseStatus {

  private FirstReleaseStatus() {}

  static String of(String node, String incarnation, String role) {
    return """
    {"node":"%1$s","clusterId":"c","incarnation":"%2$s","version":"0.1.0","ready":true,"reason":"",
     "role":"%3$s","leader":null,"term":1,"commitIndex":5,"appliedIndex":5,"leaderPriority":0,
     "disk":"room","clock":"fit","clockOffsetMs":null,"timeMs":1,"cpu":"enough","cpuWait":0,"members":[],
     "shards":[{"role":"%3$s","leader":null,"term":1,"commitIndex":5,"appliedIndex":5}]}
    """
        .formatted(node, incarnation, role);
  }
}

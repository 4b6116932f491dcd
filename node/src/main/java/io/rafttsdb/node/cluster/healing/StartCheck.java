package io.rafttsdb.node.cluster.healing;

import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.bootstrap.StartExchange;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.replica.ReplicaDirectories;
import io.rafttsdb.node.cluster.replica.ReplicaSetups;
import io.rafttsdb.node.placement.Damage;
import io.rafttsdb.raft.ReplicaSetup;
import io.rafttsdb.raft.StartupCheck;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.log.DirectoryRefused.DamagedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Checks the files of a member before it starts, and offers what is damaged for healing. */
public record StartCheck(SelfHealing healing, StartExchange starts, Path directory) {

  public record Passed(ReplicaDirectories directories, List<StartupCheck> shards) {}

  /** Empty if files were set aside, so that the start has to begin again. */
  public Optional<Passed> run(ReplicaSetups setups)
      throws IOException, StartRefused, DirectoryRefused, InterruptedException {
    DataDirectory.force(directory);
    ReplicaDirectories directories;
    List<ReplicaSetup> found;
    try {
      starts.load();
      directories = new ReplicaDirectories(directory);
      found = setups.atStart(directories, starts.hasSeenOthers());
    } catch (StartRefused e) {
      healOrThrow(e);
      return Optional.empty();
    }
    List<StartupCheck> intact = new ArrayList<>();
    SortedMap<Integer, DamagedLog> damaged = new TreeMap<>();
    for (ReplicaSetup shard : found) {
      try {
        intact.add(StartupCheck.of(shard));
      } catch (DamagedLog e) {
        if (e.mayBeIntact()) {
          throw e;
        }
        damaged.put(shard.config().shard(), e);
      }
    }
    if (!damaged.isEmpty()) {
      DamagedLog first = damaged.sequencedValues().getFirst();
      if (healing.heal(List.copyOf(damaged.keySet()), first.damage())) {
        return Optional.empty();
      }
      throw first;
    }
    return Optional.of(new Passed(directories, intact));
  }

  /** For one of the node's own files. */
  public void healOrThrow(StartRefused refusal)
      throws IOException, StartRefused, InterruptedException {
    if (!refusal.isDamage() || !healing.heal(Damage.WHOLE_NODE, refusal.damage())) {
      throw refusal;
    }
  }
}

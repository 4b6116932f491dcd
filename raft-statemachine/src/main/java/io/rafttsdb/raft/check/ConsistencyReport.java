package io.rafttsdb.raft.check;

import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A node's contribution to the consistency check.
 *
 * @param appliedIndex the last entry that it has applied
 * @param settledIndex hashing is final up to here: an earlier Freeze entry without a hash will
 *     never get one, for example if it precedes the loaded snapshot; -1 if unknown
 * @param hashes at the most recent Freeze entries, oldest first
 */
public record ConsistencyReport(long appliedIndex, long settledIndex, List<StateHash> hashes) {

  /** Number of hashes that a node keeps. */
  public static final int HASHES_MAX = 8;

  public ConsistencyReport {
    hashes = List.copyOf(hashes);
    if (hashes.size() > HASHES_MAX) {
      throw new IllegalArgumentException(hashes.size() + " hashes, expected at most " + HASHES_MAX);
    }
  }

  /** This node's hash at the same Freeze entry as {@code other}. */
  public Optional<Digest> hashAt(StateHash other) {
    return hashes.stream()
        .filter(each -> each.index() == other.index() && each.name().equals(other.name()))
        .map(StateHash::hash)
        .findFirst();
  }

  /** Whether this node will never have a hash at the same Freeze entry as {@code other}. */
  public boolean hasPassed(StateHash other) {
    return settledIndex >= other.index() && hashAt(other).isEmpty();
  }

  /** A hash of everything that applying reads, after the Freeze entry of this index and name. */
  public record StateHash(long index, Ulid name, Digest hash) {}

  /**
   * The verdict on the replicas' hashes at one entry. It depends only on the hashes, so nodes with
   * the same hashes agree on it. Late answers can create a majority, but never overturn one.
   */
  public sealed interface ConsistencyVerdict {

    /** A majority of the voters has this state, and nobody is known to have another. */
    record Agreed(Digest hash) implements ConsistencyVerdict {}

    /** A majority of the voters has this state, and some nodes have another; ids are sorted. */
    record Diverged(Digest hash, List<String> majority, List<String> minority)
        implements ConsistencyVerdict {
      public Diverged {
        majority = List.copyOf(majority);
        minority = List.copyOf(minority);
      }
    }

    /** The voters disagree and no state has a majority, so the correct one is unknown. */
    record NoMajority() implements ConsistencyVerdict {}

    /** Too few voters have answered; those that have agree. */
    record Undecided() implements ConsistencyVerdict {}

    /**
     * {@code voters} includes silent ones; {@code hashes} is by member id and may include others.
     */
    static ConsistencyVerdict of(Set<String> voters, Map<String, Digest> hashes) {
      Map<Digest, Integer> counts = new HashMap<>();
      hashes.forEach((id, hash) -> {
        if (voters.contains(id)) {
          counts.merge(hash, 1, Integer::sum);
        }
      });
      Optional<Digest> majority =
          counts.entrySet().stream()
              .filter(each -> each.getValue() > voters.size() / 2)
              .map(Map.Entry::getKey)
              .findFirst();
      if (majority.isEmpty()) {
        return counts.size() > 1 ? new NoMajority() : new Undecided();
      }
      Digest hash = majority.get();
      List<String> others = ids(hashes, hash, false);
      return others.isEmpty()
          ? new Agreed(hash)
          : new Diverged(hash, ids(hashes, hash, true), others);
    }

    private static List<String> ids(Map<String, Digest> hashes, Digest hash, boolean same) {
      return hashes.entrySet().stream()
          .filter(each -> each.getValue().equals(hash) == same)
          .map(Map.Entry::getKey)
          .sorted()
          .toList();
    }
  }
}

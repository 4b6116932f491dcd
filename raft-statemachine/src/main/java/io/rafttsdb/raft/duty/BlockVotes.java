package io.rafttsdb.raft.duty;

import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Ulid;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The voters' reports on the blocks that they have built. A block is committed once a majority of
 * all voters reports the same facts; only then may the memory, source blocks and log that it
 * replaces be freed. One node's report is not enough: with corrupt memory it would spread its own
 * bytes or veto the correct ones. Voting through the log would cost three entries per block. The
 * leader polls again in each round, so a new leader needs no state from the old one.
 *
 * @param voters the number of voters, including silent ones
 * @param reports one per voter that answered, including this node
 */
record BlockVotes(int voters, List<Map<Ulid, BlockFacts>> reports) {

  BlockVotes {
    reports = List.copyOf(reports);
    if (voters < 1 || reports.size() > voters) {
      throw new IllegalArgumentException(
          reports.size() + " block reports from only " + voters + " voters");
    }
  }

  Optional<BlockFacts> majority(Ulid ulid) {
    return counts(ulid).entrySet().stream()
        .filter(each -> each.getValue() > voters / 2)
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /** Whether the reports disagree so much that no majority is possible any more. */
  boolean isSplit(Ulid ulid) {
    Map<BlockFacts, Integer> counts = counts(ulid);
    int most = counts.values().stream().mapToInt(Integer::intValue).max().orElse(0);
    int silent = voters - counts.values().stream().mapToInt(Integer::intValue).sum();
    return most + silent <= voters / 2;
  }

  private Map<BlockFacts, Integer> counts(Ulid ulid) {
    Map<BlockFacts, Integer> counts = new HashMap<>();
    for (Map<Ulid, BlockFacts> report : reports) {
      BlockFacts facts = report.get(ulid);
      if (facts != null) {
        counts.merge(facts, 1, Integer::sum);
      }
    }
    return counts;
  }
}

package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.NodeProcess;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Tells for each voter's name whether it had the block with some ULID at one moment. */
record BlockCopies(Set<String> blocks, Map<String, Predicate<String>> voters) {

  /**
   * Looks at the disks now, since a voter may be down, and would fetch what it lacks when it
   * starts. One that later builds a block by itself had its samples in the log or in other blocks.
   */
  static BlockCopies onDisks(List<NodeProcess> nodes, Set<String> blocks) {
    Map<String, Predicate<String>> voters = new TreeMap<>();
    for (NodeProcess node : nodes) {
      int printed = node.output().length();
      Set<String> there =
          blocks.stream()
              .filter(ulid -> Files.isDirectory(node.data().resolve("shard-0/blocks/" + ulid)))
              .collect(Collectors.toSet());
      voters.put(
          node.name(),
          ulid ->
              there.contains(ulid)
                  || node.output()
                      .substring(printed)
                      .contains("BlockKeeper: shard 0: built block " + ulid));
    }
    return new BlockCopies(blocks, voters);
  }

  /**
   * Fails unless a majority and each newcomer had every block. Returns the number of blocks.
   *
   * @param remaining the blocks at a later moment; the others may have been merged or dropped
   */
  int demandEnough(Set<String> remaining, List<String> newcomers) {
    List<String> due = blocks.stream().filter(remaining::contains).toList();
    for (String ulid : due) {
      List<String> holders =
          voters.entrySet().stream()
              .filter(voter -> voter.getValue().test(ulid))
              .map(Map.Entry::getKey)
              .sorted()
              .toList();
      if (holders.size() <= voters.size() / 2 || !holders.containsAll(newcomers)) {
        throw new AssertionError(
            "the command succeeded with block %s only on %s, of %d voters; new voters: %s"
                .formatted(ulid, holders, voters.size(), newcomers));
      }
    }
    return due.size();
  }
}

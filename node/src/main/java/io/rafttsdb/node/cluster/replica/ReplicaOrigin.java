package io.rafttsdb.node.cluster.replica;

import io.rafttsdb.node.cluster.identity.CheckedText;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.log.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The file {@code origin} of a replica that was forked or copied (docs/format/replicas.md).
 *
 * @param forkHash empty for a copy
 * @param voters the first voters of a fork's group; none for a copy
 */
record ReplicaOrigin(String forkHash, List<Member> voters) {
  static final ReplicaOrigin COPY = new ReplicaOrigin("", List.of());

  private static final String FILE = "origin";

  ReplicaOrigin {
    voters = List.copyOf(voters);
  }

  /** Empty for a replica that was made by the bootstrap or by a recovery. */
  static Optional<ReplicaOrigin> read(Path directory) throws IOException, StartRefused {
    Path file = directory.resolve(FILE);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    try {
      CheckedText text = CheckedText.parse(FILE, Files.readAllBytes(file));
      return Optional.of(
          new ReplicaOrigin(
              text.one("fork-hash"),
              text.all("voter").stream().map(ReplicaOrigin::member).toList()));
    } catch (CheckedText.Malformed | IllegalArgumentException e) {
      throw new StartRefused(
          "the file "
              + file.toAbsolutePath()
              + " "
              + e.getMessage()
              + "; it is damaged or from a newer version. If this is the only node, delete the file."
              + " Otherwise move its directory aside, and the node copies the shard from the others",
          e);
    }
  }

  private static Member member(String line) {
    String[] words = line.split(" ", -1);
    if (words.length != 4) {
      throw new IllegalArgumentException("has the invalid voter \"" + line + "\"");
    }
    return new Member(words[0], words[1], words[2], words[3]);
  }

  void write(Path directory) throws IOException {
    CheckedText text = new CheckedText(FILE).with("fork-hash", forkHash);
    for (Member voter : voters) {
      text.with(
          "voter",
          String.join(
              " ", voter.name(), voter.incarnation(), voter.raftAddress(), voter.httpAddress()));
    }
    DurableFiles.replace(directory.resolve(FILE), directory.resolve(FILE + ".tmp"), text.toBytes());
  }
}

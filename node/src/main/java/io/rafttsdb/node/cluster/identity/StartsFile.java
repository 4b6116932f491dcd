package io.rafttsdb.node.cluster.identity;

import io.rafttsdb.node.cluster.identity.CheckedText.Malformed;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMark;
import io.rafttsdb.raft.log.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The file {@code starts} (docs/format/starts.md): this node's start history, the other voters
 * according to its log, and the start that each member last reported, most recent report last. Once
 * it has a refusal, the node no longer takes part in Raft.
 */
public record StartsFile(
    StartHistory own, List<Voter> others, Map<String, StartMark> told, String refusal) {

  static final StartsFile NONE = new StartsFile(StartHistory.NONE, List.of(), Map.of(), "");

  /** Members report regularly, so the entry evicted first belongs to a former member. */
  private static final int TOLD_MAX = 64;

  private static final String KIND = "starts";
  public static final String FILE = "starts";

  public record Voter(String id, String http) {}

  public StartsFile {
    others = List.copyOf(others);
  }

  StartsFile withOwn(StartHistory history) {
    return new StartsFile(history, others, told, refusal);
  }

  StartsFile withOthers(List<Voter> voters) {
    return new StartsFile(own, voters, told, refusal);
  }

  StartsFile withTold(String member, StartMark mark) {
    Map<String, StartMark> next = new LinkedHashMap<>(told);
    next.remove(member);
    next.put(member, mark);
    if (next.size() > TOLD_MAX) {
      next.remove(next.keySet().iterator().next());
    }
    return new StartsFile(own, others, next, refusal);
  }

  StartsFile refused(String reason) {
    return new StartsFile(own, others, told, reason);
  }

  /** Returns {@link #NONE} if the file is missing. A corrupt file keeps the node from starting. */
  public static StartsFile read(Path directory) throws IOException, StartRefused {
    Path file = directory.resolve(FILE);
    if (!Files.exists(file)) {
      return NONE;
    }
    try {
      return decode(Files.readAllBytes(file));
    } catch (Malformed e) {
      throw new StartRefused(
          "the file "
              + file.toAbsolutePath()
              + " "
              + e.getMessage()
              + "; it is damaged or from a newer version: if this is the only node, delete the"
              + " file; otherwise empty the data directory and have this node replaced (raft-tsdb"
              + " replace-node)",
          e);
    }
  }

  void write(Path directory) throws IOException {
    DurableFiles.replace(directory.resolve(FILE), directory.resolve(FILE + ".tmp"), encode());
  }

  byte[] encode() {
    CheckedText text = new CheckedText(KIND);
    own.starts().forEach(start -> text.with("start", start));
    others.forEach(voter -> text.with("voter", voter.id + " " + voter.http));
    told.forEach((member, mark) -> text.with("told", member + " " + mark));
    if (!refusal.isEmpty()) {
      text.with("refusal", refusal);
    }
    return text.toBytes();
  }

  static StartsFile decode(byte[] bytes) throws Malformed {
    CheckedText text = CheckedText.parse(KIND, bytes);
    List<Voter> others = new ArrayList<>();
    for (String line : text.all("voter")) {
      String[] words = split(line);
      others.add(new Voter(words[0], words[1]));
    }
    Map<String, StartMark> told = new LinkedHashMap<>();
    for (String line : text.all("told")) {
      String[] words = split(line);
      told.put(words[0], StartMark.parse(words[1]));
    }
    List<StartMark> starts = text.all("start", StartMark::parse);
    try {
      return new StartsFile(
          new StartHistory(starts), others, told, String.join("; ", text.all("refusal")));
    } catch (IllegalArgumentException e) {
      throw new Malformed("has " + e.getMessage(), e);
    }
  }

  private static String[] split(String line) throws Malformed {
    String[] words = line.split(" ", 2);
    if (words.length != 2) {
      throw new Malformed("has the line \"" + line + "\", expected a member and a value");
    }
    return words;
  }
}

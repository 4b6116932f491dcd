package io.rafttsdb.raft.ratis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;

/**
 * The questions of all reads to one peer. Reads that arrive while one is in flight share the next.
 * Thread-safe.
 */
final class ReadLink implements AutoCloseable {
  record Wanted(RaftServer.Division group, ReadTally tally) {}

  private final RaftPeerId self;
  private final RaftPeerId peer;
  private final LongAdder sent;
  private final QuestionStream<GroupsQuestion, GroupsAnswer> stream;

  /** At most the reads of {@link ReadRounds#patience}, after which the stream takes none. */
  private final Queue<List<Wanted>> waiting = new ConcurrentLinkedQueue<>();

  /** By the question's number, and then in the order of its groups. */
  private final Map<Long, List<List<ReadTally>>> asked = new ConcurrentHashMap<>();

  private long lastNumber; // guarded by stream

  ReadLink(
      RaftPeerId self,
      RaftPeerId peer,
      ManagedChannel channel,
      Supplier<Duration> patience,
      LongAdder sent) {
    this.self = self;
    this.peer = peer;
    this.sent = sent;
    this.stream = new QuestionStream<>(TermCheck.ASK_GROUPS, channel, patience, this::answered);
  }

  void ask(List<Wanted> groups) {

    waiting.add(groups);
    askWaiting();
  }

  void check(Duration silenceLimit) {
    stream.reconnectIfSilent(silenceLimit);
    askWaiting();
  }

  private void askWaiting() {
    synchronized (stream) { // so that no other thread takes those that are waiting
      if (!waiting.isEmpty() && !stream.ask(this::nextQuestion)) {
        takeWaiting().values().forEach(tallies -> tell(tallies, GroupState.UNKNOWN));
      }
    }
  }

  private Map<RaftServer.Division, List<ReadTally>> takeWaiting() {
    Map<RaftServer.Division, List<ReadTally>> byGroup = new LinkedHashMap<>();
    for (List<Wanted> read = waiting.poll(); read != null; read = waiting.poll()) {
      for (Wanted each : read) {
        byGroup.computeIfAbsent(each.group, _ -> new ArrayList<>()).add(each.tally);
      }
    }
    return byGroup;
  }

  private GroupsQuestion nextQuestion() {
    Map<RaftServer.Division, List<ReadTally>> byGroup = takeWaiting();
    List<GroupsQuestion.Group> groups = new ArrayList<>();
    for (RaftServer.Division each : byGroup.keySet()) {
      groups.add(
          new GroupsQuestion.Group(
              each.getMemberId().getGroupId().getUuid(),
              each.getRaftLog().getLastCommittedIndex()));
    }
    asked.remove(
        lastNumber
            - 1); // given up by a reconnect; the last one's answer may still be on its way here
    asked.put(++lastNumber, List.copyOf(byGroup.values()));
    sent.increment();
    return new GroupsQuestion(lastNumber, self.toString(), peer.toString(), groups);
  }

  private void answered(Optional<GroupsAnswer> answer) {
    if (answer.isEmpty()) {
      asked
          .values()
          .forEach(groups -> groups.forEach(tallies -> tell(tallies, GroupState.UNKNOWN)));
      asked.clear();
    } else {
      List<List<ReadTally>> groups = asked.remove(answer.get().number());
      for (int i = 0; groups != null && i < groups.size(); i++) {
        tell(groups.get(i), answer.get().states().get(i));
      }
    }
    askWaiting();
  }

  private void tell(List<ReadTally> tallies, GroupState state) {
    tallies.forEach(each -> each.add(peer, state));
  }

  @Override
  public void close() {
    stream.close();
  }
}

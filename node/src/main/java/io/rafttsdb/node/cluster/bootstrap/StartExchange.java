package io.rafttsdb.node.cluster.bootstrap;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.cluster.identity.CheckedText;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.RollbackDetector;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMark;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMessage;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.identity.StartsFile;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.cluster.messages.PeerRoutes;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.PeerFilter;
import io.rafttsdb.node.http.PeerName;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.fault.FatalHandler;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.api.Refusal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges start histories with the other members, before and while the node takes part in Raft.
 * See {@link RollbackDetector}.
 */
public final class StartExchange implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(StartExchange.class);

  private static final Duration PAUSE = Duration.ofMillis(250);
  private static final Duration PERIOD = Duration.ofSeconds(1);
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(2);

  /** A copy of a running node's disk is detected when it is older than this. */
  private static final Duration BEAT_PERIOD = Duration.ofMinutes(10);

  /**
   * After this long a node starts without hearing from a majority: either Raft has no majority
   * either, or it works although HTTP doesn't.
   */
  private static final Duration SILENCE_MAX = Duration.ofSeconds(15);

  private final RollbackDetector detector;
  private final Bootstrap bootstrap;
  private final ShardTable table;
  private final RandomGenerator random;
  private final PeerClient peers;
  private final Rounds thread = new Rounds("starts", this::round);

  /** Released for each incoming message, whose sender is evidently up and can be asked at once. */
  private final Semaphore messages = new Semaphore(0);

  // owned by the thread
  private final Map<String, StartMark> sentTo = new HashMap<>();
  private long beatNanos = System.nanoTime();

  public StartExchange(
      Path directory,
      Bootstrap bootstrap,
      ShardTable table,
      RandomGenerator random,
      PeerClient peers,
      FatalHandler fatal) {
    this.detector = new RollbackDetector(directory, bootstrap.name(), fatal);
    this.bootstrap = bootstrap;
    this.table = table;
    this.random = random;
    this.peers = peers;
  }

  /** Reads the history of the incarnation that is about to start. */
  public void load() throws IOException, StartRefused {
    detector.open();
  }

  /** To be called before the node gives up its incarnation. */
  public void unload() {
    detector.close();
  }

  public void register(Router.Builder router) {
    PeerRoutes.STARTS.register(router, request -> PeerRoutes.STARTS.answer(request, this::answer));
  }

  private HttpReply answer(StartMessage message) {
    if (!(bootstrap.identity() instanceof Identity.Joined self)) {
      return HttpReply.text(409, "this node belongs to no cluster");
    }
    if (!detector.isOpen()) {
      return HttpReply.unavailable(table.refusal());
    }
    detector.receive(message);
    messages.release();
    return PeerRoutes.STARTS.reply(detector.message(self, message.from()));
  }

  /** An old copy asks only the members that it knew, so every poll reminds it of its last start. */
  public PeerRequest addRemembered(Member asked, PeerRequest poll) {
    StartMark told = detector.toldBy(asked.id()).orElse(null);
    return told != null && bootstrap.identity() instanceof Identity.Joined self
        ? poll.withHeader(PeerRoutes.REMEMBERED_HEADER, self.memberId() + " " + told)
        : poll;
  }

  /** Users may ask for the status too, but with TLS only a node can name the recipient. */
  public void checkRemembered(HttpRequest poll) {
    String header = poll.header(PeerRoutes.REMEMBERED_HEADER);
    if (header == null
        || !(bootstrap.identity() instanceof Identity.Joined self)
        || !self.peerName().toString().equals(poll.header(PeerFilter.TO))) {
      return;
    }
    List<String> words = List.of(header.split(" ", 2));
    try {
      boolean _ = detector.check(words.getFirst(), StartMark.parse(words.getLast()));
    } catch (CheckedText.Malformed e) {
      log.debug("ignoring an invalid start in a poll", e);
    }
  }

  /**
   * Notes a request that was meant for another node. A founder is the first incarnation of its
   * name, so one that votes alone and hears of another has been replaced since.
   */
  public void missed(PeerName meant) {
    bootstrap.missed(meant);
    if (bootstrap.identity() instanceof Identity.Joined self
        && self.origin() == Identity.Origin.FOUNDED
        && detector.isOpen()
        && !hasSeenOthers()
        && new PeerName(self.clusterId().toString(), self.name(), "").means(meant)
        && !meant.means(self.peerName())) {
      detector.refuse("the other members are looking for its successor, " + meant.shown());
    }
  }

  /** Whether the node has nobody to ask about its disk. */
  public boolean isAlone(Identity.Joined self) {
    return others(self).isEmpty();
  }

  /**
   * Waits for a majority, at most {@link #SILENCE_MAX}. Returns why this node must not take part,
   * if it must not.
   */
  public Optional<Refusal> awaitOthers(Identity.Joined self) throws InterruptedException {
    detector.start(random);
    List<StartsFile.Voter> others = others(self);
    int needed = (others.size() + 1) / 2;
    Deadline deadline = Deadline.after(SILENCE_MAX);
    while (detector.refusal().isEmpty() && send(self, others) < needed) {
      if (deadline.isOver()) {
        log.warn(
            "starting without checking whether this disk was rolled back to an older"
                + " copy: too few other members answered");
        break;
      }
      var _ = messages.tryAcquire(PAUSE.toMillis(), TimeUnit.MILLISECONDS);
    }
    detector.takePart();
    return detector.refusal();
  }

  /** Whether this node's log has ever named another voter. */
  public boolean hasSeenOthers() {
    return !detector.others().isEmpty();
  }

  /** Makes the copies of this disk that exist now detectable, without waiting for the next beat. */
  public void beat() {
    detector.beat();
  }

  /** The other voters as last seen in the log, or else those from the bootstrap. */
  private List<StartsFile.Voter> others(Identity.Joined self) {
    if (!detector.others().isEmpty()) {
      return detector.others();
    }
    return self.members().stream()
        .filter(member -> !member.name().equals(self.name()))
        .map(member ->
            new StartsFile.Voter(
                member.name() + "-" + member.incarnation(), member.address().http().toString()))
        .toList();
  }

  /** Sends to all at once, and returns how many have answered. */
  private long send(Identity.Joined self, List<StartsFile.Voter> members)
      throws InterruptedException {
    return PeerClient.askAll(members, member -> send(self, member)).values().stream()
        .filter(hasAnswered -> hasAnswered)
        .count();
  }

  /** Whether the member has answered. */
  private boolean send(Identity.Joined self, StartsFile.Voter member) throws InterruptedException {
    try {
      StartMessage answer =
          peers.exchangeStarts(
              new PeerAddress(member.http(), name(self, member)),
              detector.message(self, member.id()));
      if (self.equals(bootstrap.identity())) { // or it is about a former incarnation
        detector.receive(answer);
      }
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static PeerName name(Identity.Joined self, StartsFile.Voter member) {
    int end = member.id().lastIndexOf('-');
    return new PeerName(
        self.clusterId().toString(), member.id().substring(0, end), member.id().substring(end + 1));
  }

  public void start(LoopFailures failures) {
    thread.startAfter(PERIOD, failures);
  }

  private Duration round() throws InterruptedException {
    Membership members = table.members().orElse(null);
    if (members != null && bootstrap.identity() instanceof Identity.Joined self) {
      round(self, members);
    }
    return PERIOD;
  }

  private void round(Identity.Joined self, Membership present) throws InterruptedException {
    if (present.index() != Membership.NO_ENTRY && present.settled()) {
      detector.others(
          present.voters().stream()
              .filter(voter -> !voter.name().equals(self.name()))
              .map(voter -> new StartsFile.Voter(voter.id(), voter.httpAddress()))
              .toList());
    }
    if (System.nanoTime() - beatNanos > BEAT_PERIOD.toNanos()) {
      beatNanos = System.nanoTime();
      detector.beat();
    }
    StartMark newest = detector.newest();
    for (StartsFile.Voter member : others(self)) {
      if (newest != null && !newest.equals(sentTo.get(member.id())) && send(self, member)) {
        sentTo.put(member.id(), newest);
      }
    }
  }

  /** Waits for the last round, which may write to the data directory. */
  @Override
  public void close() {
    thread.closeWithin(CLOSE_LIMIT);
  }
}

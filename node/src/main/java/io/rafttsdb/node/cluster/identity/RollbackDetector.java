package io.rafttsdb.node.cluster.identity;

import io.rafttsdb.node.cluster.identity.StartHistory.StartMark;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMessage;
import io.rafttsdb.raft.fault.FatalHandler;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.Refusal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that a node's disk was rolled back to an older copy, such as a backup or a VM snapshot.
 * Such a node has forgotten its votes and the entries it acknowledged: together with a member that
 * never had those entries, it could form a majority that loses them. A test lost 200 of 200
 * acknowledged samples that way.
 *
 * <p>Each start has a random id and a counter that grows while the node runs. The other members
 * persist the position that a node last reported and send it back. A node whose own history lacks
 * that position is running on a copy. A member that has no position for the node proves nothing, so
 * a cluster recovers from a power loss unattended. Remembering a log index instead would cost an
 * fsync per entry.
 *
 * <p>A starting node waits only 15 s for a majority's answers, so that a last survivor still serves
 * stale reads. A copy that started alone is detected by the first poll that reaches it.
 *
 * <p>Thread-safe.
 */
public final class RollbackDetector {

  private static final Logger log = LoggerFactory.getLogger(RollbackDetector.class);

  private final Path directory;
  private final String name;
  private final FatalHandler fatal;
  private volatile StartsFile record = StartsFile.NONE; // written under the lock
  private volatile boolean isOpen;
  private boolean takesPart;

  public RollbackDetector(Path directory, String name, FatalHandler fatal) {
    this.directory = directory;
    this.name = name;
    this.fatal = fatal;
  }

  /** Reads the file. Until then, nothing is checked or written. */
  public synchronized void open() throws IOException, StartRefused {
    record = StartsFile.read(directory);
    isOpen = true;
  }

  /** Lets go of the file, which is about to be set aside. */
  public synchronized void close() {
    isOpen = false;
    takesPart = false;
  }

  public boolean isOpen() {
    return isOpen;
  }

  /** Records a new start; to be called before the first message. */
  public synchronized void start(RandomGenerator random) {
    save(record.withOwn(record.own().started(Identity.newIncarnation(random))));
  }

  /** Advances the counter, so that copies of the disk made until now can be detected. */
  public synchronized void beat() {
    if (!record.own().isEmpty()) {
      save(record.withOwn(record.own().beaten()));
    }
  }

  /** Marks the node as voting and acknowledging from now on. Returns false if it must not. */
  public synchronized boolean takePart() {
    takesPart = record.refusal().isEmpty();
    return takesPart;
  }

  /** Why this node must not take part; empty if no rollback was detected. */
  public synchronized Optional<Refusal> refusal() {
    return record.refusal().isEmpty() ? Optional.empty() : Refusal.because(record.refusal());
  }

  /** The newest start; null if none could be written. */
  public synchronized @Nullable StartMark newest() {
    return record.own().isEmpty() ? null : record.own().newest();
  }

  public List<StartsFile.Voter> others() {
    return record.others();
  }

  public synchronized void others(List<StartsFile.Voter> voters) {
    if (!voters.equals(record.others())) {
      save(record.withOthers(voters));
      beat(); // a copy from before would count majorities among the wrong voters
    }
  }

  public synchronized StartMessage message(Identity.Joined self, String to) {
    return new StartMessage(self.memberId(), record.own(), record.told().get(to));
  }

  /**
   * Records another member's newest start, and checks this node's history against what that member
   * remembers.
   */
  public synchronized void receive(StartMessage message) {
    StartMark remembered = message.remembered();
    StartMark known = record.told().get(message.from());
    if (remembered != null
        && known != null
        && record.own().lacks(remembered)
        && !message.history().isEmpty()
        && message.history().lacks(known)) {
      refuseFor(
          "this disk and that of "
              + message.from()
              + " each remember a start that the other lacks, so nodes have run on an older copy"
              + " of their disks. This node takes no part any more. Keep its files, which may have"
              + " samples that the cluster lacks; raft-tsdb recover can read them once it is stopped");
    }
    if (remembered != null && !check(message.from(), remembered)) {
      return;
    }
    if (message.history().isEmpty() || message.history().newest().equals(known)) {
      return;
    }
    if (known != null && message.history().lacks(known)) {
      log.warn(
          "disk rollback detected on {}: it reported start {} earlier, but now reports"
              + " {}; restore its latest data directory or replace the node",
          message.from(),
          known,
          message.history().newest());
      return;
    }
    save(record.withTold(message.from(), message.history().newest()));
  }

  /** The start that a member has reported last. Never waits for the disk. */
  public Optional<StartMark> toldBy(String member) {
    return Optional.ofNullable(record.told().get(member));
  }

  /**
   * Whether this disk has the start that a member remembers. If it has, this never waits for the
   * disk, so that a slow one does not make the node look dead.
   */
  public boolean check(String member, StartMark remembered) {
    boolean isLacking = isOpen && record.own().lacks(remembered);
    if (isLacking) {
      refuse(
          member
              + " remembers its start "
              + remembered.number()
              + " (beat "
              + remembered.beats()
              + "), which is not on it");
    }
    return !isLacking;
  }

  /** Takes this disk for an older copy, for good. */
  public synchronized void refuse(String evidence) {
    refuseFor(
        "an older copy of this node's disk was put back: "
            + evidence
            + ". It has forgotten votes, and samples that it acknowledged,"
            + " and takes no part any more. Unless it heals itself, stop it and put back its latest data directory; or"
            + ", but only while the other nodes serve and were not put back themselves, empty "
            + directory.toAbsolutePath()
            + ", start it, and have it replaced: raft-tsdb replace-node "
            + name
            + ". Otherwise keep this directory, which may have samples that the cluster lacks:"
            + " raft-tsdb recover can read it");
  }

  private void refuseFor(String reason) {
    if (!isOpen || !record.refusal().isEmpty()) {
      return;
    }
    StartsFile refused = record.refused(reason);
    save(refused);
    record = refused; // even if the write failed
    log.error("{}", reason);
    if (takesPart) {
      fatal.fatal(reason, null);
    }
  }

  /**
   * If the write fails, the record stays as it is on disk, and that is what the others are sent.
   */
  private void save(StartsFile next) {
    try {
      if (isOpen) {
        next.write(directory);
        record = next;
      }
    } catch (IOException e) {
      log.warn("writing the start history in {} failed: {}", directory, FailureText.of(e));
    }
  }
}

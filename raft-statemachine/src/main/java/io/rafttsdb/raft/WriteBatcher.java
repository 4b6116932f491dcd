package io.rafttsdb.raft;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.Stamp;
import io.rafttsdb.raft.ReplicaFailure.Outcome;
import io.rafttsdb.raft.ReplicaFailure.Overloaded;
import io.rafttsdb.raft.ReplicaFailure.TooLarge;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.WriteBatcher.PendingAppend;
import io.rafttsdb.raft.admission.EntryBudget;
import io.rafttsdb.raft.admission.Urgency;
import io.rafttsdb.raft.apply.CommandApplier.AppliedEntry;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * Batches write requests into log entries, in arrival order. Unless the {@link EntryBudget} holds
 * it back, a request is sent at once while fewer than {@link #IMMEDIATE_MAX} are in flight.
 * Otherwise it waits until as many are queued as are in flight, or they fill an entry (1 MiB), up
 * to {@link #IN_FLIGHT_MAX} entries. After a {@link #CROWD} of requests, a small entry of fewer
 * than {@link #IMMEDIATE_MAX} waits until none is in flight. A request too large for an entry is
 * refused, and the caller splits it.
 *
 * <p>The caller's thread encodes a request. A dedicated thread submits the entries, and drops
 * requests past their deadline. Results are delivered on the apply thread.
 */
final class WriteBatcher implements AutoCloseable {

  /** Below this many requests in flight a request is not delayed for others. */
  static final int IMMEDIATE_MAX = 4;

  /**
   * Above {@link #IMMEDIATE_MAX} entries, and up to this many in flight, only full entries are
   * sent.
   */
  static final int IN_FLIGHT_MAX = 16;

  /**
   * More requests than this, queued or in flight, come from many senders. While those are being
   * decoded the log may look idle, and each would get an entry of its own.
   */
  static final int CROWD = 2 * IMMEDIATE_MAX;

  /** After the requests have exceeded {@link #CROWD}, more are expected for this many entries. */
  static final int CROWDED_ENTRIES = 32;

  /** Target length of an entry; only a single request may be longer. */
  static final int ENTRY_BYTES = 1 << 20;

  /**
   * The most requests that are held back for one entry. More would save little, and each counts
   * against the HTTP server's limit on requests.
   */
  static final int HELD_REQUESTS_MAX = 64;

  /** Where entries go: Ratis, or a test. */
  interface Log {
    /**
     * Returns once the entry's position in the log is fixed, or it was refused. The answer is
     * called once, on any thread, with the failure, or with null once the entry is applied.
     */
    void submit(RaftEntry entry, Answer answer);
  }

  interface Answer {
    void accept(@Nullable ReplicaFailure failure);
  }

  private final Log log;
  private final LongSupplier waitingBytesMax;
  private final Thread thread;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final ArrayDeque<PendingAppend> queue = new ArrayDeque<>(); // guarded by lock
  private long queuedBytes; // not yet submitted, guarded by lock
  private long waitingBytes; // not yet answered, guarded by lock
  private int inFlight; // entries, guarded by lock
  private int requestsInFlight; // guarded by lock
  private int crowdedEntriesLeft; // guarded by lock
  private boolean closed; // guarded by lock
  private final EntryBudget budget; // guarded by lock
  private boolean isHolding; // whether the queue waits for more requests, guarded by lock
  private long holdStartNanos; // guarded by lock

  final LongAdder entries = new LongAdder();
  final LongAdder requests = new LongAdder();
  final LongAdder bytes = new LongAdder();
  final LongAdder heldNanos = new LongAdder();

  /** {@code died} is called if the submitting thread fails. */
  WriteBatcher(
      String name,
      Log log,
      LongSupplier waitingBytesMax,
      LongSupplier entryIntervalNanos,
      Thread.UncaughtExceptionHandler died) {
    this.log = log;
    this.budget = new EntryBudget(entryIntervalNanos, System.nanoTime());
    this.waitingBytesMax = waitingBytesMax;
    this.thread =
        Thread.ofPlatform()
            .name(name + "-batcher")
            .daemon()
            .uncaughtExceptionHandler(died)
            .unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  /** Encodes the batch on the caller's thread and queues it. Never blocks. */
  CompletableFuture<AppendResult> append(SampleBatch batch, Urgency urgency, long deadlineNanos) {
    PendingAppend pending = new PendingAppend(batch, deadlineNanos);
    int size = pending.joinedBytes();
    if (CommandCodec.entryBytesMax(size) > RatisProperties.PAYLOAD_BYTES_MAX) {
      return CompletableFuture.failedFuture(
          new TooLarge(CommandCodec.entryBytesMax(size), RatisProperties.PAYLOAD_BYTES_MAX));
    }
    lock.lock();
    try {
      if (closed) {
        return CompletableFuture.failedFuture(stopping());
      }
      if (waitingBytes + size > waitingBytesMax.getAsLong() && waitingBytes > 0) {
        return CompletableFuture.failedFuture(
            new Overloaded(
                waitingBytes
                    + " bytes are waiting to be written to the Raft log; the limit is "
                    + waitingBytesMax.getAsLong()));
      }
      enqueue(pending, urgency);
    } finally {
      lock.unlock();
    }
    return pending.result;
  }

  private void enqueue(PendingAppend pending, Urgency urgency) {
    long now = System.nanoTime();
    long waitNanos = urgency == Urgency.MAY_WAIT ? budget.waitNanos(now) : 0;
    boolean mayWait =
        waitNanos > 0
            && queuedBytes + pending.joinedBytes() < ENTRY_BYTES
            && !pending.isTooLate(now + 2 * waitNanos);
    boolean beginsHold = mayWait && queue.isEmpty();
    if (beginsHold) {
      isHolding = true;
      holdStartNanos = now;
    } else if (isHolding && (!mayWait || queue.size() >= HELD_REQUESTS_MAX)) {
      endHold(now);
    }
    queue.add(pending);
    queuedBytes += pending.joinedBytes();
    waitingBytes += pending.joinedBytes();
    if (requestsInFlight + queue.size() > CROWD) {
      crowdedEntriesLeft = CROWDED_ENTRIES;
    }
    if (beginsHold || mayGo()) {
      changed.signal();
    }
  }

  private void endHold(long now) {
    isHolding = false;
    heldNanos.add(now - holdStartNanos);
  }

  private void awaitEntryOrClose() {
    while (!closed && !mayGo()) {
      long now = System.nanoTime();
      if (!isHolding) {
        changed.awaitUninterruptibly();
      } else if (budget.waitNanos(now) == 0) {
        endHold(now);
      } else {
        try {
          long _ = changed.awaitNanos(budget.waitNanos(now));
        } catch (InterruptedException e) {
          // Only close() ends this thread, or queued requests would never be answered.
        }
      }
    }
  }

  private void run() {
    for (List<PendingAppend> joined = next(); joined != null; joined = next()) {
      if (!joined.isEmpty()) {
        submit(joined);
      }
    }
  }

  /** Waits for the requests of the next entry; null when closed. */
  private @Nullable List<PendingAppend> next() {
    lock.lock();
    try {
      awaitEntryOrClose();
      if (closed) {
        return null;
      }
      List<PendingAppend> joined = new ArrayList<>();
      long size = 0;
      long now = System.nanoTime();
      for (PendingAppend head = queue.peek(); head != null; head = queue.peek()) {
        int more = head.joinedBytes();
        if (head.isTooLate(now)) {
          waitingBytes -= more;
          head.result.completeExceptionally(
              new Unavailable(
                  "the request timed out before it was appended to the Raft log",
                  Outcome.NOT_STORED));
        } else if (!joined.isEmpty() && size + more > ENTRY_BYTES) {
          break;
        } else {
          joined.add(head);
          size += more;
        }
        queue.remove();
        queuedBytes -= more;
      }
      if (!joined.isEmpty()) {
        inFlight++;
        budget.spend(now);
      }
      requestsInFlight += joined.size();
      crowdedEntriesLeft = Math.max(0, crowdedEntriesLeft - 1);
      return joined;
    } finally {
      lock.unlock();
    }
  }

  private boolean mayGo() {
    if (queue.isEmpty() || isHolding) {
      return false;
    }
    if (queuedBytes >= ENTRY_BYTES) {
      return inFlight < IN_FLIGHT_MAX;
    }
    if (inFlight == 0 || (requestsInFlight < IMMEDIATE_MAX && crowdedEntriesLeft == 0)) {
      return true;
    }
    // Many senders settle into two halves: one is replicated while the other is decoded.
    return inFlight < IMMEDIATE_MAX && queue.size() >= Math.max(requestsInFlight, IMMEDIATE_MAX);
  }

  private void submit(List<PendingAppend> joined) {
    RaftEntry entry = RaftEntry.join(joined);
    entries.increment();
    requests.add(joined.size());
    bytes.add(entry.getContent().size());
    log.submit(entry, failure -> answer(joined, entry, failure));
  }

  private void answer(
      List<PendingAppend> joined, RaftEntry entry, @Nullable ReplicaFailure failure) {
    lock.lock();
    try {
      inFlight--;
      requestsInFlight -= joined.size();
      for (PendingAppend request : joined) {
        waitingBytes -= request.joinedBytes();
      }
      if (mayGo()) {
        changed.signal();
      }
    } finally {
      lock.unlock();
    }
    try {
      List<AppendResult> results = entry.result(failure).appends();
      for (int i = 0; i < joined.size(); i++) {
        joined.get(i).result.complete(results.get(i));
      }
    } catch (ReplicaFailure why) {
      joined.forEach(request -> request.result.completeExceptionally(why));
    }
  }

  private static Unavailable stopping() {
    return new Unavailable("the node is stopping", Outcome.NOT_STORED);
  }

  /** Encoded bytes of requests that have no answer yet. */
  long waitingBytes() {
    lock.lock();
    try {
      return waitingBytes;
    } finally {
      lock.unlock();
    }
  }

  /** Fails the queued requests; those in flight get their answers from the log. */
  @Override
  public void close() {
    List<PendingAppend> dropped;
    lock.lock();
    try {
      closed = true;
      dropped = List.copyOf(queue);
      queue.clear();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    dropped.forEach(request -> request.result.completeExceptionally(stopping()));
  }

  static final class PendingAppend {
    private final SampleBatch batch;
    private final byte[] encoded;
    private final long deadlineNanos;
    private final CompletableFuture<AppendResult> result = new CompletableFuture<>();

    /** The request must not be appended after its deadline, a System.nanoTime. */
    PendingAppend(SampleBatch batch, long deadlineNanos) {
      this.batch = batch;
      this.encoded = CommandCodec.encodeRequest(batch);
      this.deadlineNanos = deadlineNanos;
    }

    /** Bytes that it adds to an entry. */
    int joinedBytes() {
      return CommandCodec.joinedBytes(encoded.length);
    }

    boolean isTooLate(long nowNanos) {
      return deadlineNanos - nowNanos <= 0;
    }
  }

  /**
   * An entry that this node submits as leader: the message to Ratis, and the context that comes
   * back with the transaction, so that the leader's apply need not decode and each request gets its
   * own result. The batches and bytes belong to it until it is applied.
   */
  static final class RaftEntry implements Message {
    private volatile ByteString content;
    private final @Nullable LogCommand command;
    private volatile boolean appended;
    private volatile @Nullable AppliedEntry applied;

    private RaftEntry(byte[] bytes, @Nullable LogCommand command) {
      this.content = UnsafeByteOperations.unsafeWrap(bytes);
      this.command = command;
    }

    static RaftEntry join(List<PendingAppend> requests) {
      return new RaftEntry(
          CommandCodec.joinRequests(requests.stream().map(each -> each.encoded).toList()),
          new LogCommand.Append(requests.stream().map(each -> each.batch).toList()));
    }

    static RaftEntry of(LogCommand command) {
      return new RaftEntry(CommandCodec.encode(command), command);
    }

    /** For tests: bytes that apply has to decode, as those of another leader. */
    static RaftEntry ofBytes(byte[] bytes) {
      return new RaftEntry(bytes, null);
    }

    /** Puts a stamp before the command, without copying it. Once, before it is submitted. */
    void stamp(Stamp stamp) {
      content = UnsafeByteOperations.unsafeWrap(stamp.encode()).concat(getContent());
    }

    @Override
    public ByteString getContent() {
      return content;
    }

    /** The decoded command, or null where the bytes have to be decoded. */
    @Nullable LogCommand command() {
      return command;
    }

    /** Called before it is appended: from now on it may be committed, whatever the reply says. */
    void markAppended() {
      appended = true;
    }

    boolean appended() {
      return appended;
    }

    /** Set by apply before the answer. */
    void setApplied(AppliedEntry result) {
      applied = result;
    }

    /**
     * The result of apply, once the log has answered. Throws the log's failure, if any, and also if
     * the entry was applied without this context.
     */
    AppliedEntry result(@Nullable ReplicaFailure failure) throws ReplicaFailure {
      if (failure != null) {
        throw failure;
      }
      AppliedEntry result = applied;
      if (result == null) {
        throw new Unavailable(
            "leadership was lost before the result of the write was known", Outcome.UNKNOWN);
      }
      return result;
    }
  }
}

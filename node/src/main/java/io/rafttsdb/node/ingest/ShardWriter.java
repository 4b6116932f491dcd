package io.rafttsdb.node.ingest;

import static io.rafttsdb.node.shard.LeaderWait.READY_WAIT;
import static io.rafttsdb.node.shard.Placement.HOME_SHARD;
import static java.util.Objects.requireNonNull;

import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.admission.HeapPlan;
import io.rafttsdb.node.ha.HaActivity;
import io.rafttsdb.node.ha.HaFilter;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Relay;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.ingest.RequestSplitter.Destinations;
import io.rafttsdb.node.ingest.RequestSplitter.ShardMessage;
import io.rafttsdb.node.ingest.ShardDelivery.Write;
import io.rafttsdb.node.ingest.WriteBudget.Exceeded;
import io.rafttsdb.node.ingest.WriteReply.Written;
import io.rafttsdb.node.monitor.Instruments;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.relabel.EarlierReadingWarning;
import io.rafttsdb.node.relabel.RelabelRules;
import io.rafttsdb.node.settings.OperatorPairs;
import io.rafttsdb.node.shard.LeaderHints;
import io.rafttsdb.node.shard.LeaderSearch;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.RequestBudget;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Relabels remote write 1.0 requests, splits them by shard, and gives each part to the {@link
 * ShardDelivery}.
 *
 * <p>Other protocols are transcoded to 1.0 first. It is the only form that is split by shard,
 * forwarded, cut into entries, and decoded again if a series was removed meanwhile. Filling batches
 * directly would mean validating samples and labels in two places.
 *
 * <p>Thread-safe. The pool of decoders limits how many requests are decoded at once; the others
 * wait. Deadlines are by System.nanoTime, and nothing is appended after them.
 */
public final class ShardWriter {

  /** Reserved per byte of a message that is relabeled or split; more is charged as needed. */
  private static final int SPLITTING_FACTOR = 3;

  private static final int SPLITTING_BYTES_MIN = 64 << 10;

  private static final String RULES_CHANGED =
      "a change of receive_relabel_configs or tenant_label has not reached every node yet";

  private final ShardTable table;
  private final LeaderForwarder forwarder;
  private final Instruments instruments;
  private final WriteMemory memory;
  private final BlockingQueue<RequestDecoder> decoders;
  private final SpareBuffers spareBuffers;
  private final OptionalMetadata optionalMetadata;
  private final ShardDelivery delivery;

  private static final int REWRITERS_MAX = 2 * TenantSettings.COUNT_MAX;

  private final AtomicLong rewrittenBytes = new AtomicLong();

  /** The rules last used, which all rewriters share. */
  private volatile RelabelRules parsedRules = RelabelRules.NONE;

  private final EarlierReadingWarning earlierReading =
      new EarlierReadingWarning(Settings.RELABEL_CONFIGS.name());

  /** Keyed by the user's enforced label, if any. */
  private final ConcurrentMap<Optional<UserLabel>, LabelRewriter> rewriters =
      new ConcurrentHashMap<>();

  /**
   * @param refusal why this node, as leader, accepts no writes now; empty if it does
   * @param decodersMax requests that are decoded at once; each holds up to 16 MiB meanwhile
   */
  ShardWriter(
      ShardTable table,
      InstantSource clock,
      HeadGauge head,
      Supplier<Optional<Refusal>> refusal,
      PeerTransport peers,
      Instruments instruments,
      HaActivity activity,
      int decodersMax) {
    this.table = table;
    this.forwarder =
        new LeaderForwarder(peers, instruments, () -> TenantSettings.in(table.settings()).label());
    this.instruments = instruments;
    this.optionalMetadata = new OptionalMetadata(instruments);
    this.decoders = new ArrayBlockingQueue<>(decodersMax);
    this.spareBuffers = new SpareBuffers(decodersMax);
    SeriesCache cache = new SeriesCache();
    SeriesClaims claims = new SeriesClaims();
    HaFilter haFilter = new HaFilter(activity);
    for (int i = 0; i < decodersMax; i++) {
      decoders.add(new RequestDecoder(cache, haFilter, claims));
    }
    this.memory = new WriteMemory(HeapPlan.ofThisProcess(head.ownLimitBytes()));
    this.delivery =
        new ShardDelivery(
            table,
            body -> refusal.get().or(() -> head.refusal(body.isRestricted())),
            new LogAppender(table, clock, head, memory, decoders),
            forwarder,
            memory,
            instruments,
            this::labelAndWrite,
            this::rewritePodsAndWrite);
  }

  WriteMemory memory() {
    return memory;
  }

  SpareBuffers spareBuffers() {
    return spareBuffers;
  }

  public LabelCache labelCache() {
    return memory.labelCache();
  }

  /** Runs a write with a budget for its messages; see {@link WriteBudget#run}. */
  WriteReply withBudget(long expectedBytes, long deadlineNanos, BudgetedWrite write)
      throws InterruptedException {
    try (WriteBudget budget = memory.forMessages(deadlineNanos)) {
      return budget.run(expectedBytes, () -> write.run(budget));
    } catch (Exceeded e) {
      memory.countRefusal();
      return e.reply();
    } catch (BadRequest e) {
      return WriteReply.of(e);
    } catch (TimeoutException e) {
      return WriteReply.unavailable(e);
    }
  }

  @FunctionalInterface
  interface BudgetedWrite {
    WriteReply run(WriteBudget budget) throws BadRequest, TimeoutException, InterruptedException;
  }

  UUID clusterId() throws TimeoutException {
    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      throw new TimeoutException(notReady());
    }
    return shards.clusterId();
  }

  /** Null until this node knows the cluster's settings. */
  @Nullable Settings settings() throws InterruptedException {
    ShardMap shards = table.current();
    return KnownSettings.haveCaughtUp(shards, READY_WAIT) ? shards.settings() : null;
  }

  int clusterVersion() {
    return table.current().clusterVersion();
  }

  String notReady() {
    return delivery.notReady();
  }

  /**
   * Writes a request in another protocol. The transcoding may be started over, and must then make
   * the same samples.
   *
   * @param decodedBytes the expected length of the decompressed body
   * @param heldBytes how much memory the transcoding is expected to hold beside its messages
   */
  public WriteReply transcodeAndWrite(
      HttpRequest request,
      long decodedBytes,
      long heldBytes,
      TranscodedWrite.Transcoding transcoding)
      throws InterruptedException {
    long messagesBytes = TranscodedWrite.messagesBytes(decodedBytes);
    long deadlineNanos = WriteEndpoint.deadlineNanos();
    return withBudget(
        heldBytes + messagesBytes,
        deadlineNanos,
        budget ->
            new TranscodedWrite(this, budget, messagesBytes, clusterId(), request, deadlineNanos)
                .run(transcoding));
  }

  /**
   * Writes a request as received, a snappy block. If there is a single shard that another node
   * leads, and no labels are to be changed, it is forwarded undecoded.
   */
  WriteReply writeRequest(RequestBody block, @Nullable UserLabel user, long deadlineNanos)
      throws InterruptedException {
    ShardMap shards = table.current();
    if (!KnownSettings.haveCaughtUp(shards, READY_WAIT)) {
      return WriteReply.unavailable(notReady());
    }
    LabelRewriter labels = rewriter(shards, user);
    if (shards.routes().isHomeOnly() && labels == null) {
      return delivery.deliver(
          new Write(HOME_SHARD, block, deadlineNanos, "", false, RequestBudget.UNLIMITED));
    }
    AtomicInteger splits = new AtomicInteger();
    WriteReply reply =
        withBudget(
            SPLITTING_BYTES_MIN + (long) SPLITTING_FACTOR * block.decodedLength(),
            deadlineNanos,
            budget -> {
              Runnable whenSplit =
                  () -> {
                    splits.incrementAndGet();
                    budget.keepUsedPlus(0);
                  };
              return relabelAndSplit(block, shards, labels, budget, whenSplit, deadlineNanos);
            });
    // A write that runs out of memory starts over, even if some shards have stored their messages.
    return splits.get() > 1 ? reply.retried() : reply;
  }

  /**
   * Forwards a request undecoded, and never blocks. Returns null unless another node leads the only
   * shard, and there are no relabeling rules.
   */
  @Nullable CompletableFuture<Relay.Outcome> relay(
      RequestBody block, Function<WriteReply, HttpReply> answer) {
    ShardMap shards = table.current();
    if (shards.isEmpty() || !shards.routes().isHomeOnly()) {
      return null;
    }
    ShardReplica replica = shards.home();
    Member leader = replica.isLeader() ? null : replica.leader();
    if (leader == null
        || !replica.hasCaughtUp()
        || block.owner().isOutdatedBy(shards.settings())
        || !KnownSettings.rules(shards).isEmpty()) {
      return null;
    }
    Write write =
        Write.of(block, HOME_SHARD, "", RequestBudget.UNLIMITED, WriteEndpoint.deadlineNanos());
    LeaderForwarder.Forwarded sent =
        forwarder.forward(
            new LeaderSearch(shards, HOME_SHARD), leader, "", block, WriteEndpoint.DEADLINE);
    return sent.call()
        .handle((reply, failure) ->
            failure == null && reply.status() == 204
                ? new Relay.Answered(answer.apply(sent.relayed(reply)))
                : new Relay.Unfinished(_ -> answer.apply(delivery.finish(sent, write))));
  }

  /** {@code rulesChecksum} is as {@link LeaderForwarder#RULES_HEADER} has it. */
  WriteReply writeForwarded(
      RequestBody block, int shard, @Nullable String rulesChecksum, long deadlineNanos)
      throws InterruptedException {
    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      return WriteReply.unavailable(notReady()).withHeader(LeaderHints.HEADER, "");
    }
    if (shard < 0) {
      return WriteReply.refused(400, "the cluster has no shard " + shard);
    }
    if (!LeaderForwarder.checksum(
            KnownSettings.rules(shards), TenantSettings.in(shards.settings()).label())
        .equals(rulesChecksum)) {
      return WriteReply.unavailable(RULES_CHANGED);
    }
    return delivery.deliver(
        new Write(shard, block, deadlineNanos, "", true, RequestBudget.UNLIMITED));
  }

  /** Writes a message that this node built. The caller has charged it to the budget. */
  WriteReply writeMessage(
      RequestBody message, @Nullable UserLabel user, RequestBudget budget, long deadlineNanos)
      throws InterruptedException {
    ShardMap shards = table.current();
    if (!KnownSettings.haveCaughtUp(shards, READY_WAIT)) {
      return WriteReply.unavailable(notReady());
    }
    LabelRewriter labels = rewriter(shards, user);
    if (shards.routes().isHomeOnly() && labels == null) {
      return delivery.deliver(Write.of(message, HOME_SHARD, "", budget, deadlineNanos));
    }
    return relabelAndSplit(message, shards, labels, budget, () -> {}, deadlineNanos);
  }

  /** Relabels, splits and writes a body. Runs {@code whenSplit} before it waits for the log. */
  private WriteReply relabelAndSplit(
      RequestBody body,
      ShardMap shards,
      @Nullable LabelRewriter labels,
      RequestBudget budget,
      Runnable whenSplit,
      long deadlineNanos)
      throws InterruptedException {
    if (shards.isEmpty()) {
      return WriteReply.unavailable(notReady());
    }
    Settings settings = shards.settings();
    if (labels != null && settings != null && labels.enforces(settings.ingest().replicaLabel())) {
      return WriteReply.unavailable(
          "the setting "
              + Settings.REPLICA_LABEL
              + " names the label that this user is"
              + " restricted to, so it would be removed from every series; change one of the two");
    }
    if (labels != null
        && labels.enforces(OperatorPairs.LABEL)
        && OperatorPairs.in(settings).isOn()) {
      return WriteReply.unavailable(
          "this user is restricted to the label "
              + OperatorPairs.LABEL
              + ", which names the replicas of HA pairs; restrict it to another label");
    }
    List<ShardMessage> messages = List.of();
    RequestBody withPods = null;
    SampleOrigins origins = null;
    Refusals refusals = new Refusals();
    Written dropped = Written.NOTHING; // samples that the rules drop count as written
    try {
      RequestDecoder decoder = LogAppender.take(decoders, deadlineNanos);
      try {
        RequestBody relabelled = body;
        if (labels != null) {
          LabelRewriter.Request request = decoder.rewrite(body, labels, budget);
          relabelled = body.derived(request.message());
          origins = request.origins();
          dropped = request.dropped();
          refusals = request.refusals();
        }
        if (labels != null && shards.routes().isHomeOnly() && relabelled.bytes().length > 0) {
          messages = List.of(new ShardMessage(HOME_SHARD, relabelled.bytes(), null));
        } else {
          try {
            messages = decoder.split(relabelled, destinations(shards), settings, budget);
            budget.release(labels == null ? 0 : relabelled.bytes().length);
          } catch (PodRewriter.Needed e) {
            budget.release(relabelled.decodedLength()); // charged for the shards' messages
            withPods = relabelled;
          }
        }
      } finally {
        decoders.add(decoder.recycled());
      }
    } catch (BadRequest e) {
      return WriteReply.of(e);
    } catch (TimeoutException e) {
      return WriteReply.unavailable(e);
    }
    refusals.attachments().count(instruments);
    String rules = labels == null ? "" : labels.rules();
    WriteReply reply;
    if (withPods != null) {
      Write write = Write.of(withPods, HOME_SHARD, rules, budget, deadlineNanos);
      reply = writePods(write, requireNonNull(settings), whenSplit);
      budget.release(labels == null ? 0 : withPods.bytes().length);
    } else {
      whenSplit.run();
      reply =
          messages.isEmpty()
              ? nothingLeft(shards, rules)
              : writeToShards(body, messages, shards, rules, budget, deadlineNanos);
    }
    reply = reply.plus(dropped);
    traceBack(reply, origins);
    if (reply.http().status() < 500) {
      reply.refusals().receipt().drop(dropped.positions());
    }
    budget.release(messages.stream().mapToLong(each -> each.message().length).sum());
    return refusals.isEmpty()
        ? reply
        : WriteReply.joined(shards.clusterId(), List.of(WriteReply.of(refusals), reply));
  }

  /**
   * Passes a write through the {@link PodRewriter} on its leader. That is needed if the write
   * arrived unsplit, or from a node that did not know yet that distinct sources are switched on.
   */
  @SuppressWarnings("ReferenceEquality") // a constant that stands for no budget
  private WriteReply rewritePodsAndWrite(Write write, Settings settings)
      throws InterruptedException {
    if (write.budget() != RequestBudget.UNLIMITED) { // to wait while holding memory may deadlock
      return writePods(write, settings, () -> {});
    }
    String rules = write.isForwarded() ? KnownSettings.rules(table.current()) : write.rules();
    return withBudget(
        SPLITTING_BYTES_MIN + (long) SPLITTING_FACTOR * write.body().decodedLength(),
        write.deadlineNanos(),
        budget ->
            writePods(
                Write.of(write.body(), write.shard(), rules, budget, write.deadlineNanos()),
                settings,
                () -> budget.keepUsedPlus(0)));
  }

  /** Writes the series of a relabeled body to their shards, after the {@link PodRewriter}. */
  private WriteReply writePods(Write write, Settings settings, Runnable whenSplit)
      throws InterruptedException {
    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      return WriteReply.unavailable(notReady());
    }
    RequestBody body = write.body();
    RequestBudget budget = write.budget();
    record Split(List<ShardMessage> messages, @Nullable SampleOrigins origins) {}
    List<Split> parts = new ArrayList<>();
    try {
      RequestDecoder decoder = LogAppender.take(decoders, write.deadlineNanos());
      try {
        for (var part : decoder.rewritePods(body, OperatorPairs.in(settings), budget)) {
          List<ShardMessage> messages = List.of(new ShardMessage(HOME_SHARD, part.message(), null));
          if (!shards.routes().isHomeOnly()) {
            messages =
                decoder.split(body.derived(part.message()), destinations(shards), settings, budget);
            budget.release(part.message().length);
          }
          parts.add(new Split(messages, part.origins()));
        }
      } finally {
        decoders.add(decoder.recycled());
      }
    } catch (BadRequest e) {
      return WriteReply.of(e);
    } catch (TimeoutException e) {
      return WriteReply.unavailable(e);
    }
    whenSplit.run();
    List<WriteReply> replies = new ArrayList<>();
    for (Split part : parts) {
      if (replies.isEmpty() || replies.getLast().http().status() < 500) {
        replies.add(
            writeToShards(
                body, part.messages, shards, write.rules(), budget, write.deadlineNanos()));
        traceBack(replies.getLast(), part.origins);
      }
      budget.release(part.messages.stream().mapToLong(each -> each.message().length).sum());
    }
    return replies.size() == 1
        ? replies.getFirst()
        : WriteReply.joined(shards.clusterId(), replies);
  }

  private static boolean hasSeriesAtHome(ShardMap shards) {
    return shards.routes().pieceOf(HOME_SHARD).isPresent();
  }

  private static Destinations destinations(ShardMap shards) {
    return new Destinations(
        shards.routes(), hasSeriesAtHome(shards) ? null : shards.home().storage());
  }

  /**
   * Answers a request whose series were all dropped by relabeling. No leader sees such a request,
   * so this node confirms itself that its rules are still the current ones.
   */
  private static WriteReply nothingLeft(ShardMap shards, String rules) throws InterruptedException {
    if (rules.isEmpty()) {
      return WriteReply.done();
    }
    try {
      KnownSettings.confirm(shards, READY_WAIT);
    } catch (ReplicaFailure.Unavailable e) {
      return WriteReply.unavailable(e);
    }
    return rules.equals(KnownSettings.rules(shards))
        ? WriteReply.done()
        : WriteReply.unavailable(RULES_CHANGED);
  }

  /** The rewriter for a user's writes; null if the labels stay as they are. */
  @Nullable LabelRewriter rewriter(@Nullable UserLabel user) {
    return rewriter(table.current(), user);
  }

  private @Nullable LabelRewriter rewriter(ShardMap shards, @Nullable UserLabel user) {
    String rules = KnownSettings.rules(shards);
    if (rules.isEmpty() && user == null) {
      return null;
    }
    RelabelRules parsed = parsedRules;
    if (!parsed.text().equals(rules)) {
      parsed = RelabelRules.parse(rules);
      earlierReading.check(parsed);
      parsedRules = parsed;
    }
    int labelBytesMax =
        user != null && user.isTenant()
            ? TenantSettings.in(shards.settings()).labelBytesMax()
            : Integer.MAX_VALUE;
    LabelRewriter known = rewriters.get(Optional.ofNullable(user));
    if (known != null && known.applies(parsed, labelBytesMax)) {
      return known;
    }
    if (rewriters.size() >= REWRITERS_MAX) { // evicts those of users who no longer exist
      rewriters.values().forEach(LabelRewriter::forget);
      rewriters.clear();
    }
    LabelRewriter present = new LabelRewriter(parsed, user, labelBytesMax, rewrittenBytes);
    LabelRewriter before = rewriters.put(Optional.ofNullable(user), present);
    if (before != null) {
      before.forget();
    }
    return present;
  }

  private WriteReply writeToShards(
      RequestBody whole,
      List<ShardMessage> messages,
      ShardMap shards,
      String rules,
      RequestBudget budget,
      long deadlineNanos)
      throws InterruptedException {
    if (whole.owner().isOutdatedBy(shards.settings())) {
      return WriteReply.unavailable(TenantCheck.JUST_SET);
    }
    Duration left = Duration.ofNanos(deadlineNanos - System.nanoTime());
    LeaderForwarder.Bundled bundled =
        forwarder.forwardInBundles(shards, whole, messages, rules, budget, left);
    // A message that this node built may be only a part of a request with samples.
    boolean isHomeOptional =
        !hasSeriesAtHome(shards) && (messages.size() > 1 || !whole.isCompressed());
    List<Callable<WriteReply>> writes = new ArrayList<>();
    for (ShardMessage each : messages) {
      Write write =
          Write.of(whole.derived(each.message()), each.shard(), rules, budget, deadlineNanos);
      LeaderForwarder.Forwarded sent = bundled.byShard().get(each.shard());
      if (sent != null) {
        writes.add(new Sent(sent.call(), () -> delivery.finish(sent, write)));
      } else if (each.shard() == HOME_SHARD && isHomeOptional) {
        writes.add(() ->
            optionalMetadata.write(deadlineNanos, nanos -> delivery.deliver(write.until(nanos))));
      } else {
        writes.add(() -> delivery.deliver(write));
      }
    }
    List<WriteReply> replies = concurrently(writes);
    budget.release(bundled.bytes());
    for (int i = 0; i < messages.size(); i++) {
      traceBack(replies.get(i), messages.get(i).origins());
    }
    return WriteReply.joined(shards.clusterId(), replies);
  }

  /** A write that is on its way to another node, and needs a thread only if it fails there. */
  private record Sent(CompletableFuture<PeerReply> reply, Callable<WriteReply> finish)
      implements Callable<WriteReply> {
    @Override
    public WriteReply call() throws Exception {
      return finish.call();
    }
  }

  /**
   * Runs the writes concurrently: one on this thread, and each other that needs a thread on a new
   * one.
   */
  static List<WriteReply> concurrently(List<Callable<WriteReply>> writes)
      throws InterruptedException {
    List<FutureTask<WriteReply>> tasks = writes.stream().map(FutureTask::new).toList();
    Runnable own = null;
    for (int i = 0; i < tasks.size(); i++) {
      FutureTask<WriteReply> task = tasks.get(i);
      if (writes.get(i) instanceof Sent sent) {
        var _ =
            sent.reply.whenComplete((reply, failure) -> {
              if (failure != null || reply.status() != 204) {
                Thread.startVirtualThread(task);
              }
            });
      } else if (own == null) {
        own = task;
      } else {
        Thread.ofVirtual().name("write-shard").start(task);
      }
    }
    if (own != null) {
      own.run();
    }
    List<WriteReply> replies = new ArrayList<>();
    try {
      for (FutureTask<WriteReply> task : tasks) {
        task.run(); // does nothing if another thread has begun it
        replies.add(task.get());
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Exceeded exceeded) {
        throw exceeded;
      }
      if (e.getCause() instanceof InterruptedException interrupted) {
        throw interrupted;
      }
      throw new IllegalStateException("writing to a shard failed unexpectedly", e.getCause());
    } finally {
      tasks.forEach(task -> task.cancel(true));
    }
    return replies;
  }

  private static void traceBack(WriteReply reply, @Nullable SampleOrigins origins) {
    if (origins != null) {
      reply.refusals().positions().traceBack(origins);
    }
  }

  /**
   * Adds the tenant's label on the leader. A follower forwards such a request undecoded, which
   * saves compressing it again.
   */
  private WriteReply labelAndWrite(Write write, TenantSettings tenants)
      throws InterruptedException {
    String tenant = write.body().owner().restriction();
    if (!tenants.isOn() || tenant == null || !TenantSettings.isName(tenant)) {
      return WriteReply.unavailable(RULES_CHANGED);
    }
    return writeRequest(
        write.body().lackingLabel(false),
        new UserLabel(tenants.label(), tenant, true),
        write.deadlineNanos());
  }
}

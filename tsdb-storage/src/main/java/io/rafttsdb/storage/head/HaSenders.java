package io.rafttsdb.storage.head;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.api.HaSenderStats;
import io.rafttsdb.storage.api.HaVerdict.Takeover;
import io.rafttsdb.storage.compat.ApplyRules;
import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.head.Ownership.Doubt;
import io.rafttsdb.storage.head.Ownership.Hole;
import io.rafttsdb.storage.model.HaSender;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The HA senders that own series, by two-byte id. A cut of the Head frees the ids that no series
 * uses any more. A sender has an id for each tenant, so that a tenant's share of them depends on no
 * other.
 *
 * <p>Owned by the apply thread; {@link #isSame} and {@link #find} are thread-safe.
 */
final class HaSenders {

  /** The id of no sender. */
  static final int NOBODY = 0;

  static final int ID_MAX = 0xffff;

  static final int TENANT_IDS_MAX = ID_MAX / 10;

  /** The tenant is that of the series for which the id was assigned, or empty. */
  record Owner(String tenant, HaSender sender) implements Comparable<Owner> {
    /** For hash tables, as in {@link HaSender}. */
    @Override
    public int compareTo(Owner other) {
      int order = sender.compareTo(other.sender);
      return order != 0 ? order : tenant.compareTo(other.tenant);
    }
  }

  /** Placeholder for a free id. */
  private static final Owner FREE = new Owner("", new HaSender("", ""));

  /** In the order of their numbers in an image. */
  private static final List<Doubt> DOUBTS =
      List.of(Doubt.NONE, Doubt.TOO_SHORT, Doubt.TOO_LONG, Doubt.GUESSED);

  private Map<Owner, Integer> ids = new HashMap<>();
  private final Map<String, Integer> idsOfTenant = new HashMap<>();
  private final ConcurrentMap<TakeoverKind, LongAdder> takeovers = new ConcurrentHashMap<>();

  private record TakeoverKind(Owner owner, Takeover reason) {}

  /**
   * By id, with spare room at the end. A free slot is filled in place: whoever learns its id does
   * so from the volatile ownership of a series, which is written later.
   */
  private volatile Owner[] byId = {FREE};

  private final BitSet used = new BitSet();

  /** What {@link #all} returns; null after a change. */
  private @Nullable List<Owner> listed;

  /**
   * Returns a sender's id, assigning one if needed; {@link #NOBODY} if none is free for the tenant.
   */
  int enter(String tenant, HaSender sender) {
    Owner owner = new Owner(tenant, sender);
    Integer known = ids.get(owner);
    if (known != null) {
      return known;
    }
    if (!hasFreeId(tenant)) {
      return NOBODY;
    }
    int id = used.nextClearBit(1);
    Owner[] present = byId;
    if (id == present.length) {
      present = Arrays.copyOf(present, 2 * id);
      Arrays.fill(present, id, present.length, FREE);
    }
    present[id] = owner;
    byId = present;
    use(id, owner);
    listed = null;
    return id;
  }

  /** Whether any tenant may lack a free id. */
  boolean isCrowded() {
    return ids.size() >= TENANT_IDS_MAX;
  }

  /** Whether {@link #enter} would give the sender an id. */
  boolean admits(String tenant, HaSender sender) {
    return ids.containsKey(new Owner(tenant, sender)) || hasFreeId(tenant);
  }

  private boolean hasFreeId(String tenant) {
    return used.nextClearBit(1) <= ID_MAX
        && (tenant.isEmpty() || idsOfTenant.getOrDefault(tenant, 0) < TENANT_IDS_MAX);
  }

  private void use(int id, Owner owner) {
    used.set(id);
    ids.put(owner, id);
    idsOfTenant.merge(owner.tenant, 1, Integer::sum);
  }

  /** Whether an id denotes the same sender as the sender. Thread-safe. */
  boolean isSame(int id, HaSender sender) {
    Owner[] present = byId;
    return id != NOBODY && id < present.length && present[id].sender.isSame(sender);
  }

  @Nullable HaSender find(int id) {
    Owner[] present = byId;
    return id == NOBODY || id >= present.length ? null : present[id].sender;
  }

  /** Indexed by id, up to the last one in use; id 0 and unused ids are {@link #FREE}. */
  List<Owner> all() {
    if (listed == null) {
      listed = List.of(Arrays.copyOf(byId, Math.max(1, used.length())));
    }
    return listed;
  }

  /** Replaces all senders, indexed by id. */
  void restore(List<Owner> senders) {
    byId = senders.toArray(Owner[]::new);
    listed = null;
    ids = new HashMap<>();
    used.clear();
    idsOfTenant.clear();
    for (int id = 1; id < senders.size(); id++) {
      if (!senders.get(id).equals(FREE)) {
        use(id, senders.get(id));
      }
    }
  }

  /** Counts owned series and takeovers per sender and tenant. Thread-safe; scans all series. */
  List<HaSenderStats> stats(SeriesTable table, long nextRef) {
    Owner[] present = byId;
    if (present.length == 1) {
      return List.of();
    }
    long[] owned = new long[ID_MAX + 1];
    table.forEach(
        1,
        nextRef,
        series -> {
          Ownership ownership = series.ownership();
          if (ownership != null && series.page.isLive(series.ref)) {
            owned[ownership.owner()]++;
          }
        });
    List<HaSenderStats> stats = new ArrayList<>();
    for (int id = 1; id < present.length; id++) {
      Owner owner = present[id];
      if (!owner.equals(FREE)) {
        Map<Takeover, Long> counts = new EnumMap<>(Takeover.class);
        for (Takeover reason : Takeover.values()) {
          LongAdder count = takeovers.get(new TakeoverKind(owner, reason));
          if (count != null) {
            counts.put(reason, count.sum());
          }
        }
        stats.add(new HaSenderStats(owner.sender, owned[id], counts));
      }
    }
    return List.copyOf(stats);
  }

  /** Counts a takeover. The count is node-local. */
  void takenOver(int sender, Takeover reason) {
    takeovers
        .computeIfAbsent(new TakeoverKind(byId[sender], reason), _ -> new LongAdder())
        .increment();
  }

  HaSender senderOf(int id) {
    return byId[id].sender;
  }

  /**
   * Before a cut drops series: settles the ownerships up to it, frees the ids that will no longer
   * be used, and collects the series that leave.
   */
  void collect(SeriesTable table, long lastCutMs, long cutUpToMs, PastDeliveries.Leaving leaving) {
    if (used.isEmpty()) {
      return;
    }
    BitSet owners = new BitSet();
    table.forEach(series -> {
      Ownership present = series.ownership();
      if (present != null && series.page.isLive(series.ref)) {
        long newestMs = series.newestUncutMs(lastCutMs);
        Ownership left = present.after(cutUpToMs, newestMs);
        series.setOwnership(left);
        if (newestMs >= cutUpToMs || series.page.isPinned(series.ref)) {
          owners.set(left.owner());
          left.holes().forEach(hole -> owners.set(hole.owner()));
        } else {
          leaving.add(series);
        }
      }
    });
    keep(owners);
  }

  private void keep(BitSet owners) {
    List<Owner> present = new ArrayList<>(all());
    for (int id = 1; id < present.size(); id++) {
      if (!owners.get(id)) {
        present.set(id, FREE);
      }
    }
    while (present.size() > 1 && present.getLast().equals(FREE)) {
      present.removeLast();
    }
    restore(present);
    takeovers.keySet().removeIf(kind -> !ids.containsKey(kind.owner));
  }

  /** Writes the senders and what they own, in the format of docs/format/head-image.md. */
  static void write(HeadSnapshot snapshot, DiskOutput output) throws IOException {
    List<Owner> senders = snapshot.state().senders();
    output.putUvarint(senders.size() - 1L);
    for (Owner each : senders.subList(1, senders.size())) {
      for (String text : List.of(each.sender.cluster(), each.sender.name())) {
        byte[] bytes = text.getBytes(UTF_8);
        ImageFormat.checkWritable("an HA sender's name", bytes.length, HaSender.TEXT_BYTES_MAX);
        output.putSized(bytes);
      }
      if (ImageFormat.hasTenantsOfSenders(snapshot.state().clusterVersion())) {
        output.putSized(each.tenant.getBytes(UTF_8));
      }
    }
    boolean hasDeliveries = snapshot.state().rules().tracksDeliveries();
    long refBefore = 0;
    for (int i = 0; i < snapshot.seriesCount(); i++) {
      Ownership each = snapshot.ownership(i);
      if (each != null && snapshot.isLive(i)) {
        output.putUvarint(snapshot.series(i).ref - refBefore);
        refBefore = snapshot.series(i).ref;
        write(each, output);
        if (hasDeliveries) {
          write(each.deliveries(), output);
        }
      }
    }
    output.putUvarint(0);
    if (hasDeliveries) {
      snapshot.state().pastDeliveries().write(output);
    }
  }

  private static void write(Ownership ownership, DiskOutput output) throws IOException {
    output.putUvarint(ownership.owner());
    output.putInt(ownership.intervalMs());
    output.putByte(DOUBTS.indexOf(ownership.doubt()) << 1 | (ownership.isMeasured() ? 1 : 0));
    output.putLong(ownership.startMs());
    output.putUvarint(ownership.holes().size());
    for (Hole hole : ownership.holes()) {
      output.putLong(hole.startMs());
      output.putLong(hole.frontMs());
      output.putLong(hole.endMs());
      output.putUvarint(hole.owner());
    }
  }

  private static void write(Deliveries deliveries, DiskOutput output) throws IOException {
    output.putUvarint(deliveries.runs().size());
    for (Deliveries.Run run : deliveries.runs()) {
      output.putLong(run.fromMs());
      output.putLong(run.toMs());
      output.putInt(run.sender());
      output.putInt(run.intervalMs());
    }
  }

  /** Reads what {@link #write} wrote, and returns the deliveries of the series that have left. */
  PastDeliveries read(FileScanner input, SeriesTable table, ApplyRules rules) throws IOException {
    boolean hasTenants = ImageFormat.hasTenantsOfSenders(rules.version());
    int count = input.length(ID_MAX, "HA senders");
    List<Owner> senders = new ArrayList<>();
    senders.add(FREE);
    for (int i = 0; i < count; i++) {
      HaSender sender = new HaSender(text(input), text(input));
      senders.add(new Owner(hasTenants ? text(input) : "", sender));
    }
    restore(senders);
    long ref = 0;
    for (long step = input.uvarint(); step != 0; step = input.uvarint()) {
      ref += step;
      MemSeries series = step < 0 || ref < 0 ? null : table.series(ref);
      if (series == null) {
        throw input.corrupt("the ref of a series", Long.toUnsignedString(ref));
      }
      Ownership read = ownership(input, count);
      series.setOwnership(rules.tracksDeliveries() ? read.with(deliveries(input)) : read);
    }
    return rules.tracksDeliveries() ? PastDeliveries.read(input) : PastDeliveries.NONE;
  }

  private static Deliveries deliveries(FileScanner input) throws IOException {
    List<Deliveries.Run> runs = new ArrayList<>();
    for (int left = input.length(Deliveries.RUNS_MAX, "delivered runs"); left > 0; left--) {
      runs.add(new Deliveries.Run(input.int64(), input.int64(), input.int32(), input.int32()));
    }
    return new Deliveries(runs);
  }

  private static String text(FileScanner input) throws IOException {
    return new String(input.bytes(input.length(HaSender.TEXT_BYTES_MAX, "an HA sender")), UTF_8);
  }

  /** An id is no length, so it may be above the number of bytes that remain. */
  private static int id(FileScanner input, int senders) throws IOException {
    long id = input.uvarint();
    if (id < 0 || id > senders) {
      throw input.corrupt("an owner among " + senders + " HA senders", Long.toUnsignedString(id));
    }
    return (int) id;
  }

  private static Ownership ownership(FileScanner input, int senders) throws IOException {
    int owner = id(input, senders);
    int intervalMs = input.int32();
    int flags = input.uint8();
    if (flags >> 1 >= DOUBTS.size()) {
      throw input.corrupt("valid flags of a scrape interval estimate", Integer.toString(flags));
    }
    long startMs = input.int64();
    List<Hole> holes = new ArrayList<>();
    for (int left = input.length(Ownership.HOLES_MAX, "holes"); left > 0; left--) {
      holes.add(new Hole(input.int64(), input.int64(), input.int64(), id(input, senders)));
    }
    return new Ownership(
        owner,
        intervalMs,
        (flags & 1) != 0,
        DOUBTS.get(flags >> 1),
        startMs,
        holes,
        Deliveries.NONE);
  }
}

package io.rafttsdb.node.admission;

import io.rafttsdb.node.admission.DiskGauge.DiskState.Level;
import io.rafttsdb.storage.api.DiskRoom;
import io.rafttsdb.storage.api.Refusal;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The latest disk measurement and the decision based on it. Thread-safe. */
public final class DiskGauge implements DiskRoom {

  /** The free space of a disk, and the reserve kept for writes that can't be refused. */
  public record DiskState(long freeBytes, long reserveBytes, long freeFiles, Level level) {

    /** What a node may still be asked to write. */
    public enum Level {
      /** Everything. */
      ROOM,
      /** Less than the reserve is free: samples should go elsewhere. */
      LOW,
      /**
       * So little is free that the log could fail: only commands that free space may be written.
       */
      FULL
    }

    /** The state before the first measurement, which assumes that there is room. */
    public static final DiskState UNKNOWN =
        new DiskState(Long.MAX_VALUE, 0, FreeSpace.UNBOUNDED, Level.ROOM);

    /** Inodes reserved for log segments, two snapshots and some blocks. */
    public static final long FILES_RESERVE = 1000;

    /** A disk is full below the reserve divided by this. */
    private static final int FULL_DIVISOR = 2;

    /**
     * Hysteresis: a disk has room again only above the reserve plus the reserve divided by this.
     */
    private static final int HYSTERESIS_DIVISOR = 8;

    /**
     * Kept for commands that free space. The log allocates 4 MiB, which holds several thousand of
     * them.
     */
    private static final long LOG_BYTES = 12L << 20;

    private static final long LOG_FILES = 50;

    /** The reserve: log segments, a snapshot (which is smaller than the Head) and a margin. */
    public static long reserve(long logBytes, long headBytes, long marginBytes) {
      return logBytes + headBytes + marginBytes;
    }

    /**
     * Free bytes beyond the reserve; at most 0 if either bytes or inodes are below their reserve.
     */
    public long roomBytes() {
      long room = freeBytes - reserveBytes;
      return freeFiles < FILES_RESERVE ? Math.min(0, room) : room;
    }

    /** Like {@link #roomBytes}, but down to a little above {@link Level#FULL}. */
    public long repairBytes() {
      long room = freeBytes - reserveBytes / FULL_DIVISOR - reserveBytes / HYSTERESIS_DIVISOR;
      return freeFiles < FILES_RESERVE / FULL_DIVISOR ? Math.min(0, room) : room;
    }

    /** Like {@link #roomBytes}, but beyond only the minimum that the log needs. */
    public long urgentBytes() {
      long room = freeBytes - LOG_BYTES;
      return freeFiles < LOG_FILES ? Math.min(0, room) : room;
    }

    public DiskState next(long nowFreeBytes, long nowReserveBytes, long nowFreeFiles) {
      Level bytes = next(nowFreeBytes, nowReserveBytes);
      Level files = next(nowFreeFiles, FILES_RESERVE);
      return new DiskState(
          nowFreeBytes, nowReserveBytes, nowFreeFiles, bytes.compareTo(files) > 0 ? bytes : files);
    }

    private Level next(long free, long reserve) {
      if (free < reserve / FULL_DIVISOR) {
        return Level.FULL;
      }
      boolean isBack = level == Level.ROOM || free >= reserve + reserve / HYSTERESIS_DIVISOR;
      return free >= reserve && isBack ? Level.ROOM : Level.LOW;
    }

    /** Describes the free amount and the reserve of whichever is short, bytes or inodes. */
    String inWords() {
      return freeFiles < FILES_RESERVE && freeBytes >= reserveBytes
          ? freeFiles + " files (inodes) free and keeps " + FILES_RESERVE + " in reserve"
          : freeBytes + " bytes free and keeps " + reserveBytes + " in reserve";
    }
  }

  private volatile DiskState state = DiskState.UNKNOWN;
  private volatile DiskPlan plan = DiskPlan.NOTHING;

  public DiskState state() {
    return state;
  }

  public void measured(DiskState next) {
    state = next;
  }

  public void decided(DiskPlan next) {
    plan = next;
  }

  /** Whether this node, as the leader, has decided to refuse samples for lack of disk space. */
  public boolean isRefusing() {
    return plan.refusal().isPresent();
  }

  /** Why this node refuses samples while it leads; empty if it accepts them. */
  public Optional<Refusal> refusal() {
    Optional<Refusal> planned = plan.refusal();
    return planned.isEmpty() ? DiskPlan.ofFull(state) : planned; // a full disk can't wait
  }

  @Override
  public long bytes() {
    return state.roomBytes();
  }

  @Override
  public long repairBytes() {
    return state.repairBytes();
  }

  @Override
  public long urgentBytes() {
    return state.urgentBytes();
  }

  /**
   * Why the leader refuses samples, who should lead instead, and whether this node stops.
   *
   * <p>After one failed write the log is unusable until a restart, and a follower can't refuse the
   * majority's entries, so a full follower should stop first. But replicas fill together, and if
   * all stopped, none would serve reads or accept a shorter retention. So it stops only if other
   * voters, enough for a majority, have just reported that they run and have room. It announces
   * that it is full before it asks, so of several that stop at once, the last counts none of the
   * others. The leader can't decide this: it may be full itself, or there may be none. Full nodes
   * that stay keep their remaining space for the log; merges, blocks, snapshots and head chunks
   * wait until they fit.
   *
   * <p>The leader refuses samples by the disk reports of the last ten seconds. Silence does not
   * mean full, but a node that Raft can't reach either can't make up for a full one.
   */
  public record DiskPlan(Optional<Refusal> refusal, List<String> handOverTo, boolean stops) {

    public static final DiskPlan NOTHING = new DiskPlan(Optional.empty(), List.of(), false);

    public DiskPlan {
      handOverTo = List.copyOf(handOverTo);
    }

    /**
     * The plan for a follower. A full follower stops only if the others form a majority without it;
     * otherwise no node would be left to serve reads and the commands that free space.
     *
     * <p>Nodes that decide concurrently can't count on each other, provided each reports itself
     * full before it polls the others. Of the nodes that stop, the last to become full has seen
     * that all the rest are full, so the majority it found excludes them.
     *
     * @param withRoom the nodes that reported taking part in Raft and having room, when polled
     *     after this node reported itself full
     */
    public static DiskPlan ofFollower(
        DiskState own, String self, Set<String> voters, Set<String> withRoom) {
      int others = otherVoters(withRoom, self, voters).size();
      return new DiskPlan(
          Optional.empty(),
          List.of(),
          own.level() == Level.FULL && others >= majorityOf(voters.size()));
    }

    /** The leader never stops: it may be the only node that serves reads and commands. */
    public static DiskPlan ofLeader(
        DiskState own, String self, Set<String> voters, DiskReports others) {
      boolean ownRoom = own.level() == Level.ROOM;
      Set<String> without = new TreeSet<>(others.withoutRoom());
      without.remove(self);
      if (!ownRoom) {
        without.add(self);
      }
      without.retainAll(voters);
      Set<String> absent = new TreeSet<>(others.absent());
      absent.retainAll(voters);
      absent.removeAll(without);
      int writable = voters.size() - without.size() - absent.size();
      int majority = majorityOf(voters.size());
      Optional<Refusal> refusal = ofFull(own);
      if (!without.isEmpty() && writable < majority) {
        refusal =
            Refusal.because(
                "low disk: less than the reserve is left on "
                    + String.join(", ", without)
                    + (absent.isEmpty()
                        ? ""
                        : ", and " + String.join(", ", absent) + " can't be reached")
                    + "; "
                    + majority
                    + " of "
                    + voters.size()
                    + " nodes must have enough disk space. Free or add disk space, or"
                    + " shorten the retention; "
                    + self
                    + " has "
                    + own.inWords());
      }
      return new DiskPlan(
          refusal, ownRoom ? List.of() : otherVoters(others.withRoom(), self, voters), false);
    }

    private static List<String> otherVoters(Set<String> nodes, String self, Set<String> voters) {
      return nodes.stream()
          .filter(each -> voters.contains(each) && !each.equals(self))
          .sorted()
          .toList();
    }

    /** Why a leader refuses samples regardless of the other nodes: its log is about to fail. */
    static Optional<Refusal> ofFull(DiskState own) {
      return own.level() == Level.FULL
          ? Refusal.because(
              "low disk: the leader has "
                  + own.inWords()
                  + "; free or add disk space. Another node takes over if one has enough")
          : Optional.empty();
    }

    private static int majorityOf(int voters) {
      return voters / 2 + 1;
    }

    /**
     * The other voters that reported room, that reported none, and that take no part in Raft. A
     * voter that was silent recently is in neither of the first two sets: silence is no evidence of
     * a full disk.
     */
    public record DiskReports(Set<String> withRoom, Set<String> withoutRoom, Set<String> absent) {

      public DiskReports {
        withRoom = Set.copyOf(withRoom);
        withoutRoom = Set.copyOf(withoutRoom);
        absent = Set.copyOf(absent);
      }
    }
  }

  /** The free bytes and inodes of the file system that holds a node's data. */
  @FunctionalInterface
  public interface FreeSpace {

    /** The result of {@link #files} if the number of inodes is unlimited or unknown. */
    long UNBOUNDED = Long.MAX_VALUE;

    long bytes() throws IOException;

    /** Free inodes: a disk without any is full, too. */
    default long files() throws IOException {
      return UNBOUNDED;
    }

    /** The free space of the file system that holds the directory. */
    static FreeSpace of(Path directory) {
      return new FreeSpace() {
        @Override
        public long bytes() throws IOException {
          // Finding the file store reads the mount table, but only it tells a failure from 0.
          long bytes = directory.toFile().getUsableSpace();
          return bytes > 0 ? bytes : Files.getFileStore(directory).getUsableSpace();
        }

        @Override
        public long files() throws IOException {
          return FreeInodes.of(directory);
        }
      };
    }

    /**
     * Reads the free inodes, for which Java has no API, with Linux's statvfs(3). The first fields
     * of its result are the same in every 64-bit C library.
     */
    static final class FreeInodes {

      private static final long STATVFS_BYTES_MAX = 256;
      private static final long FILES_OFFSET = 40; // f_files: all inodes; 0 if unlimited
      private static final long AVAILABLE_OFFSET = 56; // f_favail
      private static final @Nullable MethodHandle STATVFS = statvfs();

      private FreeInodes() {}

      @SuppressWarnings("restricted") // the signature matches statvfs(3)
      private static @Nullable MethodHandle statvfs() {
        if (!System.getProperty("os.name").equals("Linux") || ValueLayout.ADDRESS.byteSize() != 8) {
          return null;
        }
        try {
          Linker linker = Linker.nativeLinker();
          FunctionDescriptor shape =
              FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.ADDRESS);
          return linker
              .defaultLookup()
              .find("statvfs")
              .map(address -> linker.downcallHandle(address, shape))
              .orElse(null);
        } catch (UnsupportedOperationException | IllegalCallerException e) {
          return null; // no linker for this platform, or native access is denied
        }
      }

      /** The free inodes of a path's file system; {@link FreeSpace#UNBOUNDED} if unknown. */
      static long of(Path path) throws IOException {
        MethodHandle statvfs = STATVFS;
        if (statvfs == null) {
          return FreeSpace.UNBOUNDED;
        }
        try (Arena arena = Arena.ofConfined()) {
          MemorySegment result = arena.allocate(STATVFS_BYTES_MAX, Long.BYTES);
          MemorySegment name = arena.allocateFrom(path.toString());
          int failed = (int) statvfs.invokeExact(name, result);
          if (failed != 0) {
            throw new IOException("statvfs of " + path + " failed");
          }
          return result.get(ValueLayout.JAVA_LONG, FILES_OFFSET) == 0
              ? FreeSpace.UNBOUNDED
              : result.get(ValueLayout.JAVA_LONG, AVAILABLE_OFFSET);
        } catch (IOException | RuntimeException | Error e) {
          throw e;
        } catch (Throwable e) {
          throw new IllegalStateException("unexpected exception from statvfs", e);
        }
      }
    }
  }
}

package io.rafttsdb.command;

import io.rafttsdb.command.ByteReader.Decoder;
import io.rafttsdb.command.ByteReader.MalformedBytes;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.Transaction.Change;
import io.rafttsdb.storage.api.Transaction.Condition;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.manifest.BlockSplit;
import io.rafttsdb.storage.manifest.Expiry;
import io.rafttsdb.storage.manifest.RetentionStep;
import io.rafttsdb.storage.manifest.SparedBlocks;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SeriesExemplar;
import io.rafttsdb.storage.model.Ulid;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Log entries as bytes, format version 1 (docs/format/log-entry.md). Decoding reads nothing but the
 * bytes, so that every replica gets the same command.
 */
public final class CommandCodec {

  /** First byte of every command; a {@link Stamp} may precede it. */
  public static final int FORMAT_VERSION = 1;

  private static final int KIND_APPEND = 1;
  private static final int KIND_CONFIGURE = 2;
  private static final int KIND_CUT_HEAD = 3;
  private static final int KIND_CUT_OUT_OF_ORDER = 4;
  private static final int KIND_BLOCK_BUILT = 5;
  private static final int KIND_COMPACT = 6;
  private static final int KIND_DROP = 7;
  private static final int KIND_DELETE = 8;
  private static final int KIND_CLUSTER_VERSION = 11;
  private static final int KIND_FREEZE = 9;
  private static final int KIND_IMPORT_BLOCK = 10;
  private static final int KIND_RESTORE = 12;
  private static final int KIND_COMMIT = 13;
  private static final int KIND_SPLIT = 14;
  private static final int KIND_EXPIRE = 15;
  private static final int KIND_SEAL = 16;
  private static final int KIND_UNSEAL = 17;
  private static final int KIND_RELEASE = 18;
  private static final int KIND_RETAIN = 19;
  private static final int KIND_SPARE = 20;
  private static final int KIND_DROP_EXEMPLARS = 21;
  private static final int KIND_DROP_METADATA = 22;
  private static final int KIND_CONFIRM_IMPORT = 23;
  private static final int KIND_REWIND = 24;
  private static final int KIND_RESTORE_EXEMPLARS = 25;

  private static final int KEY_GOES = 0;
  private static final int KEY_HAS_VALUE = 1;

  /** Longest prefix before an entry's requests: version, kind, request count. */
  private static final int APPEND_HEADER_BYTES_MAX = 7;

  private static final int ULID_BYTES = 2 * Long.BYTES;
  private static final int MATCHER_BYTES_MIN = 3;
  private static final int EXEMPLAR_BYTES_MIN = 3 + Long.BYTES;

  /** In the order of their codes, from 0. */
  private static final List<Matcher.Type> MATCHER_TYPES =
      List.of(
          Matcher.Type.EQUAL, Matcher.Type.NOT_EQUAL, Matcher.Type.REGEX, Matcher.Type.NOT_REGEX);

  private CommandCodec() {}

  /** Encodes a command; {@link LogCommand.Malformed} can't be encoded. */
  public static byte[] encode(LogCommand command) {
    return switch (command) {
      case LogCommand.Append(List<SampleBatch> batches) ->
          joinRequests(batches.stream().map(CommandCodec::encodeRequest).toList());
      case LogCommand.Configure(Settings settings) ->
          encoded(KIND_CONFIGURE, out -> encode(settings, out));
      case LogCommand.CutHead(long upToMs, Ulid ulid) ->
          encoded(
              KIND_CUT_HEAD,
              out -> {
                out.u8(BlockFacts.BUILDER_VERSION);
                out.signed(upToMs);
                encode(ulid, out);
              });
      case LogCommand.CutOutOfOrder(List<ImmutableHeadRange> ranges) ->
          encoded(
              KIND_CUT_OUT_OF_ORDER,
              out -> {
                out.u8(BlockFacts.BUILDER_VERSION);
                out.uvarint(ranges.size());
                for (ImmutableHeadRange range : ranges) {
                  encode(range.ulid(), out);
                  encodeRange(range.fromMs(), range.upToMs(), out);
                }
              });
      case LogCommand.BlockBuilt(Ulid ulid, BlockFacts facts) ->
          encoded(
              KIND_BLOCK_BUILT,
              out -> {
                encode(ulid, out);
                encode(facts, out);
              });
      case LogCommand.Compact(Ulid result, List<Ulid> sources, BlockEncoding encoding) ->
          encoded(
              KIND_COMPACT,
              out -> {
                out.u8(builderOf(encoding));
                encode(result, out);
                encode(sources, out);
              });
      case LogCommand.Split(BlockSplit split) ->
          encoded(
              KIND_SPLIT,
              out -> {
                out.u8(builderOf(split.encoding()));
                encode(split.source(), out);
                out.list(split.atMs(), out::signed);
                encode(split.results(), out);
              });
      case LogCommand.DropBlocks(List<Ulid> ulids) -> encoded(KIND_DROP, out -> encode(ulids, out));
      case LogCommand.Delete(List<Matcher> matchers, long minMs, long maxMs) ->
          encoded(
              KIND_DELETE,
              out -> {
                encodeRange(minMs, maxMs, out);
                out.uvarint(matchers.size());
                for (Matcher matcher : matchers) {
                  out.u8(MATCHER_TYPES.indexOf(matcher.type()));
                  out.text(matcher.name());
                  out.text(matcher.value());
                }
              });
      case LogCommand.Expire(Expiry expiry) -> encoded(KIND_EXPIRE, out -> encode(expiry, out));
      case LogCommand.Spare(SparedBlocks spared) ->
          encoded(
              KIND_SPARE,
              out -> {
                out.uvarint(spared.lastDelete());
                encode(spared.blocks(), out);
              });
      case LogCommand.ClusterVersion(int version) ->
          encoded(KIND_CLUSTER_VERSION, out -> out.uvarint(version));
      case LogCommand.Freeze(Ulid name) -> encoded(KIND_FREEZE, out -> encode(name, out));
      case LogCommand.ImportBlock(
              Ulid ulid,
              long minMs,
              long endMs,
              BlockFacts facts,
              var encoding) ->
          encoded(
              KIND_IMPORT_BLOCK,
              out -> {
                encode(ulid, out);
                encodeRange(minMs, endMs, out);
                encode(facts, out);
                if (encoding != BlockEncoding.PROMETHEUS) {
                  out.u8(builderOf(encoding));
                }
              });
      case LogCommand.ConfirmImport(Ulid lastPiece) ->
          encoded(KIND_CONFIRM_IMPORT, out -> encode(lastPiece, out));
      case LogCommand.RewindHead(long nowMs, Ulid ulid) ->
          encoded(
              KIND_REWIND,
              out -> {
                out.signed(nowMs);
                encode(ulid, out);
              });
      case LogCommand.Restore(long upToMs, long newestMs, String turns) ->
          encoded(
              KIND_RESTORE,
              out -> {
                encodeRange(upToMs, newestMs, out);
                if (!turns.isEmpty()) {
                  out.text(turns);
                }
              });
      case LogCommand.RestoreExemplars(List<SeriesExemplar> exemplars) ->
          encoded(KIND_RESTORE_EXEMPLARS, out -> encodeExemplars(exemplars, out));
      case LogCommand.Commit(Transaction transaction) ->
          encoded(KIND_COMMIT, out -> encode(transaction, out));
      case LogCommand.SealShard(Seal seal) -> encoded(KIND_SEAL, out -> encode(seal, out));
      case LogCommand.UnsealShard(Seal seal) -> encoded(KIND_UNSEAL, out -> encode(seal, out));
      case LogCommand.Retain(RetentionStep(Beginning.Step step, long upToMs)) ->
          encoded(
              KIND_RETAIN,
              out -> {
                out.signed(step.number());
                out.signed(step.upToMs());
                out.signed(upToMs);
              });
      case LogCommand.DropExemplars(String tenant) ->
          encoded(KIND_DROP_EXEMPLARS, out -> out.text(tenant));
      case LogCommand.DropMetadata(String tenant) ->
          encoded(KIND_DROP_METADATA, out -> out.text(tenant));
      case LogCommand.ReleaseShard _ -> encoded(KIND_RELEASE, _ -> {});
      case LogCommand.Malformed(String reason) ->
          throw new IllegalArgumentException("a malformed command can't be encoded: " + reason);
    };
  }

  private static void encode(Settings settings, ByteWriter out) {
    out.uvarint(settings.blockRangeMs());
    out.uvarint(settings.outOfOrderWindowMs());
    out.uvarint(settings.retentionMs());
    out.uvarint(settings.retentionBytes());
    out.uvarint(settings.rangeFactor());
    if (settings.hasTexts()) {
      out.sized(settings.texts().canonical());
    }
  }

  private static void encode(Transaction transaction, ByteWriter out) {
    out.uvarint(transaction.conditions().size());
    for (Condition each : transaction.conditions()) {
      out.text(each.key());
      out.uvarint(each.revision());
    }
    out.uvarint(transaction.changes().size());
    for (Change each : transaction.changes()) {
      String value = each.value();
      out.text(each.key());
      out.u8(value == null ? KEY_GOES : KEY_HAS_VALUE);
      if (value != null) {
        out.text(value);
      }
    }
    SampleBatch samples = transaction.samples();
    if (samples != null) {
      out.sized(encodeRequest(samples));
    }
  }

  private static void encodeExemplars(List<SeriesExemplar> exemplars, ByteWriter out) {
    out.uvarint(exemplars.size());
    Labels series = Labels.EMPTY;
    for (SeriesExemplar each : exemplars) {
      out.sized((each.series().equals(series) ? Labels.EMPTY : each.series()).canonical());
      series = each.series();
      out.sized(each.exemplar().labels().canonical());
      out.signed(each.exemplar().timestampMs());
      out.fixed64(each.exemplar().valueBits());
    }
  }

  private static void encode(Expiry expiry, ByteWriter out) {
    out.text(expiry.filter().encode());
    encodeRange(expiry.fromMs(), expiry.upToMs(), out);
    encode(expiry.unaffected(), out);
  }

  private static void encode(Seal seal, ByteWriter out) {
    out.u8(seal.piece().index());
    out.u8(seal.piece().count());
    out.list(seal.children(), out::u8);
  }

  private static void encodeRange(long fromMs, long toMs, ByteWriter out) {
    out.signed(fromMs);
    out.signed(toMs);
  }

  /** Encodes one request, to be put into an entry by {@link #joinRequests}. */
  public static byte[] encodeRequest(SampleBatch batch) {
    return RequestCodec.encode(batch);
  }

  /** Bytes that a request of this encoded length adds to an entry. */
  public static int joinedBytes(int requestBytes) {
    return ByteWriter.uvarintSize(requestBytes) + requestBytes;
  }

  /** Upper bound on the length of an entry whose requests add {@code joinedBytes}. */
  public static int entryBytesMax(int joinedBytes) {
    return Stamp.BYTES_MAX + APPEND_HEADER_BYTES_MAX + joinedBytes;
  }

  /** Builds the entry of a {@link LogCommand.Append} from separately encoded requests. */
  public static byte[] joinRequests(List<byte[]> requests) {
    int size = APPEND_HEADER_BYTES_MAX;
    for (byte[] request : requests) {
      size = Math.addExact(size, joinedBytes(request.length));
    }
    ByteWriter out = new ByteWriter(size);
    out.u8(FORMAT_VERSION);
    out.u8(KIND_APPEND);
    out.list(requests, out::sized);
    return out.toBytes();
  }

  private static byte[] encoded(int kind, Consumer<ByteWriter> body) {
    ByteWriter out = new ByteWriter(64);
    out.u8(FORMAT_VERSION);
    out.u8(kind);
    body.accept(out);
    return out.toBytes();
  }

  /**
   * Decodes an entry; returns {@link LogCommand.Malformed} for invalid bytes.
   *
   * @throws UnknownFormat if the version, kind or section is unknown to this release
   */
  public static LogCommand decode(byte[] entry) throws UnknownFormat {
    return decode(new ByteReader(entry));
  }

  /**
   * Decodes a command that is not in the log yet. A longer list makes it malformed, since its
   * elements take many times their bytes.
   */
  public static LogCommand decodeProposal(byte[] entry, int listLengthMax) throws UnknownFormat {
    return decode(new ByteReader(entry, listLengthMax));
  }

  private static LogCommand decode(ByteReader in) throws UnknownFormat {
    try {
      int version = in.u8();
      if (version == Stamp.FORMAT_VERSION) {
        Stamp _ = Stamp.read(in);
        version = in.u8();
      }
      if (version != FORMAT_VERSION) {
        throw new UnknownFormat("format version", version, "versions 1 and 2");
      }
      int kind = in.u8();
      LogCommand command =
          switch (kind) {
            case KIND_APPEND -> new LogCommand.Append(in.list("request", 1, () -> request(in)));
            case KIND_CONFIGURE -> decodeConfigure(in);
            case KIND_CUT_HEAD -> cutHead(in);
            case KIND_CUT_OUT_OF_ORDER -> cutOutOfOrder(in);
            case KIND_BLOCK_BUILT -> new LogCommand.BlockBuilt(ulid(in), facts(in));
            case KIND_COMPACT -> compact(in);
            case KIND_DROP -> new LogCommand.DropBlocks(ulids(in));
            case KIND_DELETE -> delete(in);
            case KIND_CLUSTER_VERSION -> decodeVersion(in);
            case KIND_FREEZE -> new LogCommand.Freeze(ulid(in));
            case KIND_IMPORT_BLOCK -> valid("", () -> importBlock(in));
            case KIND_CONFIRM_IMPORT -> new LogCommand.ConfirmImport(ulid(in));
            case KIND_REWIND -> new LogCommand.RewindHead(in.signed(), ulid(in));
            case KIND_RESTORE -> restore(in);
            case KIND_RESTORE_EXEMPLARS -> valid("exemplars: ", () -> restoreExemplars(in));
            case KIND_COMMIT -> new LogCommand.Commit(transaction(in));
            case KIND_SPLIT -> valid("split: ", () -> split(in));
            case KIND_EXPIRE -> valid("expiry: ", () -> expire(in));
            case KIND_RETAIN -> valid("retention: ", () -> retain(in));
            case KIND_SPARE -> new LogCommand.Spare(new SparedBlocks(in.uvarint(), ulids(in)));
            case KIND_SEAL -> new LogCommand.SealShard(seal(in));
            case KIND_UNSEAL -> new LogCommand.UnsealShard(seal(in));
            case KIND_RELEASE -> new LogCommand.ReleaseShard();
            case KIND_DROP_EXEMPLARS -> valid("", () -> new LogCommand.DropExemplars(in.text()));
            case KIND_DROP_METADATA -> valid("", () -> new LogCommand.DropMetadata(in.text()));
            default ->
                throw new UnknownFormat(
                    "command kind", kind, "kinds 1 to " + KIND_RESTORE_EXEMPLARS);
          };
      in.expectEnd("the entry");
      return command;
    } catch (MalformedBytes e) {
      return new LogCommand.Malformed(String.valueOf(e.getMessage()));
    }
  }

  private static LogCommand restore(ByteReader in) throws MalformedBytes {
    long upToMs = in.signed();
    long newestMs = in.signed();
    boolean hasTurns = in.remaining() > 0;
    String turns = hasTurns ? in.text() : "";
    if (hasTurns && turns.isEmpty()) {
      throw new MalformedBytes("empty turns, expected them to be left out");
    }
    return new LogCommand.Restore(upToMs, newestMs, turns);
  }

  private static LogCommand restoreExemplars(ByteReader in) throws MalformedBytes, UnknownFormat {
    Decoder<Labels> labels = () -> Labels.fromCanonical(in.slice("labels").rest());
    Decoder<SeriesExemplar> exemplar =
        () ->
            new SeriesExemplar(
                labels.read(), new Exemplar(labels.read(), in.signed(), in.fixed64()));
    List<SeriesExemplar> exemplars = new ArrayList<>();
    Labels series = Labels.EMPTY;
    for (SeriesExemplar each : in.list("exemplar", EXEMPLAR_BYTES_MIN, exemplar)) {
      series = each.series().isEmpty() ? series : each.series();
      exemplars.add(new SeriesExemplar(series, each.exemplar()));
    }
    return new LogCommand.RestoreExemplars(exemplars);
  }

  private static LogCommand decodeConfigure(ByteReader in) throws MalformedBytes {
    long blockRangeMs = in.uvarint();
    long outOfOrderWindowMs = in.uvarint();
    long retentionMs = in.uvarint();
    long retentionBytes = in.uvarint();
    long rangeFactor = in.uvarint();
    if (rangeFactor < 0 || rangeFactor > Integer.MAX_VALUE) {
      throw new MalformedBytes("settings: invalid block range factor " + rangeFactor);
    }
    try {
      Settings settings =
          new Settings(
              blockRangeMs, outOfOrderWindowMs, retentionMs, retentionBytes, (int) rangeFactor);
      return new LogCommand.Configure(
          in.remaining() == 0
              ? settings
              : settings.withTexts(Labels.fromCanonical(in.slice("named settings").rest())));
    } catch (IllegalArgumentException e) {
      throw new MalformedBytes("settings: " + e.getMessage());
    }
  }

  /** An unknown cluster version must stop this node, which would misread the entries after it. */
  private static LogCommand decodeVersion(ByteReader in) throws MalformedBytes, UnknownFormat {
    long version = in.uvarint();
    if (version < 1 || version > Integer.MAX_VALUE) {
      throw new MalformedBytes("invalid cluster version " + Long.toUnsignedString(version));
    }
    if (version > ClusterVersions.KNOWN) {
      throw new UnknownFormat(
          "cluster version", (int) version, "versions up to " + ClusterVersions.KNOWN);
    }
    return new LogCommand.ClusterVersion((int) version);
  }

  private static Transaction transaction(ByteReader in) throws MalformedBytes, UnknownFormat {
    List<Condition> conditions =
        in.list("condition", 2, () -> new Condition(in.text(), in.uvarint()));
    List<Change> changes = in.list("change", 2, () -> change(in));
    SampleBatch samples = in.remaining() == 0 ? null : request(in);
    return valid("transaction: ", () -> new Transaction(conditions, changes, samples));
  }

  private static Change change(ByteReader in) throws MalformedBytes {
    String key = in.text();
    int what = in.u8();
    if (what > KEY_HAS_VALUE) {
      throw new MalformedBytes(
          "invalid operation code " + what + " of key " + key + ", expected 0 or 1");
    }
    return new Change(key, what == KEY_GOES ? null : in.text());
  }

  private static SampleBatch request(ByteReader in) throws MalformedBytes, UnknownFormat {
    return RequestCodec.decode(in.slice("request"));
  }

  /** Builds a value whose constructor checks it; a refusal becomes the reason after the prefix. */
  private static <T> T valid(String prefix, Decoder<T> value) throws MalformedBytes, UnknownFormat {
    try {
      return value.read();
    } catch (IllegalArgumentException e) {
      throw new MalformedBytes(prefix + e.getMessage());
    }
  }

  private static LogCommand cutHead(ByteReader in) throws MalformedBytes, UnknownFormat {
    checkWriter(in);
    return new LogCommand.CutHead(in.signed(), ulid(in));
  }

  private static LogCommand cutOutOfOrder(ByteReader in) throws MalformedBytes, UnknownFormat {
    checkWriter(in);
    return new LogCommand.CutOutOfOrder(in.list("range", ULID_BYTES + 2, () -> range(in)));
  }

  private static ImmutableHeadRange range(ByteReader in) throws MalformedBytes {
    Ulid ulid = ulid(in);
    long fromMs = in.signed();
    long upToMs = in.signed();
    if (fromMs >= upToMs) {
      throw new MalformedBytes("invalid range " + ulid + " from " + fromMs + " up to " + upToMs);
    }
    return new ImmutableHeadRange(ulid, ImmutableHeadRange.Kind.OUT_OF_ORDER, fromMs, upToMs);
  }

  private static void encode(BlockFacts facts, ByteWriter out) {
    out.raw(facts.checksum().toBytes());
    out.uvarint(facts.sizeBytes());
    out.uvarint(facts.series());
    out.uvarint(facts.chunks());
    out.uvarint(facts.samples());
  }

  private static BlockFacts facts(ByteReader in) throws MalformedBytes, UnknownFormat {
    Digest checksum = Digest.of(in.raw(Digest.BYTES));
    return valid(
        "block: ",
        () -> new BlockFacts(checksum, in.uvarint(), in.uvarint(), in.uvarint(), in.uvarint()));
  }

  private static LogCommand compact(ByteReader in) throws MalformedBytes, UnknownFormat {
    BlockEncoding encoding = encodingOfBuilder(in);
    return new LogCommand.Compact(ulid(in), ulids(in), encoding);
  }

  private static LogCommand split(ByteReader in) throws MalformedBytes, UnknownFormat {
    BlockEncoding encoding = encodingOfBuilder(in);
    return new LogCommand.Split(
        new BlockSplit(ulid(in), in.list("boundary", 1, in::signed), ulids(in), encoding));
  }

  private static LogCommand expire(ByteReader in) throws MalformedBytes, UnknownFormat {
    return new LogCommand.Expire(
        new Expiry(RetentionFilter.decode(in.text()), in.signed(), in.signed(), ulids(in)));
  }

  private static LogCommand retain(ByteReader in) throws MalformedBytes {
    return new LogCommand.Retain(
        new RetentionStep(new Beginning.Step(in.signed(), in.signed()), in.signed()));
  }

  private static Seal seal(ByteReader in) throws MalformedBytes, UnknownFormat {
    return valid(
        "seal: ", () -> new Seal(new Piece(in.u8(), in.u8()), in.list("child", 1, in::u8)));
  }

  private static LogCommand delete(ByteReader in) throws MalformedBytes, UnknownFormat {
    long minMs = in.signed();
    long maxMs = in.signed();
    int count = in.count("matcher", MATCHER_BYTES_MIN);
    List<Matcher> matchers = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      int type = in.u8();
      if (type >= MATCHER_TYPES.size()) {
        throw new MalformedBytes("invalid matcher type " + type + ", expected 0 to 3");
      }
      matchers.add(
          valid(
              "matcher " + i + ": ",
              () -> Matcher.stored(MATCHER_TYPES.get(type), in.text(), in.text())));
    }
    return valid("", () -> new LogCommand.Delete(matchers, minMs, maxMs));
  }

  private static LogCommand importBlock(ByteReader in) throws MalformedBytes, UnknownFormat {
    return new LogCommand.ImportBlock(
        ulid(in), in.signed(), in.signed(), facts(in), encodingOfImport(in));
  }

  /** Prometheus's encoding is left out, as it is by earlier releases. */
  private static BlockEncoding encodingOfImport(ByteReader in) throws MalformedBytes {
    if (in.remaining() == 0) {
      return BlockEncoding.PROMETHEUS;
    }
    int version = in.u8();
    if (version != BlockFacts.DENSE_BUILDER_VERSION) {
      throw new MalformedBytes("imported block of builder " + version + ", expected 2 or none");
    }
    return BlockEncoding.DENSE;
  }

  private static int builderOf(BlockEncoding encoding) {
    return switch (encoding) {
      case PROMETHEUS -> BlockFacts.BUILDER_VERSION;
      case DENSE -> BlockFacts.DENSE_BUILDER_VERSION;
    };
  }

  private static BlockEncoding encodingOfBuilder(ByteReader in)
      throws MalformedBytes, UnknownFormat {
    int version = in.u8();
    return switch (version) {
      case BlockFacts.BUILDER_VERSION -> BlockEncoding.PROMETHEUS;
      case BlockFacts.DENSE_BUILDER_VERSION -> BlockEncoding.DENSE;
      default -> throw new UnknownFormat("block writer", version, "versions 1 and 2");
    };
  }

  /** Checks the block builder's version: another builder would write different bytes. */
  private static void checkWriter(ByteReader in) throws MalformedBytes, UnknownFormat {
    int version = in.u8();
    if (version != BlockFacts.BUILDER_VERSION) {
      throw new UnknownFormat("block writer", version, "version " + BlockFacts.BUILDER_VERSION);
    }
  }

  private static void encode(List<Ulid> ulids, ByteWriter out) {
    out.list(ulids, ulid -> encode(ulid, out));
  }

  private static List<Ulid> ulids(ByteReader in) throws MalformedBytes, UnknownFormat {
    return in.list("block", ULID_BYTES, () -> ulid(in));
  }

  private static void encode(Ulid ulid, ByteWriter out) {
    out.fixed64(ulid.high());
    out.fixed64(ulid.low());
  }

  private static Ulid ulid(ByteReader in) throws MalformedBytes {
    return new Ulid(in.fixed64(), in.fixed64());
  }
}

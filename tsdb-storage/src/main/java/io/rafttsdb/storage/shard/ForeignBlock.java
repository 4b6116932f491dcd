package io.rafttsdb.storage.shard;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Block.Lease;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Sha256;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.part.RelabeledBlock;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A block to be imported from another system, split by shard. Not thread-safe. */
public final class ForeignBlock implements AutoCloseable {

  /** Size of a shard's symbol filter. A false positive only costs a few bytes in its block. */
  private static final int SYMBOL_BITS = 1 << 23;

  private static final long TIME_MASK = ~0xffffL;

  private final Block block;
  private final Lease lease;
  private final BlockLabels labels;
  private final int shards;

  /** The block's series after relabeling. */
  private BlockReader all;

  /** For each shard that has series, a filter of their symbols by hash. */
  private final SortedMap<Integer, BitSet> symbols = new TreeMap<>();

  private ForeignBlock(Block block, Lease lease, BlockLabels labels, int shards) {
    this.block = block;
    this.lease = lease;
    this.labels = labels;
    this.shards = shards;
    this.all = block;
  }

  /** Opens a block, and reads which shards its series belong to under these labels. */
  public static ForeignBlock open(Path directory, BlockLabels labels, int shards)
      throws IOException {
    if (!Ulid.isUlid(String.valueOf(directory.getFileName()))) {
      throw new IOException(directory + " is no directory of a block: its name is no ULID");
    }
    Block block = Block.openForeign(directory);
    ForeignBlock foreign = new ForeignBlock(block, block.acquire(), labels, shards);
    try {
      if (!labels.isEmpty()) {
        foreign.all = RelabeledBlock.of(block, labels::on, labels.strings());
      }
      foreign.divide();
      return foreign;
    } catch (IOException | RuntimeException | Error e) {
      foreign.close();
      throw e;
    }
  }

  private void divide() throws IOException {
    if (shards == 1) {
      symbols.put(0, new BitSet());
      return;
    }
    try {
      for (Iterator<ChunkSeries> each = all.series(); each.hasNext(); ) {
        ChunkSeries series = each.next();
        int shard = ShardRouting.shardOf(series.labels(), shards);
        BitSet named = symbols.computeIfAbsent(shard, none -> new BitSet());
        series
            .labels()
            .forEach((name, value) -> {
              named.set(bit(name));
              named.set(bit(value));
            });
      }
    } catch (UncheckedIOException e) {
      throw new IOException(e.getCause());
    }
  }

  private static int bit(String symbol) {
    int hash = symbol.hashCode() * 0x9e3779b9;
    return (hash >>> 9) & (SYMBOL_BITS - 1);
  }

  public Ulid ulid() {
    return meta().ulid();
  }

  public long endMs() {
    return meta().endMs();
  }

  public BlockMeta meta() {
    return block.meta();
  }

  public List<Integer> shards() {
    return List.copyOf(symbols.keySet());
  }

  /** Whether the block is imported as it is, neither split among shards nor relabeled. */
  public boolean isWhole() {
    return shards == 1 && labels.isEmpty();
  }

  /**
   * The ULID of a shard's part of the block. With several shards it is derived as in
   * docs/format/routing.md, since a backup keeps the blocks of all shards in one directory.
   */
  public Ulid nameIn(int shard) {
    return nameOf(labels.nameOf(ulid()), shard, shards);
  }

  public static Ulid nameOf(Ulid block, int shard, int shards) {
    return shards == 1 ? block : partName(block, shard);
  }

  public static Ulid partName(Ulid block, int shard) {
    return derived(block, new byte[] {(byte) shard});
  }

  /** Derives a ULID with the same time from a block's ULID and some distinguishing bytes. */
  static Ulid derived(Ulid block, byte[] difference) {
    ByteBuffer bytes = ByteBuffer.allocate(2 * Long.BYTES + difference.length);
    bytes.putLong(block.high()).putLong(block.low()).put(difference);
    ByteBuffer hash = ByteBuffer.wrap(Sha256.newDigest().digest(bytes.array()));
    long low = hash.getLong();
    return new Ulid((block.high() & TIME_MASK) | (hash.getLong() & ~TIME_MASK), low);
  }

  public BlockReader part(int shard) {
    return shards == 1 ? all : new Part(this, shard, symbols.getOrDefault(shard, new BitSet()));
  }

  private record Part(ForeignBlock block, int shard, BitSet named) implements BlockReader {
    @Override
    public Iterator<String> symbols() throws IOException {
      return BlockReader.stream(block.all.symbols())
          .filter(symbol -> symbol.isEmpty() || named.get(bit(symbol)))
          .iterator();
    }

    @Override
    public Iterator<ChunkSeries> series() throws IOException {
      return BlockReader.stream(block.all.series())
          .filter(series -> ShardRouting.shardOf(series.labels(), block.shards) == shard)
          .iterator();
    }
  }

  @Override
  public void close() {
    lease.close();
    block.close();
  }

  /**
   * What Thanos, Cortex and Mimir add to a block's meta.json, under {@code thanos}.
   *
   * @param labels external labels of the Prometheus that wrote the block: no series has them, and
   *     blocks of several servers share one bucket. Excludes names that begin with two underscores,
   *     which these systems use for tenants and shards
   * @param resolution of a downsampled block; zero for raw samples
   */
  public record ThanosMeta(SortedMap<String, String> labels, Duration resolution) {

    private static final JsonFactory JSON = new JsonFactory();
    private static final String INTERNAL = "__";

    public ThanosMeta {
      labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
    }

    public boolean isDownsampled() {
      return !resolution.isZero();
    }

    /** The error text for a downsampled block, to follow its name. */
    public String whyNotTaken() {
      return String.format(
          Locale.ROOT,
          "was downsampled by Thanos, to a step of %sm: instead of samples it has"
              + " sums, counts, least and greatest values of them. Import the block that it"
              + " was made of",
          resolution.toMinutes());
    }

    /** Reads it from a block's directory; empty if meta.json has no such section. */
    public static ThanosMeta read(Path block) throws IOException {
      SortedMap<String, String> labels = new TreeMap<>();
      long resolutionMs = 0;
      try (InputStream in = Files.newInputStream(block.resolve(Block.META));
          JsonParser json = JSON.createParser(in)) {
        for (JsonToken token = json.nextToken(); token != null; token = json.nextToken()) {
          String path = json.getParsingContext().pathAsPointer().toString();
          if (!token.isScalarValue()) {
            continue;
          }
          if (path.startsWith("/thanos/labels/") && !json.currentName().startsWith(INTERNAL)) {
            labels.put(json.currentName(), json.getText());
          } else if (path.equals("/thanos/downsample/resolution")) {
            resolutionMs = json.getValueAsLong();
          }
        }
      }
      return new ThanosMeta(labels, Duration.ofMillis(resolutionMs));
    }
  }

  /**
   * Labels added to the series of a foreign block. They are part of its identity: importing the
   * same block with other labels imports it again.
   *
   * @param external the external labels of the server that wrote it. A series keeps its own label
   *     of the same name, as in remote write
   * @param extra labels requested for this import, which override a series' own; an empty value
   *     removes the label
   */
  public record BlockLabels(SortedMap<String, String> external, SortedMap<String, String> extra) {

    public static final BlockLabels NONE = new BlockLabels(new TreeMap<>(), new TreeMap<>());

    /** Never occurs in UTF-8. */
    private static final int SEPARATOR = 0xff;

    private static final int EXTERNAL = 0;
    private static final int EXTRA = 1;

    public BlockLabels {
      external = Collections.unmodifiableSortedMap(new TreeMap<>(external));
      extra = Collections.unmodifiableSortedMap(new TreeMap<>(extra));
    }

    public static BlockLabels of(Map<String, String> external, Map<String, String> extra) {
      SortedMap<String, String> left = new TreeMap<>(external);
      left.keySet().removeAll(extra.keySet());
      return new BlockLabels(left, new TreeMap<>(extra));
    }

    public boolean isEmpty() {
      return external.isEmpty() && extra.isEmpty();
    }

    /** Applies these labels to a series. */
    Labels on(Labels series) {
      Labels.Builder labels = series.toBuilder();
      external.forEach((name, value) -> {
        if (!series.has(name)) {
          labels.set(name, value);
        }
      });
      extra.forEach(labels::set);
      return labels.build();
    }

    List<String> strings() {
      return Stream.of(external.keySet(), external.values(), extra.keySet(), extra.values())
          .flatMap(Collection::stream)
          .toList();
    }

    /**
     * The ULID of a block imported with these labels (docs/format/routing.md); unchanged if none.
     */
    public Ulid nameOf(Ulid block) {
      if (isEmpty()) {
        return block;
      }
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      external.forEach((name, value) -> put(bytes, EXTERNAL, name, value));
      extra.forEach((name, value) -> put(bytes, EXTRA, name, value));
      return derived(block, bytes.toByteArray());
    }

    private static void put(ByteArrayOutputStream bytes, int kind, String name, String value) {
      bytes.write(kind);
      bytes.writeBytes(name.getBytes(UTF_8));
      bytes.write(SEPARATOR);
      bytes.writeBytes(value.getBytes(UTF_8));
      bytes.write(SEPARATOR);
    }

    /** In selector syntax: {@code {cluster="eu", replica="0"}}. */
    @Override
    public String toString() {
      Labels.Builder all = Labels.EMPTY.toBuilder();
      external.forEach(all::set);
      extra.forEach(all::set);
      return all.build().toString();
    }
  }
}

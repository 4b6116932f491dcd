package io.rafttsdb.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.Disk.DiskFile;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.head.ImmutableHead;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.compact.StockPrometheus;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.storage.snapshot.BlockExport;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testing.Promtool;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real scrapes through the whole engine, and out of it again as a directory for Prometheus. */
@Integration
final class BlockExportTest {

  private static final long RANGE_MS = 5 * 60_000;

  @TempDir private Path directory;
  private SortedMap<Labels, SortedMap<Long, Long>> recorded;
  private PartStore store;
  private PartBuilder builder;
  private Shard tsdb;
  private long index;

  @BeforeEach
  void open() throws IOException {
    recorded = RecordedScrapes.read();
    Path blocks = Files.createDirectory(directory.resolve("blocks"));
    store = StrictStore.open(blocks);
    builder =
        new PartBuilder(
            store,
            new Compactor(new LocalDisk(), blocks, bytes -> {}),
            bytes -> {},
            () -> RANGE_MS);
    tsdb = Shards.over(store);
    tsdb.configure(new Settings(RANGE_MS, 0));
    tsdb.publish(++index);
  }

  @AfterEach
  void close() {
    store.close();
  }

  /** Scrape by scrape; what is old enough becomes blocks, of which two are merged. */
  private void fill() throws IOException, InterruptedException {
    SortedMap<Long, SampleBatch.Builder> scrapes = new TreeMap<>();
    recorded.forEach((labels, samples) ->
        samples.forEach((timestampMs, bits) ->
            scrapes
                .computeIfAbsent(timestampMs, t -> new SampleBatch.Builder())
                .series(labels)
                .sample(timestampMs, bits)));
    List<Ulid> built = new ArrayList<>();
    for (SampleBatch.Builder scrape : scrapes.values()) {
      tsdb.append(scrape.build());
      tsdb.publish(++index);
      long upToMs = Math.floorDiv(tsdb.stats().maxMs() - RANGE_MS / 2, RANGE_MS) * RANGE_MS;
      Ulid ulid = new Ulid(index, 1);
      if (tsdb.cut(upToMs, ulid) instanceof CutResult.Done(var ranges) && !ranges.isEmpty()) {
        tsdb.publish(++index);
        ImmutableHead head = tsdb.state.published().parts().getLast();
        var facts = builder.build(tsdb.manifest(), head);
        assertThat(tsdb.built(ulid, facts)).isInstanceOf(ManifestChange.Accepted.class);
        if (built.size() < 3) {
          tsdb.state.head().forget(ulid); // later ones are exported from memory
        }
        built.add(ulid);
        tsdb.publish(++index);
      }
    }
    Ulid merged = new Ulid(++index, 2);
    assertThat(tsdb.compact(merged, built.subList(0, 2)))
        .isInstanceOf(ManifestChange.Accepted.class);
    tsdb.publish(index);
    var ordered = tsdb.manifest().compaction(merged).orElseThrow();
    tsdb.built(merged, builder.build(tsdb.manifest(), ordered));
    tsdb.publish(++index);
  }

  private Path export(Optional<Ulid> head) throws IOException, InterruptedException {
    return export(new LocalDisk(), "export", head);
  }

  private Path export(Disk disk, String name, Optional<Ulid> head)
      throws IOException, InterruptedException {
    Path export = Files.createDirectory(directory.resolve(name));
    List<Ulid> names =
        new BlockExport(tsdb.snapshot().head, store, disk, export, bytes -> {}).write(head);
    assertThat(new BlockDirectory(export, new LocalDisk()).list())
        .containsExactlyInAnyOrderElementsOf(names);
    return export;
  }

  @Test
  void promtoolDumpsExactlyWhatWasScraped() throws Exception {
    List<Promtool> promtools = Promtool.allOrSkip();
    fill();
    Path export = export(Optional.of(new Ulid(++index, 3)));
    Files.createDirectory(export.resolve("wal")); // the dump of 2.42 wants one
    SortedMap<String, Double> expected = new TreeMap<>();
    recorded.forEach((labels, samples) ->
        samples.forEach((timestampMs, bits) ->
            expected.put(labels + " " + timestampMs, Double.longBitsToDouble(bits))));
    for (Promtool promtool : promtools) {
      SortedMap<String, Double> dumped = new TreeMap<>();
      promtool
          .run("tsdb", "dump", export.toString())
          .lines()
          .forEach(line -> {
            int time = line.lastIndexOf(' ');
            int value = line.lastIndexOf(' ', time - 1);
            String number = line.substring(value + 1, time).replace("Inf", "Infinity");
            dumped.put(line.substring(0, value) + line.substring(time), Double.parseDouble(number));
          });
      assertThat(dumped.size()).isEqualTo(expected.size());
      assertThat(dumped.equals(expected)).as("dump of %s", promtool).isTrue();
    }
  }

  @Test
  @Slow
  void aStockPrometheusAnswersFromTheExport() throws Exception {
    List<Promtool> promtools = Promtool.allOrSkip();
    fill();
    Path export = export(Optional.of(new Ulid(++index, 3)));
    long newestMs = tsdb.stats().maxMs();
    for (Promtool promtool : promtools) {
      Path copy = Files.createTempDirectory(directory, "copy");
      copyTree(export, copy);
      try (StockPrometheus prometheus =
          StockPrometheus.start(promtool.program().resolveSibling("prometheus"), copy)) {
        var answered = prometheus.query("{job=\"node\"}[2h]", newestMs / 1000.0);
        assertThat(answered.keySet()).isEqualTo(recorded.keySet());
        answered.forEach((labels, samples) -> {
          SortedMap<Long, Double> numbers = new TreeMap<>();
          samples.forEach(
              (t, text) -> numbers.put(t, Double.parseDouble(text.replace("Inf", "Infinity"))));
          SortedMap<Long, Double> expected = new TreeMap<>();
          Objects.requireNonNull(recorded.get(labels))
              .forEach((t, bits) -> expected.put(t, Double.longBitsToDouble(bits)));
          assertThat(numbers).as("%s", labels).isEqualTo(expected);
        });
      }
    }
  }

  @Test
  void theHeadCanBeLeftOut() throws Exception {
    fill();
    Path export = export(Optional.empty());
    try (PartStore exported = StrictStore.open(export)) {
      assertThat(exported.names())
          .isEqualTo(tsdb.manifest().parts().stream().map(part -> part.ulid()).sorted().toList());
    }
  }

  /** A disk on which no file of the blocks can have a second name, as on another volume. */
  private record OtherVolume(Disk disk) implements Disk {
    @Override
    public DiskFile create(Path file) throws IOException {
      return disk.create(file);
    }

    @Override
    public void createDirectory(Path created) throws IOException {
      disk.createDirectory(created);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
      disk.rename(from, to);
    }

    @Override
    public void link(Path existing, Path link) throws IOException {
      throw new FileSystemException(link + "", existing + "", "Invalid cross-device link");
    }

    @Override
    public void delete(Path path) throws IOException {
      disk.delete(path);
    }

    @Override
    public void forceDirectory(Path forced) throws IOException {
      disk.forceDirectory(forced);
    }
  }

  @Test
  void whatCannotBeLinkedIsCopied() throws Exception {
    fill();
    Path linked = export(Optional.empty());
    Path copied = export(new OtherVolume(new LocalDisk()), "elsewhere", Optional.empty());
    List<Path> files;
    try (Stream<Path> walk = Files.walk(linked)) {
      files = walk.filter(Files::isRegularFile).toList();
    }
    assertThat(files).hasSizeGreaterThan(3);
    for (Path file : files) {
      assertThat(copied.resolve(linked.relativize(file))).hasSameBinaryContentAs(file);
    }
  }

  private static void copyTree(Path from, Path to) throws IOException {
    List<Path> files;
    try (Stream<Path> walk = Files.walk(from)) {
      files = walk.toList();
    }
    for (Path file : files) {
      Path target = to.resolve(from.relativize(file));
      if (Files.isDirectory(file)) {
        Files.createDirectories(target);
      } else {
        Files.copy(file, target);
      }
    }
  }
}

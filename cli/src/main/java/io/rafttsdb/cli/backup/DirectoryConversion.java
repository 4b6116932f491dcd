package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.raft.log.PrivateDirectory;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.ConversionTarget;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.DoubleConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** One run of {@code convert}. A block that fails does not stop the others. */
final class DirectoryConversion {

  private final Path from;
  private final Path to;
  private final BlockEncoding encoding;
  private final @Nullable BackupDescription backup;
  private final List<BackupBlock> converted = new ArrayList<>();
  private final List<Input> failed = new ArrayList<>();

  /** A block to convert; {@code described} is null unless a backup names it. */
  private record Input(Path path, long sizeBytes, @Nullable Described described) {}

  private record Described(BackupBlock block, ShardBackup shard) {}

  /** Both paths must be real ones. */
  DirectoryConversion(Path from, Path to, BlockEncoding encoding) throws IOException {
    this.from = from;
    this.to = to;
    this.encoding = encoding;
    this.backup = descriptionIn(from);
  }

  private static @Nullable BackupDescription descriptionIn(Path directory) throws IOException {
    Path file = directory.resolve(BackupDirectory.DESCRIPTION);
    try {
      return Files.exists(file) ? BackupDescription.read(directory) : null;
    } catch (IOException e) {
      throw new IOException(
          file + ": " + CommandErrors.text(e) + ". To go on without it, move it away", e);
    }
  }

  /** Converts what it can; returns false if anything was left out. */
  boolean run(CommandSpec spec) throws IOException {
    List<Input> inputs = inputs();
    if (inputs.isEmpty() && backup == null) {
      throw new IOException(from + " has no blocks. If it holds several backups, name one of them");
    }
    checkTarget(inputs);
    List<String> omissions = omissions(inputs);
    long bytes = inputs.stream().mapToLong(Input::sizeBytes).sum();
    boolean isResumed = Files.exists(to.resolve(ConversionTarget.UNFINISHED));
    try (ConversionTarget target = ShardFiles.convertInto(to, encoding);
        Progress progress = Progress.withBar(spec, Progress.Unit.BYTES, bytes)) {
      PrivateDirectory.closeToOthers(to);
      copyExemplars(target).ifPresent(omissions::add);
      omissions.forEach(progress::say);
      convertAll(inputs, target, progress);
      if (backup != null) {
        target.describe(backup.withBlocks(describedBlocks()).toBytes());
      }
      // A run that added nothing must not make a complete directory look unfinished.
      if (failed.isEmpty() || (converted.isEmpty() && !isResumed)) {
        target.finish();
      }
      boolean isComplete = failed.isEmpty() && omissions.isEmpty();
      long written = converted.stream().mapToLong(block -> block.facts().sizeBytes()).sum();
      String summary =
          to
              + " has "
              + Humanize.count(converted.size(), encoding + " block")
              + ", "
              + Humanize.bytes(written);
      progress.say(
          isComplete
              ? summary + " (from " + Humanize.bytes(bytes) + ")"
              : "not done: " + summary + ", but lacks what is reported above");
      return isComplete;
    }
  }

  /** Returns the failure, if any. They stay listed then, so that a restore reports them. */
  private Optional<String> copyExemplars(ConversionTarget target) {
    ExemplarFile exemplars = backup == null ? null : backup.exemplars();
    try {
      if (exemplars != null) {
        target.add(from, exemplars);
      }
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of("exemplars: failed: " + CommandErrors.text(e));
    }
  }

  private void convertAll(List<Input> inputs, ConversionTarget target, Progress progress) {
    long doneBytes = 0;
    for (int i = 0; i < inputs.size(); i++) {
      Input input = inputs.get(i);
      long start = doneBytes;
      String result =
          convert(
              input, target, share -> progress.advanceTo(start + (long) (share * input.sizeBytes)));
      doneBytes += input.sizeBytes;
      progress.advanceTo(doneBytes);
      progress.say(
          "block " + (i + 1) + " of " + inputs.size() + ": " + nameOf(input.path) + ": " + result);
    }
  }

  private String convert(Input input, ConversionTarget target, DoubleConsumer progress) {
    Described described = input.described;
    try {
      Optional<BackupBlock> result =
          described == null
              ? target.add(input.path, progress)
              : target.add(from, described.block, described.shard.blockRangeMs(), progress);
      result.ifPresent(converted::add);
      return result
          .map(block ->
              Humanize.bytes(input.sizeBytes) + " to " + Humanize.bytes(block.facts().sizeBytes()))
          .orElse("all its samples are deleted");
    } catch (IOException e) {
      failed.add(input);
      return "failed: " + CommandErrors.text(e);
    }
  }

  /**
   * Failed blocks stay listed, so that a restore reports them as missing. One that an earlier run
   * converted keeps its entry: its source may have been damaged since.
   */
  private List<BackupBlock> describedBlocks() throws IOException {
    Optional<BackupDescription> earlier = Optional.ofNullable(descriptionIn(to));
    List<BackupBlock> blocks = new ArrayList<>(converted);
    for (Input input : failed) {
      if (input.described != null) {
        BackupBlock block = input.described.block;
        blocks.add(earlier.flatMap(there -> there.block(block.ulid())).orElse(block));
      }
    }
    return blocks;
  }

  private List<Input> inputs() throws IOException {
    List<Input> inputs = new ArrayList<>();
    if (backup == null) {
      for (Path block : Ulid.isUlid(nameOf(from)) ? List.of(from) : blocksIn(from)) {
        inputs.add(new Input(block, sizeOf(block), null));
      }
      return inputs;
    }
    for (ShardBackup shard : backup.shards()) {
      for (BackupBlock block : shard.blocks()) {
        Path path = from.resolve(block.ulid().toString());
        inputs.add(new Input(path, block.facts().sizeBytes(), new Described(block, shard)));
      }
    }
    return inputs;
  }

  private static long sizeOf(Path block) {
    try {
      return BlockUploader.sizeOf(block.toRealPath());
    } catch (IOException | UncheckedIOException e) {
      return 0; // its conversion fails, with the reason
    }
  }

  /** Plain blocks may join others, but a backup needs a directory of its own. */
  private void checkTarget(List<Input> inputs) throws IOException {
    BackupDescription there = descriptionIn(to);
    if (there != null && (backup == null || !there.name().equals(backup.name()))) {
      throw new IOException(to + " holds another backup; choose an empty directory");
    }
    if (backup != null && !otherBlocksIn(to, inputs).isEmpty()) {
      throw new IOException(to + " holds other blocks; choose an empty directory");
    }
  }

  /** What the source has, or should have, besides the blocks that are converted. */
  private List<String> omissions(List<Input> inputs) throws IOException {
    List<String> omissions = new ArrayList<>();
    for (Path stray : otherBlocksIn(from, inputs)) {
      omissions.add(
          "block "
              + nameOf(stray)
              + ": skipped: it is not part of the backup. If you want it, convert it by itself");
    }
    if (DirectoryImport.hasWriteAheadLog(from)) {
      omissions.add(
          "The write-ahead log is not converted. To get its samples, take a snapshot of the running"
              + " Prometheus and convert that");
    }
    if (from.endsWith("blocks") && nameOf(from.resolveSibling("")).matches("shard-\\d+")) {
      omissions.add(
          "A node's own blocks lack its newest samples and its pending deletes. To get those, convert"
              + " the result of `"
              + ProgramName.calledAs()
              + " snapshot`");
    }
    if (Files.exists(from.resolve(ConversionTarget.UNFINISHED))) {
      omissions.add("The conversion into " + from + " did not finish, so blocks may be missing");
    }
    return omissions;
  }

  private static List<Path> otherBlocksIn(Path directory, List<Input> inputs) throws IOException {
    Set<String> names = new HashSet<>();
    inputs.forEach(input -> names.add(nameOf(input.path)));
    return blocksIn(directory).stream().filter(block -> !names.contains(nameOf(block))).toList();
  }

  /** Also incomplete ones, which must be reported. */
  private static List<Path> blocksIn(Path directory) throws IOException {
    return entries(directory).stream().filter(each -> Ulid.isUlid(nameOf(each))).toList();
  }

  private static List<Path> entries(Path directory) throws IOException {
    try (Stream<Path> all = Files.isDirectory(directory) ? Files.list(directory) : Stream.empty()) {
      return all.sorted().toList();
    }
  }

  private static String nameOf(Path path) {
    return String.valueOf(path.getFileName());
  }
}

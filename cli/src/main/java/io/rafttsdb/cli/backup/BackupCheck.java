package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.backup.BackupChoice.Chosen;
import io.rafttsdb.cli.backup.RetentionCheck.Span;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterClient.Request;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.AdminAnswer;
import io.rafttsdb.node.backup.BackupCatalog;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Compares a backup's blocks with its description, on the machine that a restore reads them on. */
final class BackupCheck {

  private final ClusterClient cluster;
  private final CommandConsole console;
  private final Chosen chosen;
  private final BlockSupply supply;
  private final Path directory;
  private boolean asksNode;

  BackupCheck(ClusterClient cluster, CommandConsole console, Chosen chosen, BlockSupply supply) {
    this.supply = supply;
    this.cluster = cluster;
    this.console = console;
    this.chosen = chosen;
    this.directory = supply.directory();
  }

  /** Reads every block, prints those that are missing or damaged, and returns the others. */
  List<BackupBlock> intactBlocks() throws IOException, InterruptedException {
    List<BackupBlock> all = chosen.backup().description().blocks();
    boolean isHere = Files.exists(directory.resolve(BackupDirectory.DESCRIPTION));
    asksNode = !isHere || (supply instanceof BlockSupply.Local && isCompleteOnNode());
    List<BackupBlock> intact = new ArrayList<>();
    long bytes = all.stream().mapToLong(block -> block.facts().sizeBytes()).sum();
    try (Progress progress = Progress.of(console.command(), Progress.Unit.BYTES, bytes)) {
      for (BackupBlock block : all) {
        supply.hold(List.of(supply.pathOf(block)), progress);
        progress.step("verifying " + block.ulid());
        String range = rangeOf(block);
        if (chosen.backup().missing().contains(block.ulid())) {
          progress.say("block " + block.ulid() + " is missing or truncated" + range);
        } else {
          (asksNode ? damageOnNode(block) : block.damageIn(directory))
              .ifPresentOrElse(
                  why -> progress.say("block " + block.ulid() + " is damaged" + range + ": " + why),
                  () -> intact.add(block));
        }
        progress.add(block.facts().sizeBytes());
      }
    }
    if (isHere) {
      DirectoryImport.strays(directory, chosen.backup().description())
          .forEach(stray -> console.say(DirectoryImport.skipped(stray)));
    }
    return intact;
  }

  static String rangeOf(BackupBlock block) {
    return ", with samples from "
        + Instant.ofEpochMilli(block.minMs())
        + " to "
        + Instant.ofEpochMilli(block.endMs());
  }

  /** The {@link #intactBlocks} with their sizes in the cluster's encoding, where that matters. */
  List<Span> spans(List<BackupBlock> blocks, RetentionCheck retention)
      throws IOException, InterruptedException {
    List<Span> spans = new ArrayList<>();
    blocks.forEach(
        each -> spans.add(new Span(each.minMs(), each.endMs(), each.facts().sizeBytes())));
    if (!retention.needsConvertedSizes(spans)) {
      return spans;
    }
    try (Progress progress = Progress.of(console.command(), Progress.Unit.BLOCKS, blocks.size())) {
      progress.step("measuring converted sizes");
      for (int i = 0; i < blocks.size(); i++) {
        if (blocks.get(i).encoding() != retention.encoding()) {
          supply.hold(List.of(supply.pathOf(blocks.get(i))), progress);
          spans.set(i, spans.get(i).withSize(convertedSize(blocks.get(i), retention)));
        }
        progress.add(1);
      }
    }
    return spans;
  }

  private long convertedSize(BackupBlock block, RetentionCheck retention)
      throws IOException, InterruptedException {
    if (!asksNode) {
      return retention.convertedSize(directory.resolve(block.ulid().toString()));
    }
    Request request = request().with("block", block.ulid()).with("encoding", retention.encoding());
    return request
        .within(BlockUploader.IMPORT_LIMIT)
        .send()
        .data(AdminAnswer.ConvertedSize.class)
        .sizeBytes();
  }

  /** The node then reads its own files, which may be another copy under the same path. */
  private boolean isCompleteOnNode() throws InterruptedException {
    try {
      return request().send().data(BackupCatalog.class) instanceof BackupCatalog.One there
          && there.missing().isEmpty()
          && there.description().shards().equals(chosen.backup().description().shards());
    } catch (IOException e) {
      return false; // it can't read the directory, so the blocks are uploaded
    }
  }

  private Optional<String> damageOnNode(BackupBlock block)
      throws IOException, InterruptedException {
    AdminAnswer.Verified answer =
        request()
            .with("block", block.ulid())
            .within(BlockUploader.IMPORT_LIMIT)
            .send()
            .data(AdminAnswer.Verified.class);
    return Optional.of(answer.damage()).filter(why -> !why.isEmpty());
  }

  private Request request() throws IOException, InterruptedException {
    return cluster.transfer("GET", RestoreCommand.RESTORE).with("dir", directory);
  }
}

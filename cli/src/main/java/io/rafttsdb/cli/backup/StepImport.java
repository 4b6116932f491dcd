package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.backup.BlockUploader.Outcome;
import io.rafttsdb.cli.backup.ImportPlan.Step;
import io.rafttsdb.cli.backup.RetentionCheck.Span;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.ThanosMeta;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.InspectedBlock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Turns one step of an {@link ImportPlan} into a block that nodes take, and sends it. */
record StepImport(
    BlockSupply supply,
    BlockUploader sender,
    ImportLosses losses,
    DirectoryImport.Options options,
    MergeWatch merges) {

  static final Outcome NOT_SENT = new Outcome("not sent", 0);

  /** For the blocks of other systems, which may have flaws. */
  Outcome ofForeign(Step step, Span span) throws IOException, InterruptedException {
    List<Path> paths = step.blocks().stream().map(SourceBlock::path).toList();
    BlockLabels labels = step.first().labels();
    try (TemporaryDirectory work = new TemporaryDirectory(options.scratch())) {
      if (paths.size() == 1
          && !options.isDryRun()
          && sender.isKnown(withExternalLabels(step, paths.getFirst(), work), labels)) {
        if (merges.matters(step)) {
          supply.holdIndex(paths.getFirst(), sender.progress());
          var _ = checkLabels(step, paths.getFirst());
        }
        losses.cover(span);
        return new Outcome("present", 0);
      }
      supply.hold(paths, sender.progress());
      List<List<InspectedBlock>> replicas = inspect(step);
      Optional<Path> block = Optional.of(paths.getFirst());
      if (paths.size() > 1 || !replicas.getFirst().getFirst().isSound()) {
        if (options.isDryRun()) {
          for (InspectedBlock each :
              replicas.stream()
                  .flatMap(List::stream)
                  .filter(one -> one.unreadable().isEmpty())
                  .toList()) {
            var _ = send(step, each.directory(), span);
          }
          return NOT_SENT;
        }
        sender.progress().step("rewriting " + step.first().name());
        block = rewrite(replicas, work.path());
      }
      if (block.isEmpty()
          && replicas.stream()
              .flatMap(List::stream)
              .anyMatch(each -> !each.unreadable().isEmpty())) {
        throw new ClusterOptions.Refused("none of its samples can be read");
      }
      return block.isEmpty() ? new Outcome("empty", 0) : send(step, block.get(), span);
    }
  }

  private static Optional<Path> rewrite(List<List<InspectedBlock>> replicas, Path work)
      throws ClusterOptions.Refused, InterruptedException {
    try {
      return ShardFiles.rewrite(replicas, work);
    } catch (IOException e) {
      throw new ClusterOptions.Refused(
          "it can't be rewritten in " + work + " (--scratch): " + CommandErrors.text(e));
    }
  }

  /** A block that can't be opened is a loss, but does not cost the others. */
  private List<List<InspectedBlock>> inspect(Step step) throws IOException {
    List<List<InspectedBlock>> replicas = new ArrayList<>();
    for (List<SourceBlock> replica : step.replicas()) {
      replicas.add(new ArrayList<>());
      for (SourceBlock block : replica) {
        try {
          replicas.getLast().add(inspect(block));
        } catch (ClusterOptions.Refused e) {
          if (step.blocks().size() == 1) {
            throw e;
          }
          losses.lose(
              "block " + block.name() + " can't be read, and is left out: " + e.getMessage(),
              sender.progress());
        }
      }
    }
    replicas.removeIf(List::isEmpty);
    if (replicas.isEmpty()) {
      throw new ClusterOptions.Refused("none of its blocks can be read");
    }
    return replicas;
  }

  private InspectedBlock inspect(SourceBlock block) throws IOException {
    Progress progress = sender.progress();
    progress.step("checking " + block.name());
    InspectedBlock found;
    try {
      found = ShardFiles.inspect(block.path());
    } catch (IOException e) {
      throw Files.exists(block.path()) ? new ClusterOptions.Refused(CommandErrors.text(e)) : e;
    }
    if (!found.overlapping().isEmpty()) {
      progress.say(
          "warning: block "
              + block.name()
              + " has series whose chunks overlap. Their samples are put in order, and the first of equal times is kept: "
              + found.overlapping());
    }
    if (!found.ofReplicas().isEmpty()) {
      progress.say(
          "warning: series of block "
              + block.name()
              + " have a replica label of their own. They are not deduplicated, so sums count each replica: "
              + found.ofReplicas());
    }
    if (!found.unreadable().isEmpty()) {
      losses.lose(
          "block "
              + block.name()
              + ": samples of "
              + found.unreadable().count()
              + " series can't be read, and are left out: "
              + found.unreadable(),
          progress);
    }
    return found;
  }

  Outcome send(Step step, Path block, Span span) throws IOException, InterruptedException {
    BlockLabels labels = step.first().labels();
    MergeWatch.Found found = checkLabels(step, block);
    if (!found.contradicting().isEmpty()) {
      sender
          .progress()
          .say(
              "warning: series keep a label of their own, as in remote write, where Thanos shows the block's: "
                  + found.contradicting());
    }
    try (TemporaryDirectory work = new TemporaryDirectory(options.scratch())) {
      if (!losses.allowsMerging(found.merged(), sender.progress())) {
        throw new ClusterOptions.Refused("the labels would merge its series");
      }
      return options.isDryRun()
          ? NOT_SENT
          : losses.sendCounting(sender, withExternalLabels(step, block, work), span, labels);
    }
  }

  private MergeWatch.Found checkLabels(Step step, Path block) throws ClusterOptions.Refused {
    try {
      return merges.check(step, block);
    } catch (IOException e) {
      throw new ClusterOptions.Refused(CommandErrors.text(e));
    }
  }

  /** Nodes take external labels from meta.json, so the block is sent with one that has them. */
  private static Path withExternalLabels(Step step, Path block, TemporaryDirectory work)
      throws IOException {
    BlockLabels labels = step.first().labels();
    Map<String, String> external = new TreeMap<>(labels.external());
    if (step.fillsOnlyGaps()) {
      external.put(ThanosMeta.ONLY_GAPS, "true");
    } else if (BlockLabels.of(ThanosMeta.read(block).labels(), labels.extra()).equals(labels)) {
      return block;
    }
    Path linked = work.directory(String.valueOf(block.getFileName()));
    for (String entry : List.of("index", "chunks", "tombstones")) {
      if (Files.exists(block.resolve(entry))) {
        Files.createSymbolicLink(linked.resolve(entry), block.resolve(entry).toAbsolutePath());
      }
    }
    JsonObject meta = JsonObject.parse(Files.readAllBytes(block.resolve(SourceBlock.META)));
    Files.write(
        linked.resolve(SourceBlock.META),
        meta.with("thanos", new JsonObject().with("labels", external)).toBytes());
    return linked;
  }
}

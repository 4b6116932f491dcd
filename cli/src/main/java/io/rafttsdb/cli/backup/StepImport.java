package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.backup.BlockUploader.Outcome;
import io.rafttsdb.cli.backup.ImportPlan.Step;
import io.rafttsdb.cli.backup.RetentionCheck.Span;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.client.RaftTsdbClient;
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
import java.util.Optional;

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
          && sender.isKnown(withExternalLabels(paths.getFirst(), labels, work), labels)) {
        if (merges.matters(step)) {
          supply.holdIndex(paths.getFirst(), sender.progress());
          var _ = checkLabels(step, paths.getFirst());
        }
        losses.cover(span);
        return new Outcome("present", 0);
      }
      supply.hold(paths, sender.progress());
      List<List<InspectedBlock>> replicas = inOrder(step, inspect(step));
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

  /** A block that can't be opened is a loss, but does not cost the other replicas. */
  private List<List<InspectedBlock>> inspect(Step step) throws IOException {
    List<List<InspectedBlock>> replicas = new ArrayList<>();
    for (List<SourceBlock> replica : step.replicas()) {
      replicas.add(new ArrayList<>());
      for (SourceBlock block : replica) {
        try {
          replicas.getLast().add(inspect(block));
        } catch (ClusterOptions.Refused e) {
          if (step.replicas().size() == 1) {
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

  private List<List<InspectedBlock>> inOrder(Step step, List<List<InspectedBlock>> replicas)
      throws IOException, InterruptedException {
    if (step.blocks().stream()
        .allMatch(block ->
            ImportPlan.without(block.server(), options.labels()::removes).equals(block.server()))) {
      return replicas;
    }
    try (RaftTsdbClient client = sender.cluster().connect()) {
      Optional<List<List<InspectedBlock>>> ordered =
          new ReplicaChoice(client, step.first().labels()).order(replicas);
      if (ordered.isEmpty() && !losses.acceptsLoss()) {
        throw new ClusterOptions.Refused(
            "the cluster has another replica's samples of this time, and these would go between them. Import all replicas together, or delete those samples first");
      }
      return ordered.orElse(replicas);
    }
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
          : losses.sendCounting(sender, withExternalLabels(block, labels, work), span, labels);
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
  private static Path withExternalLabels(Path block, BlockLabels labels, TemporaryDirectory work)
      throws IOException {
    if (BlockLabels.of(ThanosMeta.read(block).labels(), labels.extra()).equals(labels)) {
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
        meta.with("thanos", new JsonObject().with("labels", labels.external())).toBytes());
    return linked;
  }
}

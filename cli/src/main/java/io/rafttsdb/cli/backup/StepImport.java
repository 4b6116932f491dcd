package io.rafttsdb.cli.backup;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rafttsdb.cli.backup.BlockUploader.Outcome;
import io.rafttsdb.cli.backup.ImportPlan.Step;
import io.rafttsdb.cli.backup.RetentionCheck.Span;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.ThanosMeta;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.InspectedBlock;
import io.rafttsdb.storage.api.TenantSettings;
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
    LabelRules rules,
    MergeWatch merges) {

  static final Outcome NOT_SENT = new Outcome("not sent");

  static final Outcome EMPTY = new Outcome("empty");

  /** Imports a step whose blocks come from another system, and so may have flaws. */
  Outcome ofForeign(Step step, Span span) throws IOException, InterruptedException {
    List<Path> paths = step.blocks().stream().map(SourceBlock::path).toList();
    BlockLabels labels = step.first().labels();
    refuseInvalidTenant(step.first());
    try (TemporaryDirectory work = new TemporaryDirectory(options.scratch())) {
      if (paths.size() == 1
          && !options.isDryRun()
          && !rules.selects()
          && sender.isKnown(
              withExternalLabels(paths.getFirst(), labels, step.fillsOnlyGaps(), work), labels)) {
        if (merges.matters(step)) {
          supply.holdIndex(paths.getFirst(), sender.progress());
          var _ = checkLabels(step, paths.getFirst());
        }
        losses.cover(span);
        return new Outcome("present");
      }
      supply.hold(paths, sender.progress());
      List<List<InspectedBlock>> replicas = inspect(step);
      Optional<Path> block = Optional.of(paths.getFirst());
      if (paths.size() > 1 || !replicas.getFirst().getFirst().isSound()) {
        if (options.isDryRun()) {
          for (InspectedBlock each :
              replicas.stream().flatMap(List::stream).filter(InspectedBlock::isSound).toList()) {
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
        throw new Refused("none of its samples can be read");
      }
      return block.isEmpty() ? EMPTY : send(step, block.get(), span);
    }
  }

  private static Optional<Path> rewrite(List<List<InspectedBlock>> replicas, Path work)
      throws Refused, InterruptedException {
    try {
      return ShardFiles.rewrite(replicas, work);
    } catch (IOException e) {
      throw new Refused(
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
        } catch (Refused e) {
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
      throw new Refused("none of its blocks can be read");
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
      throw Files.exists(block.path()) ? new Refused(CommandErrors.text(e)) : e;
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
    try (TemporaryDirectory work = new TemporaryDirectory(options.scratch())) {
      SeriesChange.Changed changed =
          step.first().change().on(block, work.directory("changed"), sender.progress());
      if (changed.block().isEmpty()) {
        return EMPTY;
      }
      refuseMerging(step, changed.block().get());
      if (options.isDryRun()) {
        return NOT_SENT;
      }
      BlockLabels labels = step.first().labels();
      boolean fillsOnlyGaps = step.fillsOnlyGaps() || changed.hadReplicas();
      Path sent = withExternalLabels(changed.block().get(), labels, fillsOnlyGaps, work);
      return losses.sendCounting(sender, sent, span, labels);
    }
  }

  /** No request could name such a tenant, so nobody but the operator would see its series. */
  private void refuseInvalidTenant(SourceBlock block) throws Refused {
    String label = rules.tenantLabel();
    if (block.tenant().equals(block.change().tenants().get(label))
        && !TenantSettings.isName(block.tenant())) {
      throw new Refused(
          "a tenant's name has "
              + TenantSettings.NAME_FORM
              + ". Import this tenant by itself, and rename it with --label "
              + label
              + "=NAME");
    }
  }

  private void refuseMerging(Step step, Path block) throws Refused {
    MergeWatch.Found found = checkLabels(step, block);
    if (!found.contradicting().isEmpty()) {
      sender
          .progress()
          .say(
              "warning: series keep a label of their own, as in remote write, where Thanos shows the block's: "
                  + found.contradicting());
    }
    if (!losses.allowsMerging(found.merged(), sender.progress())) {
      throw new Refused("the labels would merge its series");
    }
  }

  private MergeWatch.Found checkLabels(Step step, Path block) throws Refused {
    try {
      return merges.check(step, block);
    } catch (IOException e) {
      throw new Refused(CommandErrors.text(e));
    }
  }

  /** Nodes take external labels from meta.json, so the block is sent with one that has them. */
  static Path withExternalLabels(
      Path block, BlockLabels labels, boolean fillsOnlyGaps, TemporaryDirectory work)
      throws IOException {
    Map<String, String> external = new TreeMap<>(labels.external());
    if (fillsOnlyGaps) {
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
    ObjectNode meta = SourceBlock.metaOf(block).putPOJO("thanos", Map.of("labels", external));
    Files.write(linked.resolve(SourceBlock.META), JsonRecords.toBytes(meta));
    return linked;
  }
}

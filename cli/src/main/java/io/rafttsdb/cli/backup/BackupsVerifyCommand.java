package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.node.backup.BucketStore;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.backup.ExemplarFile;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
    name = "verify",
    header = "Compares a backup with its checksums.",
    description =
        "Reads every byte of a backup, and compares it with its checksums. Needs no disk space. With --latest, verifies the newest backup of each cluster.",
    footer = "  raft-tsdb backups verify s3://bucket/tsdb --latest",
    exitCodeList = {"0:the backup is intact", "5:it is not, or it can't be read"})
final class BackupsVerifyCommand implements Callable<Integer>, CommandErrors.Offline {

  @Option(
      names = "--mark-damaged",
      description = "In a bucket, mark damaged blocks so that the next backup does not reuse them.")
  private boolean marksDamaged;

  @Mixin private NamedBackup backup;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    return backup.runForEachCluster(spec, this::verify);
  }

  private boolean verify(BackupChoice.Chosen chosen) throws IOException {
    BackupDescription description = chosen.backup().description();
    List<BackupBlock> blocks = description.blocks();
    int damaged = 0;
    try (Progress progress = Progress.of(spec, Progress.Unit.BYTES, chosen.sizeBytes())) {
      BackupSource source = chosen.source(progress);
      for (BackupBlock block : blocks) {
        progress.step(block.ulid().toString());
        Optional<String> damage =
            chosen.backup().missing().contains(block.ulid())
                ? Optional.of("a file is missing or truncated")
                : block.damageIn(source);
        if (damage.isPresent()) {
          damaged++;
          progress.say(
              "block "
                  + block.ulid()
                  + " is damaged"
                  + BackupCheck.rangeOf(block)
                  + ": "
                  + damage.get());
          if (chosen.place().store() instanceof BucketStore store
              && damage.get().equals(BackupBlock.WRONG_CHECKSUM)) {
            if (marksDamaged) {
              store.markDamaged(description, block);
            } else {
              progress.say(
                  "  New backups may reuse it. To stop that, run this again with --mark-damaged");
            }
          }
        }
      }
      ExemplarFile exemplars = description.exemplars();
      Optional<String> damage = exemplars == null ? Optional.empty() : exemplars.damageIn(source);
      damage.ifPresent(why -> progress.say("the exemplars are damaged: " + why));
      if (damaged == 0 && damage.isPresent()) {
        progress.say("not done: " + chosen.place() + " has damaged exemplars. Make a new backup");
        return false;
      }
      progress.say(
          damaged == 0
              ? chosen.place()
                  + " is intact: "
                  + Humanize.count(blocks.size(), "block")
                  + ", "
                  + Humanize.bytes(chosen.sizeBytes())
              : "not done: "
                  + chosen.place()
                  + " has "
                  + Humanize.count(damaged, "damaged block")
                  + " of "
                  + blocks.size()
                  + ". Make a new backup");
    }
    return damaged == 0;
  }
}

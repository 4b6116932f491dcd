package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.node.backup.BackupState;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The backup whose blocks are being imported, and those of them that the cluster has taken. */
final class ImportedBackup {

  private final Path directory;
  private final BackupDescription description;
  private final Instant keptFrom;
  private final Set<BackupBlock> taken = new HashSet<>();

  private ImportedBackup(Path directory, BackupDescription description, Instant keptFrom) {
    this.directory = directory;
    this.description = description;
    this.keptFrom = keptFrom;
  }

  /** The backup that a directory is or, if that is a block, the one that names it. */
  static Optional<ImportedBackup> of(Path path, boolean isBlock, Instant keptFrom)
      throws IOException {
    Path directory = isBlock ? path.toRealPath().resolveSibling("") : path;
    if (!Files.exists(directory.resolve(BackupDirectory.DESCRIPTION))) {
      return Optional.empty();
    }
    BackupDescription description = BackupDescription.read(directory);
    return isBlock && !description.names(path)
        ? Optional.empty()
        : Optional.of(new ImportedBackup(directory, description, keptFrom));
  }

  BackupDescription description() {
    return description;
  }

  /** Empty if it has no tenants, or does not say. */
  String tenantLabel() {
    BackupState state = description.state();
    return state == null ? "" : state.tenantLabel();
  }

  private BackupBlock described(Path block) {
    return description.block(Ulid.parse(String.valueOf(block.getFileName()))).orElseThrow();
  }

  /** Returns the block and those that outrank it, which are all that its import may read. */
  List<Path> withWinners(Path block) {
    return Stream.concat(
            Stream.of(block),
            winnersOver(described(block)).stream()
                .map(winner -> directory.resolve(winner.ulid().toString())))
        .toList();
  }

  void verify(Path block) throws Refused {
    Optional<String> damage = described(block).damageIn(directory);
    if (damage.isPresent()) {
      throw new Refused(
          "it is damaged: " + damage.get() + ". Import these samples from another backup");
    }
  }

  void markTaken(Path block) {
    taken.add(described(block));
  }

  /**
   * A block that wins over this one, may have other values, and is not known to be in the cluster.
   * An import never overwrites, so the winner's values could not be put in afterwards.
   */
  Optional<Ulid> awaitedWinner(Path block, BlockUploader sender, BlockLabels labels)
      throws IOException, InterruptedException {
    BackupBlock loser = described(block);
    List<BackupBlock> absent = new ArrayList<>(winnersOver(loser));
    absent.removeAll(taken);
    for (BackupBlock winner : absent) {
      if (winner.damageIn(directory).isPresent()) {
        return Optional.of(winner.ulid());
      }
    }
    if (loser.samplesOutrankedBy(absent, directory) == 0) {
      return Optional.empty();
    }
    for (BackupBlock winner : absent) {
      if (sender.isKnown(directory.resolve(winner.ulid().toString()), labels)) {
        taken.add(winner); // by an earlier command
      }
    }
    absent.removeAll(taken);
    return loser.samplesOutrankedBy(absent, directory) == 0
        ? Optional.empty()
        : Optional.of(absent.getFirst().ulid());
  }

  /** The conflicts that the backup itself explains; none unless all winners were imported. */
  long outrankedSamples(Path block) throws IOException {
    BackupBlock loser = described(block);
    List<BackupBlock> winners = winnersOver(loser);
    return taken.containsAll(winners) && description.isRanked(loser)
        ? loser.samplesOutrankedBy(winners, directory)
        : 0;
  }

  /** Without those that are older than the retention: they are never imported. */
  private List<BackupBlock> winnersOver(BackupBlock loser) {
    return description.winnersOver(loser).stream()
        .filter(winner -> Instant.ofEpochMilli(winner.endMs()).isAfter(keptFrom))
        .toList();
  }
}

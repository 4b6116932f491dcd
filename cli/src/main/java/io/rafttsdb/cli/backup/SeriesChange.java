package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.cli.format.SeriesSelector;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.settings.OperatorPairs;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The part of the {@link LabelRules} that depends on a series' own labels: replicas are joined, and
 * a label that is named like the tenant's is kept under another name. Other tenants' series are
 * left out, and so are those that are not selected. Few blocks need it, so those are rewritten
 * before they are sent.
 *
 * @param tenants the labels that the nodes will set to the tenant, with its name
 */
record SeriesChange(
    Selection selection, ReplicaLabels replicas, Map<String, String> tenants, TenantChoice choice) {

  private static final int SERVERS_SHOWN_MAX = 5;

  /** The user's selector, which sees a series with the external labels of its block. */
  record Selection(SeriesSelector selector, BlockLabels external) {

    static final Selection ALL = new Selection(SeriesSelector.ALL, BlockLabels.NONE);

    boolean takes(Labels series) {
      return selector.isAll() || selector.matches(external.on(series));
    }
  }

  /** {@code block} is empty if no sample is left. */
  record Changed(Optional<Path> block, boolean hadReplicas) {}

  /** Empty for a series that is left out. */
  Labels on(Labels series) {
    return selection.takes(series) ? withTenant(replicas.withoutKnown(series)) : Labels.EMPTY;
  }

  Labels withTenant(Labels series) {
    if (!choice.takes(series)) {
      return Labels.EMPTY;
    }
    Labels changed = series;
    for (Map.Entry<String, String> tenant : tenants.entrySet()) {
      if (changed.has(tenant.getKey())) {
        changed = TenantSettings.withTenant(changed, tenant.getKey(), tenant.getValue());
      }
    }
    return changed;
  }

  /** The block itself if none of its series changes. */
  Changed on(Path block, Path work, Progress progress) throws Refused, InterruptedException {
    SortedSet<String> strings = new TreeSet<>();
    Set<Labels> servers = new TreeSet<>();
    try {
      if (!selection.selector.isAll()) { // another selection must give the block another name
        strings.add(
            "match " + selection.selector.text() + " " + selection.external.on(Labels.EMPTY));
      }
      if (choice.selects()) {
        strings.addAll(List.of(choice.label(), choice.tenant()));
      }
      if (!replicas.known().isEmpty() || !tenants.isEmpty()) {
        ShardFiles.forEachSeries(block, series -> collect(series, strings, servers));
      }
      if (strings.isEmpty()) {
        return new Changed(Optional.of(block), false);
      }
      Optional<String> mixed = replicas.mixedShards(servers);
      if (mixed.isPresent()) {
        throw new Refused(mixed.get());
      }
      progress.step("rewriting " + block.getFileName());
      if (servers.size() > 1) {
        progress.say(
            "joining the series of the replicas "
                + servers.stream().map(Labels::toString).collect(Collectors.joining(", "))
                + ": each gets the samples of the first, and its gaps are filled from the others");
      }
      strings.addAll(tenants.values());
      return new Changed(ShardFiles.relabel(block, this::on, strings, work), !servers.isEmpty());
    } catch (TenantChoice.NamesAnother e) {
      throw new Refused(String.valueOf(e.getMessage()));
    } catch (IOException e) {
      throw new Refused(
          "it can't be rewritten in " + work + " (--scratch): " + CommandErrors.text(e));
    }
  }

  /** Adds the names that a series gains or loses, and its replica. */
  private void collect(Labels series, Set<String> names, Set<Labels> servers) {
    Labels changed = on(series);
    if (!changed.isEmpty() && !changed.equals(series)) {
      Labels server = replicas.replicaIn(series);
      if (server.has(OperatorPairs.LABEL) && changed.has(OperatorPairs.LABEL)) {
        names.add(changed.get(OperatorPairs.LABEL));
      }
      server.forEach((name, _) -> names.add(name));
      if (!server.isEmpty() && servers.size() < SERVERS_SHOWN_MAX) {
        servers.add(server);
      }
      changed.forEach((name, _) -> {
        if (!series.has(name)) {
          names.add(name);
        }
      });
    }
  }
}

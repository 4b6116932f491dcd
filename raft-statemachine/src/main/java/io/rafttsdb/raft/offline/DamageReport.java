package io.rafttsdb.raft.offline;

import io.rafttsdb.storage.api.LostSamples;
import java.util.ArrayList;
import java.util.List;

/**
 * What is wrong with a shard's directory, and what it costs to go on with the rest.
 *
 * @param damage the damaged or missing files, a line each
 * @param warnings what else is lost, or can't be known, a line each
 */
public record DamageReport(List<String> damage, List<LostSamples> lost, List<String> warnings) {

  public static final DamageReport NONE = new DamageReport(List.of(), List.of(), List.of());

  public DamageReport {
    damage = List.copyOf(damage);
    lost = List.copyOf(lost);
    warnings = List.copyOf(warnings);
  }

  public boolean isIntact() {
    return equals(NONE);
  }

  /** The findings under their headings. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    add(lines, "Damaged:", damage);
    add(lines, "Lost:", lost.isEmpty() ? List.of("no samples") : lost);
    add(lines, "Also:", warnings);
    return lines;
  }

  private static void add(List<String> lines, String heading, List<?> items) {
    if (!items.isEmpty()) {
      lines.add(heading);
      items.forEach(item -> lines.add("  " + item));
    }
  }
}

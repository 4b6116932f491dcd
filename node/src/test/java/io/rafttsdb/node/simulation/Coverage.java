package io.rafttsdb.node.simulation;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.command.UnknownFormat;
import io.rafttsdb.raft.EntryApplier.Result;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Transaction.Outcome;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Counts what the seeds have reached, and asks the product what there is to reach: its commands,
 * the sections of its requests, its settings, and its reasons to refuse a sample.
 */
final class Coverage {

  enum Event {
    RESTORED_FROM_A_SNAPSHOT,
    CHUNKS_FLUSHED,
    DENSE_MERGE,
    DENSE_IMPORT,
    RULE_OF_TENANT,
    DIGEST_CONFIRMED,
    REF_DROPPED_IN_FLIGHT,
    START_ZERO_REPLACED,
    COPY_TOOK_OVER_A_COUNTER,
    DUPLICATE_FOUND_BY_APPLY,
    DUPLICATE_OF_ENDED_SERIES,
    DELETED_SAMPLE_STORED_ANEW,
    SERIES_WITH_ONLY_LATE_SAMPLES,
    HEAD_REWOUND,
    SEAL_REFUSED,
    WRITE_MET_A_SEAL,
    FORK_CRASHED,
    INHERITED_BLOCK_REWRITTEN,
    CHILD_REFUSED_AS_UNSPLIT,
    CHILD_REACHED_A_LIMIT,
    CHILD_SPLIT_AGAIN
  }

  /** Settings that a running cluster can't change; they differ between seeds. */
  private static final Set<String> FIXED = Set.of("blockRangeMs", "shards");

  private static final int SECTION_ID_MAX = 31;

  private final Map<String, Integer> counts = new TreeMap<>();
  private final Map<String, Object> fixedValues = new HashMap<>();

  void add(Enum<?> reached) {
    count(name(reached));
  }

  void addFeatures(Set<Feature> features) {
    features.forEach(this::add);
  }

  /** A command counts only if it took effect. */
  void add(LogCommand command, Result result) {
    boolean tookEffect =
        result.command() instanceof CommandResult.Done
            || result.command() instanceof CommandResult.Committed(Outcome.Taken _);
    if (tookEffect || command instanceof LogCommand.Malformed) {
      count("command " + command.getClass().getSimpleName());
    }
    if (tookEffect
        && command instanceof LogCommand.Compact merge
        && merge.encoding() == BlockEncoding.DENSE) {
      add(Event.DENSE_MERGE);
    }
    if (tookEffect
        && command instanceof LogCommand.ImportBlock block
        && block.encoding() == BlockEncoding.DENSE) {
      add(Event.DENSE_IMPORT);
    }
    if (tookEffect
        && command instanceof LogCommand.Commit commit
        && commit.transaction().changes().stream()
            .anyMatch(each -> each.key().startsWith("tenant-rule-slots/"))) {
      add(Event.RULE_OF_TENANT);
    }
    if (command instanceof LogCommand.Append append) {
      append.batches().forEach(this::addSections);
      result.appends().forEach(this::addResult);
    }
  }

  private void addResult(AppendResult result) {
    if (result instanceof AppendResult.UnknownRef) {
      add(Event.REF_DROPPED_IN_FLIGHT);
    } else if (result instanceof AppendResult.Sealed) {
      add(Event.WRITE_MET_A_SEAL);
    } else if (result instanceof AppendResult.Applied judged) {
      judged.refused().forEach(each -> add(each.reason()));
      if (judged.duplicates() > 0) {
        add(Event.DUPLICATE_FOUND_BY_APPLY);
      }
    }
  }

  /** A section is its id, a length and that many bytes. */
  private void addSections(SampleBatch batch) {
    byte[] bytes = CommandCodec.encodeRequest(batch);
    ProtoReader sections = new ProtoReader(bytes, 0, bytes.length);
    try {
      while (sections.hasMore()) {
        count("request section " + sections.varint());
        sections.moveTo(sections.lengthDelimitedEnd());
      }
    } catch (MalformedMessage e) {
      throw new AssertionError(e);
    }
  }

  /** A setting counts when it changes while the cluster runs. */
  void addSettings(@Nullable Settings before, Settings after) {
    Map<String, Object> earlier = values(before == null ? after : before);
    values(after)
        .forEach((name, value) -> {
          Object other =
              FIXED.contains(name)
                  ? fixedValues.computeIfAbsent(name, _ -> value)
                  : earlier.get(name);
          if (!value.equals(other)) {
            count("setting " + name);
          }
        });
  }

  /** The components of a record by name, and those of the records in it. */
  private static Map<String, Object> values(Record settings) {
    Map<String, Object> values = new TreeMap<>();
    for (RecordComponent component : settings.getClass().getRecordComponents()) {
      try {
        Object value = component.getAccessor().invoke(settings);
        values.putAll(
            value instanceof Record inner ? values(inner) : Map.of(component.getName(), value));
      } catch (ReflectiveOperationException e) {
        throw new LinkageError("can't read " + component, e);
      }
    }
    return values;
  }

  /** What the product has and no seed has reached. */
  List<String> missing() {
    List<String> all = new ArrayList<>();
    for (Class<?> command : LogCommand.class.getPermittedSubclasses()) {
      all.add("command " + command.getSimpleName());
    }
    IntStream.rangeClosed(1, SECTION_ID_MAX)
        .filter(Coverage::isKnownSection)
        .forEach(id -> all.add("request section " + id));
    values(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0))
        .keySet()
        .forEach(name -> all.add("setting " + name));
    Stream.<Enum<?>[]>of(Feature.values(), Event.values(), AppendResult.Reason.values())
        .flatMap(Arrays::stream)
        .forEach(each -> all.add(name(each)));
    all.remove(name(AppendResult.Reason.OUT_OF_ORDER)); // only before cluster version 2, so rare
    all.remove(name(AppendResult.Reason.TOO_MANY_REPLICAS)); // needs thousands of senders
    all.removeAll(counts.keySet());
    return all;
  }

  private static boolean isKnownSection(int id) {
    try {
      var _ = CommandCodec.decode(CommandCodec.joinRequests(List.of(new byte[] {(byte) id, 1, 0})));
      return true;
    } catch (UnknownFormat e) {
      return false;
    }
  }

  private static String name(Enum<?> constant) {
    return constant.getDeclaringClass().getSimpleName() + " " + constant.name();
  }

  private void count(String reached) {
    counts.merge(reached, 1, Integer::sum);
  }

  @Override
  public String toString() {
    return counts.toString();
  }
}

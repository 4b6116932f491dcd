package io.rafttsdb.node.settings;

import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.raft.settings.ConfiguredSettings;
import io.rafttsdb.raft.settings.ConfiguredSettings.Edit;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.storage.api.Transaction;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the cluster the settings that were edited in this node's configuration since its last
 * start, and tells where the two differ. Only a single node applies an edit that deletes samples.
 */
public final class SettingsEdits implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(SettingsEdits.class);

  private static final String SUBJECT = "settings";

  private static final Duration START_PAUSE = Duration.ofMillis(100);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  /** An edit may be held back only because a shard could not tell what it would delete. */
  private static final Duration HELD_PAUSE = Duration.ofSeconds(10);

  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(5);

  /** The edits that no other node has brought, and the cluster as it was when they were found. */
  private record Found(List<Edit> edits, Settings settings, boolean isAlone) {}

  private final SettingsChange configured;
  private final Path directory;
  private final ClusterStore store;
  private final SettingsEndpoint endpoint;
  private final DeletionForecast forecast;
  private final BooleanSupplier isAlone;
  private final Rounds thread = new Rounds("settings-edits", this::round);

  /** What each edit that is held back would delete, by the setting's name. */
  private final Map<String, String> held = new ConcurrentHashMap<>();

  // owned by the thread
  private @Nullable Found found;
  private final List<Edit> pending = new ArrayList<>();
  private boolean isRecorded;

  /** {@code directory} is that of shard 0. */
  public SettingsEdits(
      NodeConfig config,
      Path directory,
      ClusterStore store,
      SettingsEndpoint endpoint,
      DeletionForecast forecast,
      BooleanSupplier isAlone) {
    this.configured = config.settings();
    this.directory = directory;
    this.store = store;
    this.endpoint = endpoint;
    this.forecast = forecast;
    this.isAlone = isAlone;
  }

  public void start(LoopFailures failures) {
    thread.start(failures);
  }

  /** Null until this node has applied what was committed when it started. */
  private @Nullable Settings present() {
    return store
        .table()
        .home()
        .filter(ShardReplica::hasCaughtUp)
        .map(home -> home.storage().settings())
        .orElse(null);
  }

  private Settings requirePresent() throws StoreUnavailable {
    Settings present = present();
    if (present == null) {
      throw new StoreUnavailable("this node does not know the cluster's settings yet");
    }
    return present;
  }

  private Duration round() throws InterruptedException {
    if (present() == null) {
      return START_PAUSE;
    }
    try {
      if (found == null) {
        found = find();
        pending.addAll(found.edits);
      }
      Found atStart = found;
      for (Edit edit : List.copyOf(pending)) {
        if (settle(edit, atStart)) {
          pending.remove(edit);
          held.remove(edit.setting().name());
          isRecorded = false;
        }
      }
      if (!isRecorded) {
        record(atStart.edits.stream().filter(edit -> !pending.contains(edit)).toList());
        isRecorded = true;
        differences().forEach(each -> log.warn("this node {}. {}", each.text(), each.advice()));
      }
    } catch (StoreUnavailable | IOException e) {
      log.debug("applying the edited configuration failed; retrying", e);
      return RETRY_PAUSE;
    }
    if (pending.isEmpty()) {
      thread.close();
    }
    return HELD_PAUSE;
  }

  private Found find() throws StoreUnavailable, InterruptedException {
    List<Edit> edits = ConfiguredSettings.read(directory).editsIn(configured);
    return new Found(
        edits.isEmpty() ? edits : addTo(FileVersions.read(store, SUBJECT), edits),
        requirePresent(),
        isAlone.getAsBoolean());
  }

  /** Returns the new ones. */
  private static List<Edit> addTo(FileVersions versions, List<Edit> edits) {
    List<Edit> added = new ArrayList<>();
    for (Edit edit : edits) {
      String from = edit.from().isEmpty() ? FileVersions.ABSENT : edit.from();
      if (versions.add(edit.setting().name(), from, edit.to())) {
        added.add(edit);
      }
    }
    return added;
  }

  /** Applies an edit, or gives it up; false if it is held back. */
  private boolean settle(Edit edit, Found atStart)
      throws StoreUnavailable, IOException, InterruptedException {
    String name = edit.setting().name();
    Settings present = requirePresent();
    Settings wanted = edit.change().over(present);
    boolean hasCommandFollowed = !typed(present, name).equals(typed(atStart.settings, name));
    if (hasCommandFollowed || wanted.equals(present)) {
      return true;
    }
    if (!atStart.isAlone || !edit.isCertain()) {
      List<String> deletions = forecast.of(present, wanted);
      if (!deletions.isEmpty()) {
        held.put(name, String.join("; ", deletions));
        return false;
      }
    }
    HttpReply reply = endpoint.changeConfirmed(edit.change(), Map.of(name, typed(wanted, name)));
    if (reply.status() == 200) {
      log.info(
          "the setting {} has changed from {} to {}, since it was edited in this node's"
              + " configuration",
          name,
          typed(present, name),
          typed(wanted, name));
      var _ = FileVersions.read(store, SUBJECT); // waits until this node has applied the change
    } else if (reply.status() == 400) {
      log.error("the cluster refuses the edited {}: {}", name, reply.bodyText());
    } else {
      throw new StoreUnavailable(reply.bodyText());
    }
    return true;
  }

  /**
   * Comes after the changes, so that a crash loses none. An edit that is held back is not recorded,
   * so taking it back is no edit.
   */
  private void record(List<Edit> edits) throws StoreUnavailable, InterruptedException {
    try {
      if (!edits.isEmpty()) {
        FileVersions versions = FileVersions.read(store, SUBJECT);
        var _ = addTo(versions, edits);
        if (!store
            .commit(
                new Transaction(List.of(versions.unchanged()), List.of(versions.stored()), null))
            .isTaken()) {
          throw new StoreUnavailable("another node has recorded its edits meanwhile");
        }
      }
    } catch (IllegalArgumentException e) {
      log.warn("other nodes may apply the same edit again: {}", e.getMessage());
    }
    Map<String, String> settled = new HashMap<>(configured.texts());
    settled.keySet().removeAll(held.keySet());
    ConfiguredSettings recorded = ConfiguredSettings.read(directory);
    ConfiguredSettings updated = recorded.after(new SettingsChange(settled));
    try {
      if (!updated.equals(recorded)) {
        updated.write(directory);
      }
    } catch (IOException e) {
      log.warn("the configured settings could not be recorded; the next start tries again", e);
    }
  }

  private static String typed(Settings settings, String name) {
    return Objects.requireNonNull(SettingsTable.texts(settings).get(name));
  }

  /** Asks no other node. Any thread. */
  public List<FileDifference> differences() {
    Settings present = present();
    if (present == null) {
      return List.of();
    }
    SettingsChange meant = SettingsTable.meantBy(configured);
    Settings wanted = meant.over(present);
    return new TreeSet<>(meant.texts().keySet())
        .stream()
            .filter(name -> !typed(wanted, name).equals(typed(present, name)))
            .map(name -> difference(name, present, wanted))
            .toList();
  }

  private FileDifference difference(String name, Settings present, Settings wanted) {
    String pair = name + "=" + typed(wanted, name);
    String text = "was started with " + pair + ", but the cluster has " + typed(present, name);
    String keeping =
        "To keep the cluster's value, write it into the node's configuration"
            + (configured.texts().containsKey(name) ? ", or remove the key. " : ". ");
    String deletions = held.get(name);
    if (deletions != null) {
      return new FileDifference(
          text + ". The edit is not applied: " + deletions,
          keeping + "`raft-tsdb settings " + pair + " --yes` confirms the edit.");
    }
    return new FileDifference(
        text, keeping + "`raft-tsdb settings " + pair + "` applies the node's value.");
  }

  @Override
  public void close() {
    thread.closeWithin(CLOSE_LIMIT);
  }
}

package io.rafttsdb.node.ingest.exposition;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.ingest.LabelCache;
import io.rafttsdb.node.ingest.MessageSink;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.WriteMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The encoded labels of a request's current series, from the {@link LabelCache} or else from the
 * parser. For one thread.
 */
final class SeriesLabels implements KnownSeries {

  /** No name is empty, and most differ in their first byte. */
  private static final Comparator<Label> BY_NAME =
      (a, b) ->
          a.name[0] != b.name[0]
              ? Byte.compareUnsigned(a.name[0], b.name[0])
              : Arrays.compareUnsigned(a.name, b.name);

  private final LabelCache.Cursor cache;
  private final List<Label> extra = new ArrayList<>();
  private final ProtoWriter encoded;

  private final Map<Bound, byte[]> scopes = new EnumMap<>(Bound.class);

  private boolean isFromCache;

  /**
   * @param extra labels added to every series, replacing labels of the same name
   */
  SeriesLabels(LabelCache cache, Map<String, String> extra, RequestBudget budget) {
    this.cache = cache.cursor();
    extra.forEach(
        (name, value) -> this.extra.add(new Label(name.getBytes(UTF_8), value.getBytes(UTF_8))));
    this.encoded = new ProtoWriter(MessageSink.MESSAGE_BYTES_MAX, BudgetScope.growthOf(budget));
  }

  private byte[] scope(Bound bound) {
    byte[] known = scopes.get(bound);
    if (known == null) {
      ProtoWriter scope = LabelCache.Protocol.TEXT_FORMAT.beginScope();
      scope.field(SeriesMessage.LABEL_NAME, bound.name());
      encode(extra, scope);
      known = scope.copy();
      scopes.put(bound, known);
    }
    return known;
  }

  @Override
  public boolean recall(Bound bound, byte[] line, int start, int end) {
    isFromCache = cache.find(scope(bound), line, start, end);
    return isFromCache;
  }

  @Override
  public void set(List<Label> parsed) {
    List<Label> labels = new ArrayList<>(parsed);
    for (Label added : extra) {
      labels.removeIf(label -> Arrays.equals(label.name, added.name));
    }
    labels.addAll(extra);
    labels.sort(BY_NAME);
    isFromCache = false;
    encoded.clear();
    encode(labels, encoded);
  }

  private static void encode(List<Label> labels, ProtoWriter out) {
    for (Label label : labels) {
      SeriesMessage.label(
          out, label.name, 0, label.name.length, label.value, 0, label.value.length);
    }
  }

  @Override
  public void remember(Bound bound, byte[] line, int start, int end) {
    cache.add(scope(bound), line, start, end, encoded.bytes(), encoded.length());
  }

  void writeTo(WriteMessage out) {
    if (isFromCache) {
      out.labels(cache.bytes(), cache.start(), cache.end());
    } else {
      out.labels(encoded.bytes(), 0, encoded.length());
    }
  }
}

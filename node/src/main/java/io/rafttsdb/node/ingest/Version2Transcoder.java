package io.rafttsdb.node.ingest;

import static io.rafttsdb.wire.WireType.FIXED64;
import static io.rafttsdb.wire.WireType.LENGTH_DELIMITED;
import static io.rafttsdb.wire.WireType.TYPE_BITS;
import static io.rafttsdb.wire.WireType.VARINT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.protocol.prometheus.RemoteWrite;
import io.rafttsdb.protocol.prometheus.RemoteWrite2;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Temporality;
import io.rafttsdb.wire.HistogramMessage;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.ProtoWriter;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.WriteMessage;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Transcodes remote write 2.0 ({@code io.prometheus.write.v2.Request}) to 1.0. In 2.0, series,
 * exemplars and metadata refer to strings by index into a symbol table. Samples and histograms are
 * encoded alike in both versions; that includes start times, which nodes also accept in 1.0, and
 * which only counters keep.
 *
 * <p>For one thread; reuses its buffers.
 */
final class Version2Transcoder {

  static final int SYMBOLS_MAX = 1 << 20;

  private static final int KEPT_SYMBOLS_MAX = 1 << 16;
  private static final int NUMBERS_FIRST = 64;

  /** Memory of a boxed number or a short text in a hash table. */
  private static final int ENTRY_BYTES = 96;

  /** Copies of a symbol while it is written as metadata: a string, and its bytes. */
  private static final int TEXT_COPIES = 3;

  private static final int SYMBOL_BITS = Integer.numberOfTrailingZeros(SYMBOLS_MAX);

  private static final byte[] METRIC_NAME = Labels.METRIC_NAME.getBytes(UTF_8);

  private static final byte[] TEMPORALITY = Temporality.LABEL.getBytes(UTF_8);
  private static final byte[] DELTA = Temporality.DELTA.getBytes(UTF_8);
  private static final List<byte[]> COUNTER_SUFFIXES =
      Stream.of("_total", "_sum", "_count", "_bucket").map(each -> each.getBytes(UTF_8)).toList();

  private static final int VERSION_1_SERIES =
      RemoteWrite.WriteRequest.TIMESERIES_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int REQUEST_SYMBOL =
      RemoteWrite2.Request.SYMBOLS_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int REQUEST_SERIES =
      RemoteWrite2.Request.TIMESERIES_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int PACKED_REFS =
      RemoteWrite2.TimeSeries.LABELS_REFS_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int SINGLE_REF =
      RemoteWrite2.TimeSeries.LABELS_REFS_FIELD_NUMBER << TYPE_BITS | VARINT;
  private static final int SERIES_SAMPLE =
      RemoteWrite2.TimeSeries.SAMPLES_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int SERIES_HISTOGRAM =
      RemoteWrite2.TimeSeries.HISTOGRAMS_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int SERIES_EXEMPLAR =
      RemoteWrite2.TimeSeries.EXEMPLARS_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int SERIES_METADATA =
      RemoteWrite2.TimeSeries.METADATA_FIELD_NUMBER << TYPE_BITS | LENGTH_DELIMITED;
  private static final int EXEMPLAR_VALUE =
      RemoteWrite2.Exemplar.VALUE_FIELD_NUMBER << TYPE_BITS | FIXED64;
  private static final int EXEMPLAR_TIMESTAMP =
      RemoteWrite2.Exemplar.TIMESTAMP_FIELD_NUMBER << TYPE_BITS | VARINT;
  private static final int METADATA_TYPE =
      RemoteWrite2.Metadata.TYPE_FIELD_NUMBER << TYPE_BITS | VARINT;
  private static final int METADATA_HELP =
      RemoteWrite2.Metadata.HELP_REF_FIELD_NUMBER << TYPE_BITS | VARINT;
  private static final int METADATA_UNIT =
      RemoteWrite2.Metadata.UNIT_REF_FIELD_NUMBER << TYPE_BITS | VARINT;

  private final RequestBody.Buffer buffer = new RequestBody.Buffer();
  private final ProtoReader request = new ProtoReader();
  private final ProtoReader series = new ProtoReader();
  private final ProtoReader nested = new ProtoReader();
  private final WriteMessage out = new WriteMessage(MessageSink.MESSAGE_BYTES_MAX, this::grow);
  private final LabelExpander labels = new LabelExpander(this::grow);
  private final ProtoWriter withoutStart =
      new ProtoWriter(MessageSink.MESSAGE_BYTES_MAX, this::grow);

  // The current request.
  private byte[] in = new byte[0];
  private RequestBudget budget = RequestBudget.UNLIMITED;
  private BudgetScope meter = BudgetScope.unlimited();

  // Offsets of the symbols in the request.
  private int[] symbolStarts = new int[NUMBERS_FIRST];
  private int[] symbolEnds = new int[NUMBERS_FIRST];
  private int symbols;

  /** For each name symbol, the index of the help symbol last seen with it plus 1; 0 if not seen. */
  private int[] seenHelp = new int[NUMBERS_FIRST];

  /**
   * A metric family's name, with one character for each byte, and a number that identifies it
   * together with its type.
   */
  private record Family(int number, String name) {}

  // Metadata is compared by numbers, since comparing long texts for each series would be quadratic.
  private Map<Long, Family> familiesBySymbol = new HashMap<>(); // by type and name symbol
  private Map<String, Family> familiesByName = new HashMap<>(); // by type and name
  private Set<Long> writtenMetadata = new HashSet<>(); // by family, help and unit symbols

  // The current series or exemplar.
  private long[] refs = new long[NUMBERS_FIRST];
  private int refCount;
  private int samples; // and histograms
  private int exemplars;
  private boolean hasMetadata;
  private boolean hasFloats;
  private MetricType seriesType = MetricType.UNKNOWN;

  /** This transcoder, or a new one if it holds on to a large request. */
  Version2Transcoder recycled() {
    return buffer.isSpent() ? new Version2Transcoder() : this;
  }

  /** Returns the 1.0 message, and records what is dropped in the refusals. */
  byte[] transcode(byte[] body, Refusals refusals, RequestBudget requestBudget) throws BadRequest {
    budget = requestBudget;
    meter = new BudgetScope(requestBudget);
    try {
      return buffer.read(
          RequestBody.snappy(body),
          requestBudget,
          (plain, length) -> transcode(plain, length, refusals));
    } finally {
      clear();
    }
  }

  private byte[] transcode(byte[] message, int length, Refusals refusals)
      throws BadRequest, MalformedMessage {
    begin(message, length);
    while (request.findField(REQUEST_SERIES)) {
      nextSeries(refusals);
    }
    return out.build();
  }

  /**
   * The same for a decompressed request, in messages of about {@link MessageSink#MESSAGE_BYTES}.
   */
  void transcodeInParts(
      byte[] message, Refusals refusals, RequestBudget requestBudget, LargeWrite.Parts parts)
      throws BadRequest, MalformedMessage, MessageSink.Stopped, InterruptedException {
    budget = requestBudget;
    meter = new BudgetScope(requestBudget);
    try {
      begin(message, message.length);
      while (request.findField(REQUEST_SERIES)) {
        if (out.length() >= MessageSink.MESSAGE_BYTES) {
          parts.take(out.build());
        }
        nextSeries(refusals);
      }
      parts.take(out.build());
    } finally {
      clear();
    }
  }

  private void begin(byte[] message, int length) throws BadRequest, MalformedMessage {
    in = message;
    boolean hasSeries = readSymbols(length);
    if (hasSeries || symbols > 0) {
      checkFirstSymbol();
    }
    request.reset(in, 0, length);
  }

  private void nextSeries(Refusals refusals) throws MalformedMessage {
    int end = request.lengthDelimitedEnd();
    meter.workOnBytes(end - request.position() + 1L);
    series(request.position(), end, refusals);
    request.moveTo(end);
  }

  private void grow(long bytes) {
    BudgetScope.growthOf(budget).accept(bytes);
  }

  private void clear() {
    out.clear();
    labels.clear();
    withoutStart.clear(HistogramDecoder.BYTES_MAX);
    meter.close();
    meter = BudgetScope.unlimited();
    budget = RequestBudget.UNLIMITED;
    familiesBySymbol = new HashMap<>();
    familiesByName = new HashMap<>();
    writtenMetadata = new HashSet<>();
    symbols = 0;
    if (symbolStarts.length > KEPT_SYMBOLS_MAX) {
      symbolStarts = new int[NUMBERS_FIRST];
      symbolEnds = new int[NUMBERS_FIRST];
      seenHelp = new int[NUMBERS_FIRST];
    }
    if (refs.length > KEPT_SYMBOLS_MAX) {
      refs = new long[NUMBERS_FIRST];
    }
  }

  /** Records the offsets of the symbols, and returns whether the request has series. */
  private boolean readSymbols(int length) throws BadRequest, MalformedMessage {
    boolean hasSeries = false;
    request.reset(in, 0, length);
    while (request.hasMore()) {
      int tag = request.tag();
      if (tag == VERSION_1_SERIES) {
        throw new MalformedMessage("expected a request of remote write 2.0, found series of 1.0");
      }
      if (tag != REQUEST_SYMBOL) {
        hasSeries |= tag == REQUEST_SERIES;
        request.skip(tag);
        continue;
      }
      int end = request.lengthDelimitedEnd();
      if (symbols == SYMBOLS_MAX) {
        throw BadRequest.tooMany("symbols", SYMBOLS_MAX);
      }
      if (symbols == symbolStarts.length) {
        meter.fill(3L * Integer.BYTES * symbols);
        symbolStarts = Arrays.copyOf(symbolStarts, symbols * 2);
        symbolEnds = Arrays.copyOf(symbolEnds, symbols * 2);
        seenHelp = new int[symbols * 2];
      }
      symbolStarts[symbols] = request.position();
      symbolEnds[symbols] = end;
      symbols++;
      request.moveTo(end);
    }
    Arrays.fill(seenHelp, 0, symbols, 0);
    return hasSeries;
  }

  private void checkFirstSymbol() throws MalformedMessage {
    if (symbols == 0) {
      throw new MalformedMessage("expected the first symbol to be empty, found no symbols");
    }
    if (symbolStarts[0] != symbolEnds[0]) {
      int shown = Math.min(symbolEnds[0] - symbolStarts[0], Refusals.LINE_MAX);
      throw new MalformedMessage(
          "expected the first symbol to be empty, found \""
              + new String(in, symbolStarts[0], shown, UTF_8)
              + "\"");
    }
  }

  /** Metadata keeps its bytes, so that the leader refuses what is not UTF-8, as it does in 1.0. */
  private byte[] symbol(int place) {
    meter.fill((long) TEXT_COPIES * (symbolEnds[place] - symbolStarts[place]));
    return Arrays.copyOfRange(in, symbolStarts[place], symbolEnds[place]);
  }

  private void series(int start, int end, Refusals refusals) throws MalformedMessage {
    readRefs(start, end);
    String wrong = wrongRefs();
    if (wrong != null) {
      refusals.addBadSeries(wrong + " for the labels of a series");
      refusals.addMore(Math.max(1, samples));
      return;
    }
    // Labels may be far longer than their references, so they are only copied where they count
    // against the size of the message, or for one of the few reported refusals.
    if (samples + exemplars > 0) {
      beginSeries();
    } else if (!hasMetadata) {
      refusals.addOne(
          "expected at least one sample or histogram of a series, found none: series="
              + (refusals.isFull() ? "" : labelsText()));
      return;
    }
    int nameSymbol = valueSymbol(METRIC_NAME);
    boolean keepsStarts = isCounter(nameSymbol);
    series.reset(in, start, end);
    while (series.hasMore()) {
      int tag = series.tag();
      switch (tag) {
        case SERIES_SAMPLE, SERIES_HISTOGRAM -> {
          int fieldEnd = series.lengthDelimitedEnd();
          int field = tag == SERIES_SAMPLE ? SeriesMessage.SAMPLE : SeriesMessage.HISTOGRAM;
          if (keepsStarts) {
            out.field(field, in, series.position(), fieldEnd);
          } else {
            copyWithoutStart(field, series.position(), fieldEnd);
          }
          series.moveTo(fieldEnd);
        }
        case SERIES_EXEMPLAR -> exemplar(refusals);
        case SERIES_METADATA -> metadata(nameSymbol);
        default -> series.skip(tag);
      }
    }
    if (samples + exemplars > 0) {
      out.endSeries();
    }
  }

  /**
   * Whether the current series was zero at its start time. Gauges that came from OTLP have start
   * times too. Prometheus sends types only behind a flag, so without one the name decides; a native
   * histogram says itself if it is a gauge.
   */
  private boolean isCounter(int nameSymbol) {
    boolean isOfCounters =
        switch (seriesType) {
          case COUNTER, HISTOGRAM -> true;
          case UNKNOWN, SUMMARY -> !hasFloats || (nameSymbol >= 0 && hasCounterSuffix(nameSymbol));
          case GAUGE, GAUGEHISTOGRAM, INFO, STATESET -> false;
        };
    int temporality = isOfCounters ? valueSymbol(TEMPORALITY) : -1;
    return isOfCounters && (temporality < 0 || !is(temporality, DELTA));
  }

  private boolean hasCounterSuffix(int symbol) {
    int end = symbolEnds[symbol];
    for (byte[] suffix : COUNTER_SUFFIXES) {
      int start = Math.max(symbolStarts[symbol], end - suffix.length);
      if (Arrays.equals(in, start, end, suffix, 0, suffix.length)) {
        return true;
      }
    }
    return false;
  }

  private void copyWithoutStart(int field, int start, int end) throws MalformedMessage {
    int startTag =
        field == SeriesMessage.SAMPLE ? SeriesMessage.SAMPLE_START : HistogramMessage.START;
    int kept = start; // what comes before this is in the copy, or left out
    withoutStart.clear();
    nested.reset(in, start, end);
    while (nested.hasMore()) {
      int at = nested.position();
      int tag = nested.tag();
      nested.skip(tag);
      if (tag == startTag) {
        withoutStart.raw(in, kept, at);
        kept = nested.position();
      }
    }
    if (kept == start) {
      out.field(field, in, start, end);
    } else {
      withoutStart.raw(in, kept, end);
      out.field(field, withoutStart.bytes(), 0, withoutStart.length());
    }
  }

  private void beginSeries() {
    ProtoWriter expanded = labels.expand(refs, refCount, in, symbolStarts, symbolEnds);
    out.beginSeries();
    out.labels(expanded.bytes(), 0, expanded.length());
  }

  private String labelsText() throws MalformedMessage {
    beginSeries();
    byte[] written = out.writtenLabels();
    return RawLabels.text(written, 0, written.length);
  }

  /**
   * Reads the label references of a series and counts its other fields: Prometheus sends exemplars
   * and metadata as series without samples.
   */
  private void readRefs(int start, int end) throws MalformedMessage {
    refCount = 0;
    samples = 0;
    exemplars = 0;
    hasMetadata = false;
    hasFloats = false;
    seriesType = MetricType.UNKNOWN;
    series.reset(in, start, end);
    while (series.hasMore()) {
      int tag = series.tag();
      if (tag == SERIES_METADATA) {
        hasMetadata = true;
        nested.enter(series);
        while (nested.findField(METADATA_TYPE)) {
          seriesType = MetricType.orUnknown(nested.varint());
        }
      } else if (!isRef(tag, series)) {
        samples += tag == SERIES_SAMPLE || tag == SERIES_HISTOGRAM ? 1 : 0;
        exemplars += tag == SERIES_EXEMPLAR ? 1 : 0;
        hasFloats |= tag == SERIES_SAMPLE;
        series.skip(tag);
      }
    }
  }

  private boolean isRef(int tag, ProtoReader fields) throws MalformedMessage {
    if (tag == SINGLE_REF) {
      ref(fields.varint());
      return true;
    }
    if (tag == PACKED_REFS) {
      int end = fields.lengthDelimitedEnd();
      while (fields.position() < end) {
        ref(fields.varint());
      }
      if (fields.position() > end) {
        throw new MalformedMessage(
            "expected a label reference to end at byte " + end + ", found one beyond it");
      }
      return true;
    }
    return false;
  }

  private void ref(long ref) {
    if (refCount == refs.length) {
      meter.fill(2L * Long.BYTES * refCount); // the old array too, while it is copied
      refs = Arrays.copyOf(refs, refCount * 2);
    }
    refs[refCount++] = ref & 0xffff_ffffL;
  }

  /** What is wrong with the references read last, or null. */
  private @Nullable String wrongRefs() {
    if (refCount % 2 != 0) {
      return "expected label references in pairs, found " + refCount;
    }
    for (int i = 0; i < refCount; i++) {
      if (refs[i] >= symbols) {
        return "expected label references below the " + symbols + " symbols, found " + refs[i];
      }
    }
    return null;
  }

  /** The symbol index of the value of one of the current series' labels, or -1. */
  private int valueSymbol(byte[] name) {
    for (int i = 0; i < refCount; i += 2) {
      if (is((int) refs[i], name)) {
        return (int) refs[i + 1];
      }
    }
    return -1;
  }

  private boolean is(int symbol, byte[] text) {
    int start = symbolStarts[symbol];
    return symbolEnds[symbol] - start == text.length
        && Arrays.equals(in, start, start + text.length, text, 0, text.length);
  }

  private void exemplar(Refusals refusals) throws MalformedMessage {
    refCount = 0;
    long valueBits = 0;
    long timestampMs = 0;
    nested.enter(series);
    while (nested.hasMore()) {
      int tag = nested.tag();
      if (tag == EXEMPLAR_VALUE) {
        valueBits = nested.fixed64();
      } else if (tag == EXEMPLAR_TIMESTAMP) {
        timestampMs = nested.varint();
      } else if (!isRef(tag, nested)) {
        nested.skip(tag);
      }
    }
    String wrong = wrongRefs();
    if (wrong != null) {
      refusals.addOne(wrong + " for the labels of an exemplar");
      return;
    }
    out.beginExemplar();
    for (int i = 0; i < refCount; i += 2) {
      int name = (int) refs[i];
      int value = (int) refs[i + 1];
      out.exemplarLabel(
          in, symbolStarts[name], symbolEnds[name], in, symbolStarts[value], symbolEnds[value]);
    }
    out.endExemplar(timestampMs, valueBits);
  }

  /**
   * Writes the family's metadata immediately, so that the message's size limit also bounds the
   * strings created when many names share a long text. Ignores metadata with invalid references.
   */
  private void metadata(int nameSymbol) throws MalformedMessage {
    long help = 0;
    long unit = 0;
    nested.enter(series);
    while (nested.hasMore()) {
      int tag = nested.tag();
      switch (tag) {
        case METADATA_HELP -> help = nested.varint() & 0xffff_ffffL;
        case METADATA_UNIT -> unit = nested.varint() & 0xffff_ffffL;
        default -> nested.skip(tag);
      }
    }
    boolean saysNothing = seriesType == MetricType.UNKNOWN && help == 0 && unit == 0;
    if (saysNothing || nameSymbol < 0 || help >= symbols || unit >= symbols) {
      return;
    }
    if (seenHelp[nameSymbol] == help + 1) {
      return; // all series of a name usually have the same metadata
    }
    seenHelp[nameSymbol] = (int) help + 1;
    Family family = family(seriesType, nameSymbol);
    if (writtenMetadata.add(((long) family.number << SYMBOL_BITS | help) << SYMBOL_BITS | unit)) {
      meter.fill(ENTRY_BYTES);
      long mark = meter.usedBytes();
      byte[] name = family.name.getBytes(ISO_8859_1);
      out.metadata(seriesType.number(), name, symbol((int) help), symbol((int) unit));
      meter.shrinkTo(mark);
    }
  }

  private Family family(MetricType type, int nameSymbol) {
    return familiesBySymbol.computeIfAbsent(
        (long) type.number() << SYMBOL_BITS | nameSymbol,
        _ -> {
          meter.fill(3 * ENTRY_BYTES);
          String name = familyName(type, new String(symbol(nameSymbol), ISO_8859_1));
          Family next = new Family(familiesByName.size(), name);
          return familiesByName.computeIfAbsent(type.number() + " " + name, _ -> next);
        });
  }

  private static List<String> suffixes(MetricType type) {
    return switch (type) {
      case HISTOGRAM -> List.of("_bucket", "_sum", "_count", "_created");
      case GAUGEHISTOGRAM -> List.of("_bucket", "_gsum", "_gcount");
      case SUMMARY -> List.of("_sum", "_count", "_created");
      case UNKNOWN, COUNTER, GAUGE, INFO, STATESET -> List.of();
    };
  }

  /** The metric family of a series: its name without the suffix of its type. */
  private static String familyName(MetricType type, String seriesName) {
    for (String suffix : suffixes(type)) {
      if (seriesName.endsWith(suffix) && seriesName.length() > suffix.length()) {
        return seriesName.substring(0, seriesName.length() - suffix.length());
      }
    }
    return seriesName;
  }
}

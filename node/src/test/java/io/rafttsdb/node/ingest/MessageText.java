package io.rafttsdb.node.ingest;

import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.IntegerHistogram;
import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import java.util.ArrayList;
import java.util.List;

/** What a message of remote write 1.0 says, a line for each sample, exemplar and family. */
public final class MessageText {

  private final List<String> lines = new ArrayList<>();

  private MessageText() {}

  public static List<String> of(byte[] message) throws MalformedMessage {
    MessageText text = new MessageText();
    ProtoReader cursor = new ProtoReader(message, 0, message.length);
    while (cursor.hasMore()) {
      int tag = cursor.tag();
      int end = cursor.lengthDelimitedEnd();
      ProtoReader field = new ProtoReader(message, cursor.position(), end);
      if (tag == 0x0a) {
        text.series(field, cursor.position());
      } else {
        text.metadata(field);
      }
      cursor.moveTo(end);
    }
    return text.lines;
  }

  /** Reads all of it, and fails where it is no message. */
  public static void check(byte[] message) {
    try {
      List<String> _ = of(message);
    } catch (MalformedMessage e) {
      throw new AssertionError(e);
    }
  }

  private void series(ProtoReader field, int start) throws MalformedMessage {
    byte[] message = field.bytes();
    String labels = "";
    while (field.hasMore()) {
      int tag = field.tag();
      int end = field.lengthDelimitedEnd();
      ProtoReader nested = new ProtoReader(message, field.position(), end);
      switch (tag) {
        case 0x0a -> labels = labels(message, start, end);
        case 0x12 -> lines.add(labels + " " + sample(nested));
        case 0x1a -> lines.add(labels + " " + exemplar(nested));
        default -> lines.add(labels + " " + histogram(message, field.position(), end));
      }
      field.moveTo(end);
    }
  }

  private static String labels(byte[] message, int start, int end) throws MalformedMessage {
    try {
      return RawLabels.parse(message, start, end, BudgetScope.unlimited()).toString();
    } catch (BadItem e) {
      return String.valueOf(e.getMessage());
    }
  }

  private static String sample(ProtoReader field) throws MalformedMessage {
    long bits = 0;
    long timestampMs = 0;
    long startMs = 0;
    while (field.hasMore()) {
      switch (field.tag()) {
        case 0x09 -> bits = field.fixed64();
        case 0x10 -> timestampMs = field.varint();
        case MessageSink.PROCESS_MARK -> field.skip(MessageSink.PROCESS_MARK);
        case SampleSource.TAG -> field.skip(SampleSource.TAG);
        case MessageSink.DERIVED -> field.skip(MessageSink.DERIVED);
        default -> startMs = field.varint();
      }
    }
    return value(bits) + " @" + timestampMs + (startMs == 0 ? "" : " from " + startMs);
  }

  private static String value(long bits) {
    return bits == 0x7ff0000000000002L ? "stale" : Double.toString(Double.longBitsToDouble(bits));
  }

  private static String exemplar(ProtoReader field) throws MalformedMessage {
    StringBuilder text = new StringBuilder("# {");
    long bits = 0;
    long timestampMs = 0;
    while (field.hasMore()) {
      switch (field.tag()) {
        case 0x0a -> {
          ProtoReader label = field.message();
          text.append(text.length() > 3 ? "," : "");
          while (label.hasMore()) {
            text.append(label.tag() == 0x0a ? "" : "=").append(label.text());
          }
        }
        case 0x11 -> bits = field.fixed64();
        default -> timestampMs = field.varint();
      }
    }
    return text + "} " + value(bits) + " @" + timestampMs;
  }

  private static String histogram(byte[] message, int start, int end) throws MalformedMessage {
    HistogramDecoder decoder = new HistogramDecoder();
    decoder.read(message, start, end);
    try {
      NativeHistogram histogram = decoder.histogram();
      String text = ((IntegerHistogram) histogram).stripped().toString();
      return text.replaceAll(", customBounds=\\S+", "]")
          + " @"
          + decoder.timestampMs()
          + (decoder.startMs() == 0 ? "" : " from " + decoder.startMs());
    } catch (BadItem e) {
      return String.valueOf(e.getMessage());
    }
  }

  private void metadata(ProtoReader field) throws MalformedMessage {
    String type = "";
    String family = "";
    String help = "";
    String unit = "";
    while (field.hasMore()) {
      switch (field.tag()) {
        case 0x08 -> type = MetricType.orUnknown(field.varint()).toString();
        case 0x12 -> family = field.text();
        case 0x22 -> help = field.text();
        default -> unit = field.text();
      }
    }
    lines.add("# " + type + " " + family + " [" + help + "] [" + unit + "]");
  }
}

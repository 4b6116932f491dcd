package io.rafttsdb.node.ingest.otlp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.ingest.CountingBudget;
import io.rafttsdb.node.ingest.MessageSink;
import io.rafttsdb.node.ingest.MessageText;
import io.rafttsdb.node.ingest.Refusals;
import io.rafttsdb.node.settings.ProtocolSettings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.WriteMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** What is done once for a request or a scope gives the same as doing it for each point. */
final class OtlpShortcutsTest {

  private static final long NOW_MS = 1_700_000_000_000L;

  /** The series to the last byte, the last metadata of each name, and the refusals. */
  private record Result(List<String> series, Map<String, String> metadata, String refusals) {}

  private static Result transcode(byte[] request, ProtocolSettings settings) throws Exception {
    List<byte[]> messages = new ArrayList<>();
    MessageSink sink = messages::add;
    Refusals refusals = new Refusals();
    new OtlpTranscoder(sink, sink, refusals, NOW_MS, settings, RequestBudget.UNLIMITED)
        .transcode(request, request.length);
    Result result = new Result(new ArrayList<>(), new TreeMap<>(), refusals.text());
    for (byte[] message : messages) {
      ProtoReader fields = new ProtoReader(message, 0, message.length);
      while (fields.hasMore()) {
        int tag = fields.tag();
        byte[] field = fields.blob();
        ProtoReader metadata = new ProtoReader(field, 0, field.length);
        if (tag == WriteMessage.SERIES) {
          result.series.add(new String(field, ISO_8859_1));
        } else if (metadata.findField(WriteMessage.METADATA_FAMILY)) {
          result.metadata.put(metadata.text(), new String(field, ISO_8859_1));
        }
      }
    }
    return result;
  }

  @Test
  void aRequestEqualsOneThatAllowsNoShortcut() throws Exception {
    ProtocolSettings switched = ResourceLabelsTest.switchedAt(NOW_MS);
    int series = 0;
    for (int seed = 0; seed < 300; seed++) {
      ProtocolSettings settings =
          List.of(ProtocolSettings.DEFAULT, ResourceLabelsTest.UPGRADED, switched).get(seed % 3);
      Result usual = transcode(new OddOtlp(seed, false).request(NOW_MS), settings);
      Result roundabout = transcode(new OddOtlp(seed, true).request(NOW_MS), settings);
      assertThat(usual).as("seed %d", seed).isEqualTo(roundabout);
      series += usual.series.size();
    }
    assertThat(series).isGreaterThan(5000);
  }

  @Test
  void targetInfoGoesWithTheOtherSeriesIfTheSinkTakesAllOfThem() throws Exception {
    byte[] request = OtlpBodies.counters("requests", 3, NOW_MS, 1);
    for (int samplesMax : new int[] {3, 4}) {
      List<List<String>> messages = new ArrayList<>();
      MessageSink sink =
          new MessageSink() {
            @Override
            public void take(byte[] message) {
              messages.add(linesOf(message));
            }

            @Override
            public boolean takesDerived(long samples) {
              return samples <= samplesMax;
            }
          };
      new OtlpTranscoder(
              sink, sink, new Refusals(), NOW_MS, ProtocolSettings.DEFAULT, RequestBudget.UNLIMITED)
          .transcode(request, request.length);
      assertThat(messages).hasSize(samplesMax == 4 ? 1 : 2);
      assertThat(messages.getLast()).filteredOn(line -> line.contains("target_info")).hasSize(1);
    }
  }

  private static List<String> linesOf(byte[] message) {
    try {
      return MessageText.of(message);
    } catch (ProtoReader.MalformedMessage e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void repeatsFindOnlyEqualPartsAndStayWithinTheirLimit() {
    SplittableRandom random = new SplittableRandom(1);
    byte[] request = new byte[1 << 16];
    for (int i = 0; i < request.length; i++) {
      request[i] = (byte) random.nextInt('a', 'c');
    }
    Repeats<String> repeats = new Repeats<>(new BudgetScope(new CountingBudget(1 << 20)));
    repeats.moveTo(request, request.length);
    int found = 0;
    for (int i = 0; i < 20_000; i++) {
      int length = random.nextInt(20);
      int start = random.nextInt(request.length - length);
      String part = new String(request, start, length, UTF_8);
      String known = repeats.find(start, start + length);
      if (known == null) {
        repeats.keep(start, start + length, part, 1000);
      } else {
        assertThat(known).isEqualTo(part);
        found++;
      }
    }
    assertThat(found).isGreaterThan(2000);
  }
}

package io.rafttsdb.node.ingest;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/** Requests that repeat a few series, to compare a transcoder with and without a cache. */
public final class RepeatedTexts {

  /** Transcodes one request, whose parameters are fixed. */
  @FunctionalInterface
  public interface Request {
    void transcode(byte[] text, LabelCache cache, MessageSink messages, Refusals refusals)
        throws Exception;
  }

  private final SplittableRandom random;

  public RepeatedTexts(SplittableRandom random) {
    this.random = random;
  }

  public String oneOf(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** Mostly the text as it is; else with one of the signs put in, or a character left out. */
  public String damaged(String text, String signs) {
    if (text.isEmpty() || random.nextInt(5) > 0) {
      return text;
    }
    int at = random.nextInt(text.length());
    String added = random.nextInt(4) == 0 ? "" : "" + signs.charAt(random.nextInt(signs.length()));
    return text.substring(0, at) + added + text.substring(at + random.nextInt(2));
  }

  /**
   * Each line is a series and a rest. A character stands for a byte, so that it can be invalid
   * UTF-8.
   */
  public void assertThatACacheChangesNothing(
      Supplier<String> series, Supplier<String> rests, Supplier<Request> requests)
      throws Exception {
    List<String> known = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      known.add(series.get());
    }
    LabelCache cache = new LabelCache(1 << 20);
    int messages = 0;
    for (int round = 0; round < 300; round++) {
      StringBuilder text = new StringBuilder();
      int next = random.nextInt(known.size());
      for (int lines = random.nextInt(12); lines > 0; lines--) { // few, so that all errors are told
        next = (next + (random.nextBoolean() ? 1 : random.nextInt(known.size()))) % known.size();
        text.append(known.get(next)).append(rests.get());
      }
      byte[] bytes = text.toString().getBytes(ISO_8859_1);
      Request request = requests.get();
      List<String> plain = outcome(request, bytes, new LabelCache(0));
      assertThat(outcome(request, bytes, cache)).as("%s", text).isEqualTo(plain);
      messages += plain.size() - 1;
    }
    assertThat(messages).isGreaterThan(100);
    assertThat(cache.bytes()).isGreaterThan(LabelCache.PAGE_BYTES);
  }

  /** {@link CheckedWrite#transcode}, where a cache that is empty or full must change nothing. */
  public static boolean check(byte[] text, Request request) throws Exception {
    return CheckedWrite.transcode((messages, refusals) -> {
      LabelCache cache = new LabelCache(1 << 20);
      List<String> plain = outcome(request, text, new LabelCache(0));
      assertThat(outcome(request, text, cache)).isEqualTo(plain);
      assertThat(outcome(request, text, cache)).isEqualTo(plain);
      request.transcode(text, cache, messages, refusals);
    });
  }

  private static List<String> outcome(Request request, byte[] text, LabelCache cache)
      throws Exception {
    List<String> outcome = new ArrayList<>();
    Refusals refusals = new Refusals();
    request.transcode(
        text, cache, message -> outcome.add(HexFormat.of().formatHex(message)), refusals);
    outcome.add(refusals.count() + " " + refusals.text() + " " + refusals.warnings());
    return outcome;
  }
}

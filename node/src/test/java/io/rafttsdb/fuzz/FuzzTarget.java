package io.rafttsdb.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.stream.Stream;

/** A parser, and the checks of what it makes of any input. It keeps nothing between inputs. */
public interface FuzzTarget {

  /** The time of every request, so that an input always takes the same path. */
  long NOW_MS = 1_700_000_000_000L;

  /**
   * Catches only the parser's documented refusals. Whatever else is thrown is a finding.
   *
   * @return whether the input was accepted, with nothing refused
   */
  boolean run(byte[] input) throws Exception;

  /** Valid inputs that the fuzzer starts from. */
  List<byte[]> seeds() throws Exception;

  /** Pieces of the syntax that the fuzzer inserts. */
  default List<String> dictionary() {
    return List.of();
  }

  static List<byte[]> texts(String... texts) {
    return Stream.of(texts).map(text -> text.getBytes(UTF_8)).toList();
  }

  static List<String> words(String text) {
    return List.of(text.strip().split("\\s+"));
  }
}

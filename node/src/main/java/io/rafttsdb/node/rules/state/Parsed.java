package io.rafttsdb.node.rules.state;

import io.rafttsdb.storage.api.KeyValue;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Function;

/**
 * Caches the parsed form of stored values, which are read several times a second. An entry stays as
 * long as the storage holds its value.
 */
public final class Parsed<T> {
  private final Map<KeyValue, T> known = Collections.synchronizedMap(new WeakHashMap<>());
  private final Function<KeyValue, T> parser;

  public Parsed(Function<KeyValue, T> parser) {
    this.parser = parser;
  }

  public T of(KeyValue value) {
    return known.computeIfAbsent(value, parser);
  }
}

package io.rafttsdb.storage.model;

import java.util.AbstractList;
import java.util.Objects;
import java.util.RandomAccess;
import java.util.function.IntFunction;

/**
 * An unmodifiable list whose elements are made anew on each access. Large selections are kept in
 * arrays behind such a list, because objects per series that live as long as the query are copied
 * by every garbage collection, and a larger query also sees more collections.
 */
public final class ComputedList<T> extends AbstractList<T> implements RandomAccess {

  private final int size;
  private final IntFunction<T> elements;

  public ComputedList(int size, IntFunction<T> elements) {
    this.size = size;
    this.elements = elements;
  }

  @Override
  public T get(int index) {
    return elements.apply(Objects.checkIndex(index, size));
  }

  @Override
  public int size() {
    return size;
  }
}

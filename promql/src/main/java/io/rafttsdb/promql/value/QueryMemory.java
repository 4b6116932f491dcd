package io.rafttsdb.promql.value;

/**
 * The memory pool of queries. A query reserves before it allocates, at least a megabyte at a time,
 * from its own thread and its helpers. What is still reserved at the end is held by the result, and
 * the pool's owner releases it.
 */
public interface QueryMemory {

  /** No limit; for tests, and where nothing else competes for memory. */
  QueryMemory UNBOUNDED =
      new QueryMemory() {
        @Override
        public void reserve(long bytes) {}

        @Override
        public void release(long bytes) {}
      };

  /**
   * Reserves memory without waiting, since queries could deadlock on each other. Throws if there is
   * not enough; the exception ends the query and reaches its caller.
   */
  void reserve(long bytes);

  void release(long bytes);
}

package io.rafttsdb.storage.model;

/**
 * The memory and time that one request may use. It is handed down to all code whose cost grows with
 * the input or the data. Both checks throw an unchecked exception, which ends the request and must
 * reach its caller. Implementations are thread-safe.
 */
public interface RequestBudget {

  /** No limits; for tests, and for background work whose size is bounded in another way. */
  RequestBudget UNLIMITED =
      new RequestBudget() {
        @Override
        public void charge(long bytes) {}

        @Override
        public void release(long bytes) {}

        @Override
        public void checkDeadline() {}
      };

  /**
   * Accounts for memory that is about to be allocated. It never waits, since requests could then
   * deadlock on each other. What is not released is given back when the request ends.
   */
  void charge(long bytes);

  void release(long bytes);

  /** Throws if the request has timed out or was cancelled. Long loops call it now and then. */
  void checkDeadline();
}

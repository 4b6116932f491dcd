package io.rafttsdb.jepsen.workload;

/** A client with at most one operation under way. */
interface Worker {

  /** Does the next operation and records it. */
  void step() throws InterruptedException;
}

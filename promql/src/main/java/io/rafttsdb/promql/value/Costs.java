package io.rafttsdb.promql.value;

/** Where a part of a query reports its memory and work. Either call may throw to end the query. */
public interface Costs {

  /** Accounts for memory that is about to be allocated or, if negative, was freed. */
  void add(long bytes);

  /** Counts work towards the next check of the deadline; a unit is about one float sample. */
  void work(long amount);
}

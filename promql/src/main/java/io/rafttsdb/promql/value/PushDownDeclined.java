package io.rafttsdb.promql.value;

/**
 * The shards' aggregates might not add up to the right result. The caller must release the query's
 * memory, and evaluate it again from plain selections.
 */
@SuppressWarnings("serial") // never serialized
public final class PushDownDeclined extends RuntimeException {
  public PushDownDeclined(String reason) {
    super(reason, null, false, false);
  }
}

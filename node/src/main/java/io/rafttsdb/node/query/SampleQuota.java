package io.rafttsdb.node.query;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.storage.api.TenantLimit;

/** A tenant's limit on the samples of one read. Not thread-safe. */
final class SampleQuota {

  private final String tenant;
  private final long max;
  private long taken;

  /** A {@code max} of 0 is no limit. */
  SampleQuota(String tenant, long max) {
    this.tenant = tenant;
    this.max = max == 0 ? Long.MAX_VALUE : max;
  }

  long max() {
    return max;
  }

  /** Counts samples of an answer that no query engine computes. */
  void take(long samples) {
    taken += samples;
    if (taken > max) {
      throw new ApiError(
              ApiError.Type.EXECUTION,
              "the answer would have too many samples: "
                  + this
                  + "; ask for fewer series or a shorter time")
          .unchecked();
    }
  }

  @Override
  public String toString() {
    return TenantLimit.QUERY_SAMPLES.setting() + " is " + max + " for tenant " + tenant;
  }
}

package io.rafttsdb.node.cluster.messages;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.rafttsdb.raft.check.DigestReport;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A {@link DigestReport} between nodes. */
public record DigestAnswer(
    long appliedIndex, boolean verified, @JsonInclude(NON_NULL) @Nullable Long digest) {

  public static DigestAnswer of(DigestReport report) {
    return new DigestAnswer(
        report.appliedIndex(),
        report.isVerified(),
        report.digest().isPresent() ? report.digest().getAsLong() : null);
  }

  DigestReport report() {
    return new DigestReport(
        appliedIndex, digest == null ? OptionalLong.empty() : OptionalLong.of(digest), verified);
  }
}

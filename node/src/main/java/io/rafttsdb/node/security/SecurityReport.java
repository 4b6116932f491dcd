package io.rafttsdb.node.security;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The security files that a node has loaded, as its status shows them.
 *
 * @param users a checksum that order and comments do not change
 * @param authorities a checksum of each trusted CA, the newest last
 * @param issuer the one that has signed this node's certificate; empty if none has
 * @param flaw why other nodes refuse the certificate in force; else empty
 * @param expiresMs the first end among the node's certificate, its chain and its CA
 * @param isReloading whether a file has changed, and has not been tried yet
 * @param problems why changed files are not in force
 */
public record SecurityReport(
    String users,
    List<String> authorities,
    String issuer,
    String flaw,
    long expiresMs,
    @JsonProperty("reloading") boolean isReloading,
    List<String> problems,
    List<Rotation> rotations) {

  /**
   * {@code oldUsedAgoMs} is null if this node has not seen the old secret since the rotation or the
   * node began.
   */
  public record Rotation(String user, long oldRequests, @Nullable Long oldUsedAgoMs) {}

  /** Why the node would not come back from a restart; empty if it would. */
  public Optional<String> fault() {
    return problems.stream().findFirst().or(() -> Optional.of(flaw).filter(why -> !why.isEmpty()));
  }

  /** 48 bits, which a metric holds exactly. */
  static String checksum(Stream<String> entries) {
    return User.hash(entries.sorted().distinct().collect(Collectors.joining("\n")))
        .substring(0, 12);
  }
}

package io.rafttsdb.storage.api;

import java.util.Optional;

/**
 * Why a request or a command is not carried out. A check returns an {@code Optional<Refusal>},
 * which is empty if it passes.
 *
 * @param reason for the sender or the operator to read
 */
public record Refusal(String reason) {

  /** The result of a check that failed. */
  public static Optional<Refusal> because(String reason) {
    return Optional.of(new Refusal(reason));
  }

  @Override
  public String toString() {
    return reason;
  }
}

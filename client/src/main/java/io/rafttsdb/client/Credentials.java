package io.rafttsdb.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * How a client authenticates: a header on every request. Over {@code http} it is sent in clear
 * text. This class never prints the secret.
 */
public final class Credentials {

  /** Nothing is sent. */
  public static final Credentials NONE = new Credentials("none", Optional::empty);

  private final String description;
  private final Supplier<Optional<String>> header;

  private Credentials(String description, Supplier<Optional<String>> header) {
    this.description = description;
    this.header = header;
  }

  /**
   * Basic authentication.
   *
   * @param user without a colon
   */
  public static Credentials basic(String user, String password) {
    if (user.indexOf(':') >= 0) {
      throw new IllegalArgumentException(
          "the user " + user + " is invalid: a user name must not contain a colon");
    }
    String pair = Base64.getEncoder().encodeToString((user + ":" + password).getBytes(UTF_8));
    return new Credentials("basic, user " + user, () -> Optional.of("Basic " + pair));
  }

  /** A bearer token. */
  public static Credentials bearer(String token) {
    return bearer(() -> token);
  }

  /**
   * A bearer token that changes.
   *
   * @param token called before every attempt, on any thread
   */
  public static Credentials bearer(Supplier<String> token) {
    return new Credentials("bearer", () -> Optional.of("Bearer " + token.get()));
  }

  /** Value of the header {@code Authorization}; empty if none is sent. */
  Optional<String> header() {
    return header.get();
  }

  @Override
  public String toString() {
    return description;
  }
}

package io.rafttsdb.node.http;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Who has made a request. The agent, and an address before "via", are the client's own claims.
 *
 * @param user empty without users; after a wrong secret, the user that was named
 * @param label the user's as {@code NAME=VALUE}, or empty
 */
public record Caller(String user, String label, String address, String agent) {

  private static final int CLAIM_CHARS_MAX = 100;

  public static Caller of(HttpRequest request) {
    return of(
        request.client().pass(),
        request.client().address(),
        request.header("x-forwarded-for"),
        request.header("user-agent"));
  }

  static Caller of(
      AccessCheck.Pass pass,
      String address,
      @Nullable String forwardedFor,
      @Nullable String agent) {
    return new Caller(
        pass.user(),
        Objects.toString(pass.label(), ""),
        forwardedFor == null ? address : claim(forwardedFor) + " via " + address,
        claim(agent));
  }

  /** A header's value, short enough to keep. */
  public static String claim(@Nullable String header) {
    return header == null ? "" : shortened(header, CLAIM_CHARS_MAX);
  }

  public static String shortened(String text, int charsMax) {
    return text.length() <= charsMax
        ? text
        : text.substring(0, charsMax - (Character.isLowSurrogate(text.charAt(charsMax)) ? 1 : 0))
            + "...";
  }

  /** The user and its label, as far as it has them. */
  public String who() {
    return (user + " " + label).strip();
  }

  @Override
  public String toString() {
    return (user.isEmpty() ? "" : "user ")
        + (who().isEmpty() ? "" : who() + " at ")
        + address
        + (agent.isEmpty() ? "" : " (" + agent + ")");
  }
}

package io.rafttsdb.node.http;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.util.regex.Pattern;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Secures a server on an untrusted network: TLS with optional client certificates, and an access
 * check of every request.
 *
 * @param key provides the server's certificate; consulted for each new connection
 * @param trust accepts the client certificates of nodes; any other certificate ends the connection
 */
public record ServerSecurity(
    X509ExtendedKeyManager key, X509ExtendedTrustManager trust, AccessCheck access) {

  SslContext tls() throws IOException {
    return SslContextBuilder.forServer(key)
        .trustManager(trust)
        .clientAuth(ClientAuth.OPTIONAL)
        .sslProvider(SslProvider.JDK)
        .build();
  }

  /**
   * Authorizes a request by its head, so that a refusal is sent before the body is read. Called on
   * the event loops; must not block.
   */
  @FunctionalInterface
  public interface AccessCheck {

    /**
     * Whether a request may pass, and to which series.
     *
     * @param path as it was sent, without parameters
     * @param authorization the header's value, or the URL's credentials in that form; null if none
     * @param isNode whether the client has shown the certificate of a node
     */
    Decision check(String method, String path, @Nullable String authorization, boolean isNode);

    sealed interface Decision {}

    /** The request may pass; with a label, only to the series that have it. */
    record Pass(@Nullable UserLabel label) implements Decision {
      public static final Pass TO_ALL = new Pass(null);
    }

    /** An access check gives 401 for an unknown user, 403 for one who lacks the permission. */
    record Refusal(int status, String reason) implements Decision {}
  }

  /**
   * The label that a user is restricted to, such as {@code tenant=x}. The user reads only series
   * with this label, and it is added to everything the user writes.
   */
  public record UserLabel(String name, String value) {

    private static final Pattern NAME = Pattern.compile("[a-zA-Z_][a-zA-Z0-9_]{0,62}");
    private static final Pattern VALUE = Pattern.compile("[^\\s\\p{Cntrl}]{1,128}");

    public UserLabel {
      if (!NAME.matcher(name).matches()
          || name.startsWith("__")
          || !VALUE.matcher(value).matches()) {
        throw new IllegalArgumentException(
            ("expected a label such as tenant=x, a name of letters, digits and '_' that does not"
                    + " begin with \"__\", and a value without spaces, got \"")
                + (name + "=" + value + "\""));
      }
    }

    /** Reads {@code tenant=x}. */
    public static UserLabel parse(String text) {
      int equals = text.indexOf('=');
      return new UserLabel(text.substring(0, Math.max(0, equals)), text.substring(equals + 1));
    }

    /** As {@link #parse} reads it. */
    @Override
    public String toString() {
      return name + "=" + value;
    }
  }
}

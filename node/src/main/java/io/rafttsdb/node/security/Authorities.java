package io.rafttsdb.node.security;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/** Trust in the certificate authorities of a PEM file. */
public final class Authorities {

  /** For key stores that never leave memory. */
  static final char[] NO_PASSWORD = {};

  private Authorities() {}

  /** A client context that trusts the CAs in a PEM file and presents no certificate. */
  public static SSLContext client(Path file) throws IOException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {trust(file)}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException(
          "the CA certificates in " + file + " can't be used: " + e.getMessage(), e);
    }
  }

  public static X509ExtendedTrustManager trust(Path file)
      throws IOException, GeneralSecurityException {
    KeyStore authorities = emptyStore();
    for (X509Certificate authority : Pem.certificates(file)) {
      // Not keyed by subject, which an old and a new CA may share.
      authorities.setCertificateEntry(Integer.toString(authorities.size()), authority);
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(authorities);
    return only(factory.getTrustManagers(), X509ExtendedTrustManager.class);
  }

  static boolean hasSigned(X509Certificate authority, X509Certificate certificate) {
    try {
      certificate.verify(authority.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /** The JDK's factories return one manager of each type. */
  static <T> T only(Object[] managers, Class<T> kind) {
    return Arrays.stream(managers)
        .filter(kind::isInstance)
        .map(kind::cast)
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("the JDK did not provide a " + kind));
  }

  static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, NO_PASSWORD);
    return store;
  }
}

package io.rafttsdb.node.security;

import io.rafttsdb.node.config.NodeConfig.SecurityFiles;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.function.LongSupplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A node's own certificate, and the CAs with which it verifies other nodes. New connections use the
 * current contents of the files. Thread-safe.
 */
final class NodeKeys {

  private static final String ALIAS = "node";

  private record Loaded(
      X509ExtendedKeyManager key, X509ExtendedTrustManager trust, Instant expiry) {}

  private final ReloadedFiles<Loaded> files;
  private final X509ExtendedKeyManager key = new ReloadedKey();
  private final X509ExtendedTrustManager trust = new ReloadedTrust();

  NodeKeys(SecurityFiles where, LongSupplier nanos) throws IOException {
    this.files =
        new ReloadedFiles<>(
            List.of(where.certificate(), where.privateKey(), where.nodeAuthorities()),
            () -> load(where),
            nanos);
  }

  private static Loaded load(SecurityFiles where) throws IOException {
    List<X509Certificate> chain = Pem.certificates(where.certificate());
    PrivateKey key = Pem.privateKey(where.privateKey());
    try {
      requirePair(where, key, chain.getFirst().getPublicKey());
      KeyStore own = Authorities.emptyStore();
      own.setKeyEntry(ALIAS, key, Authorities.NO_PASSWORD, chain.toArray(X509Certificate[]::new));
      KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509"); // keeps the alias
      keys.init(own, Authorities.NO_PASSWORD);
      return new Loaded(
          Authorities.only(keys.getKeyManagers(), X509ExtendedKeyManager.class),
          Authorities.trust(where.nodeAuthorities()),
          chain.getFirst().getNotAfter().toInstant());
    } catch (GeneralSecurityException e) {
      throw new IOException("the certificates can't be used: " + e.getMessage(), e);
    }
  }

  /** With a mismatched key, every handshake would fail without a useful message. */
  private static void requirePair(SecurityFiles where, PrivateKey key, PublicKey certified)
      throws GeneralSecurityException, IOException {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          default -> "EdDSA";
        };
    byte[] text = {1, 2, 3};
    Signature signature = Signature.getInstance(algorithm);
    signature.initSign(key);
    signature.update(text);
    byte[] signed = signature.sign();
    boolean fits = key.getAlgorithm().equals(certified.getAlgorithm());
    if (fits) {
      signature.initVerify(certified);
      signature.update(text);
      fits = signature.verify(signed);
    }
    if (!fits) {
      throw new IOException(
          where.privateKey() + " is not the key of the certificate in " + where.certificate());
    }
  }

  Instant expiry() {
    return files.get().expiry;
  }

  X509ExtendedKeyManager key() {
    return key;
  }

  X509ExtendedTrustManager trust() {
    return trust;
  }

  SSLContext ofClient() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {key}, new TrustManager[] {trust}, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JVM does not support TLS", e);
    }
  }

  /** Delegates to the current key, so that new connections use a renewed certificate. */
  private final class ReloadedKey extends X509ExtendedKeyManager {

    @Override
    public String @Nullable [] getClientAliases(String type, Principal @Nullable [] issuers) {
      return files.get().key.getClientAliases(type, issuers);
    }

    @Override
    public @Nullable String chooseClientAlias(
        String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
      return files.get().key.chooseClientAlias(types, issuers, socket);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
        String[] types, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
      return files.get().key.chooseEngineClientAlias(types, issuers, engine);
    }

    @Override
    public String @Nullable [] getServerAliases(String type, Principal @Nullable [] issuers) {
      return files.get().key.getServerAliases(type, issuers);
    }

    @Override
    public @Nullable String chooseServerAlias(
        String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
      return files.get().key.chooseServerAlias(type, issuers, socket);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
        String type, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
      return files.get().key.chooseEngineServerAlias(type, issuers, engine);
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
      return files.get().key.getCertificateChain(alias);
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
      return files.get().key.getPrivateKey(alias);
    }
  }

  /** Delegates to the current CAs. */
  private final class ReloadedTrust extends X509ExtendedTrustManager {

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      files.get().trust.checkClientTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      files.get().trust.checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      files.get().trust.checkClientTrusted(chain, type, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      files.get().trust.checkServerTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      files.get().trust.checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      files.get().trust.checkServerTrusted(chain, type, engine);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return files.get().trust.getAcceptedIssuers();
    }
  }
}

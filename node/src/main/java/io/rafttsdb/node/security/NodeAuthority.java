package io.rafttsdb.node.security;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The CA that signs the certificates of a cluster's nodes. Its directory holds {@code
 * authority.p12} with the private key, {@code authority.crt} for nodes and clients, and two files
 * per node. It runs keytool, which ships with every JVM, because the JDK has no API to issue
 * certificates. Not thread-safe.
 */
public final class NodeAuthority {

  private static final String NAME = "authority";
  private static final int AUTHORITY_DAYS = 3650;
  private static final int NODE_DAYS = 730;

  /** keytool requires a password; what protects the store is its file permissions. */
  private static final String PASSWORD = "raft-tsdb";

  private static final List<String> HERE = List.of("localhost", "127.0.0.1");
  private static final Pattern HOST = Pattern.compile("[A-Za-z0-9.:*-]{1,253}");
  private static final Pattern IP = Pattern.compile("[0-9.]+|.*:.*");

  private final Path directory;

  private NodeAuthority(Path directory) {
    this.directory = directory;
  }

  /** Opens the CA in a directory, creating it if there is none. */
  public static NodeAuthority in(Path directory) throws IOException, InterruptedException {
    Files.createDirectories(directory);
    NodeAuthority authority = new NodeAuthority(directory);
    if (!Files.exists(authority.store())) {
      if (Files.exists(authority.certificate())) {
        throw new IOException(
            authority.certificate()
                + " exists, but its signing key "
                + authority.store()
                + " is missing: restore it, or use an empty directory to create a new"
                + " certificate authority");
      }
      authority.make();
    }
    return authority;
  }

  public static boolean isIn(Path directory) {
    return Files.exists(new NodeAuthority(directory).store());
  }

  /**
   * Begins a change of the CA: a new one signs from now on, and {@link #certificate()} has both.
   */
  public void replace() throws IOException, InterruptedException {
    if (isChanging()) {
      throw new IOException(
          certificate()
              + " already has two CAs: end that change with --renew and --drop-old-authority");
    }
    make();
  }

  public boolean isChanging() throws IOException {
    return Pem.certificates(certificate()).size() > 1;
  }

  /** Ends a change of the CA: {@link #certificate()} then has only the new one. */
  public void dropOld() throws IOException {
    write(certificate(), signerAsPem());
  }

  /** The CA that signs; during a change, the new one. */
  public String signerAsPem() throws IOException {
    try {
      return Pem.text("CERTIFICATE", signer().getEncoded());
    } catch (CertificateException e) {
      throw new IOException(store() + " is damaged: " + FailureText.of(e), e);
    }
  }

  /** Whether the CA that signs now has made this certificate. */
  public boolean hasSigned(Path certificate) throws IOException {
    return Authorities.hasSigned(signer(), Pem.certificates(certificate).getFirst());
  }

  /** Whether a file has one of the CAs of {@link #certificate()}. */
  public boolean isAmong(Path authorities) throws IOException {
    return !Collections.disjoint(Pem.certificates(authorities), Pem.certificates(certificate()));
  }

  private X509Certificate signer() throws IOException {
    try {
      return (X509Certificate) open(store()).getCertificate(NAME);
    } catch (GeneralSecurityException e) {
      throw new IOException(store() + " is damaged: " + FailureText.of(e), e);
    }
  }

  /** The host names and IP addresses for which a certificate is valid. */
  public static List<String> hostsOf(Path certificate) throws IOException {
    try {
      var names = Pem.certificates(certificate).getFirst().getSubjectAlternativeNames();
      return names == null
          ? List.of()
          : names.stream().map(name -> String.valueOf(name.get(1))).toList();
    } catch (CertificateException e) {
      throw new IOException(certificate + " is damaged: " + FailureText.of(e), e);
    }
  }

  /** Holds the CA's private key: anyone with this file can impersonate a node. */
  public Path store() {
    return directory.resolve(NAME + ".p12");
  }

  /** The CA certificate, with which nodes and clients verify nodes. */
  public Path certificate() {
    return directory.resolve(NAME + ".crt");
  }

  public Path certificate(String node) {
    return directory.resolve(node + ".crt");
  }

  public Path privateKey(String node) {
    return directory.resolve(node + ".key");
  }

  private void make() throws IOException, InterruptedException {
    Path hidden = Files.createTempDirectory(directory, NAME);
    try {
      Path store = hidden.resolve("store");
      keytool(
          store,
          NAME,
          AUTHORITY_DAYS,
          List.of("-ext", "bc:critical=ca:true", "-ext", "ku:critical=keyCertSign,cRLSign"));
      String before =
          Files.exists(certificate()) ? TextInput.readFile(certificate()).strip() + "\n" : "";
      write(
          certificate(),
          before + Pem.text("CERTIFICATE", open(store).getCertificate(NAME).getEncoded()));
      Files.setPosixFilePermissions(store, PosixFilePermissions.fromString("rw-------"));
      Files.move(store, store(), StandardCopyOption.ATOMIC_MOVE);
    } catch (GeneralSecurityException e) {
      throw new IOException("creating the certificate authority failed: " + e.getMessage(), e);
    } finally {
      delete(hidden);
    }
  }

  /**
   * Writes a new certificate and private key for a node, replacing any existing ones, and returns
   * the expiry. {@code hosts} are the node's DNS names and IP addresses; localhost and 127.0.0.1
   * are always added.
   */
  public Instant certify(String node, List<String> hosts) throws IOException, InterruptedException {
    MemberAddress.checkName(node);
    if (node.equals(NAME)) {
      throw new IllegalArgumentException(
          "a node cannot be called "
              + NAME
              + ": the files of the certificate authority have that name");
    }
    Set<String> all = new LinkedHashSet<>(hosts);
    all.addAll(HERE);
    Path hidden = Files.createTempDirectory(directory, node);
    try {
      Path store = Files.copy(store(), hidden.resolve("store"));
      List<String> extensions = new ArrayList<>(List.of("-signer", NAME));
      extensions.addAll(List.of("-ext", "san=" + alternatives(all)));
      extensions.addAll(List.of("-ext", "eku=serverAuth,clientAuth"));
      extensions.addAll(List.of("-ext", "ku:critical=digitalSignature"));
      keytool(store, node, NODE_DAYS, extensions);
      KeyStore made = open(store);
      X509Certificate certificate = (X509Certificate) made.getCertificate(node);
      byte[] key = made.getKey(node, PASSWORD.toCharArray()).getEncoded();
      write(certificate(node), Pem.text("CERTIFICATE", certificate.getEncoded()));
      write(privateKey(node), Pem.text("PRIVATE KEY", key));
      return certificate.getNotAfter().toInstant();
    } catch (GeneralSecurityException e) {
      throw new IOException("creating the certificate failed: " + e.getMessage(), e);
    } finally {
      delete(hidden);
    }
  }

  private static String alternatives(Set<String> hosts) {
    return hosts.stream()
        .map(host -> {
          if (!HOST.matcher(host).matches()) {
            throw new IllegalArgumentException("\"" + host + "\" is not a host name or IP address");
          }
          return (IP.matcher(host).matches() ? "ip:" : "dns:") + host;
        })
        .collect(Collectors.joining(","));
  }

  private static KeyStore open(Path store) throws IOException, GeneralSecurityException {
    KeyStore opened = KeyStore.getInstance("PKCS12");
    try (InputStream in = Files.newInputStream(store)) {
      opened.load(in, PASSWORD.toCharArray());
    }
    return opened;
  }

  private static void keytool(Path store, String name, int days, List<String> more)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.add("-J-XX:TieredStopAtLevel=1"); // too short-lived to gain from C2
    command.addAll(List.of("-genkeypair", "-alias", name, "-dname", "CN=" + name));
    command.addAll(List.of("-keyalg", "EC", "-groupname", "secp256r1"));
    command.addAll(List.of("-startdate", "-1H")); // a node's clock may be behind this one
    command.addAll(List.of("-validity", Integer.toString(days)));
    command.addAll(List.of("-storetype", "PKCS12", "-storepass", PASSWORD));
    command.addAll(List.of("-keystore", store.toString()));
    command.addAll(more);
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    int code = process.waitFor();
    if (code != 0) {
      throw new IOException("keytool failed with exit code " + code + ": " + output);
    }
  }

  /** Writes PEM; a private key is readable only by its owner. */
  private void write(Path file, String pem) throws IOException {
    Path written = Files.createTempFile(directory, file.getFileName().toString(), ".tmp");
    Files.writeString(written, pem, US_ASCII);
    if (!pem.contains("PRIVATE KEY")) {
      Files.setPosixFilePermissions(written, PosixFilePermissions.fromString("rw-r--r--"));
    }
    Files.move(written, file, REPLACE_EXISTING);
  }

  private static void delete(Path directory) throws IOException {
    Files.deleteIfExists(directory.resolve("store"));
    Files.delete(directory);
  }
}

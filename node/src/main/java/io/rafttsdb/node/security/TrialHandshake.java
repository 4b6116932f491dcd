package io.rafttsdb.node.security;

import io.rafttsdb.storage.api.FailureText;
import java.nio.ByteBuffer;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Checks a node's certificate as its peers will: by a handshake in memory, with it on both sides.
 */
final class TrialHandshake {

  private static final int FLIGHT_BYTES_MAX = 128 << 10;
  private static final int STEPS_MAX = 100;

  private TrialHandshake() {}

  /**
   * Why a peer with the same CAs would fail to connect to one of the hosts, or refuse this node as
   * a client.
   */
  static Optional<String> flaw(SSLContext context, List<String> hosts) {
    try {
      run(context, null);
      for (String host : hosts) {
        run(context, host);
      }
      return Optional.empty();
    } catch (SSLException e) {
      return Optional.of(reason(e));
    }
  }

  /** The JDK's own messages name its classes. */
  static String reason(Throwable failure) {
    return switch (failure) {
      case CertPathValidatorException invalid
          when invalid.getReason() == BasicReason.EXPIRED
              || invalid.getReason() == BasicReason.NOT_YET_VALID ->
          "it has expired, or is not valid yet";
      case CertPathValidatorException _, CertPathBuilderException _ ->
          "no CA of node-authorities has signed it";
      default -> failure.getCause() == null ? FailureText.of(failure) : reason(failure.getCause());
    };
  }

  private static void run(SSLContext context, @Nullable String host) throws SSLException {
    SSLEngine server = context.createSSLEngine();
    server.setUseClientMode(false);
    server.setNeedClientAuth(true);
    SSLEngine client = context.createSSLEngine(host, -1); // without a port, nothing is resumed
    client.setUseClientMode(true);
    SSLParameters parameters = client.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm(host == null ? null : "HTTPS");
    client.setSSLParameters(parameters);
    client.beginHandshake();
    server.beginHandshake();
    ByteBuffer toServer = ByteBuffer.allocate(FLIGHT_BYTES_MAX);
    ByteBuffer toClient = ByteBuffer.allocate(FLIGHT_BYTES_MAX);
    for (int steps = 0; server.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING; steps++) {
      if (steps == STEPS_MAX) {
        throw new SSLException("a handshake with it does not end");
      }
      step(client, toClient, toServer);
      step(server, toServer, toClient);
    }
  }

  /** A failure in a task is thrown by the wrap that follows it. */
  private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
    var _ =
        engine.unwrap(
            in.flip(), ByteBuffer.allocate(engine.getSession().getApplicationBufferSize()));
    in.compact();
    for (Runnable task = engine.getDelegatedTask();
        task != null;
        task = engine.getDelegatedTask()) {
      task.run();
    }
    var _ = engine.wrap(ByteBuffer.allocate(0), out);
  }
}

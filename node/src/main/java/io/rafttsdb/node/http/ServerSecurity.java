package io.rafttsdb.node.http;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.util.function.Predicate;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Secures a server on an untrusted network: TLS with optional client certificates, and an access
 * check of every request.
 *
 * @param key provides the server's certificate; consulted for each new connection
 * @param trust accepts the client certificates of nodes; any other certificate ends the connection
 * @param isTrusted whether an open connection's certificate would still be accepted
 */
public record ServerSecurity(
    X509ExtendedKeyManager key,
    X509ExtendedTrustManager trust,
    Predicate<SSLSession> isTrusted,
    AccessCheck access) {

  /**
   * Only a client that does not offer HTTP/1.1 gets HTTP/2, as those of gRPC's libraries. Go's
   * clients and browsers offer both, and stay with HTTP/1.1. So does the OkHttp of OpenTelemetry's
   * Java SDK, which then makes its gRPC calls over that.
   */
  SslContext tls() throws IOException {
    return SslContextBuilder.forServer(key)
        .applicationProtocolConfig(
            new ApplicationProtocolConfig(
                ApplicationProtocolConfig.Protocol.ALPN,
                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                ApplicationProtocolNames.HTTP_1_1,
                ApplicationProtocolNames.HTTP_2))
        .trustManager(trust)
        .clientAuth(ClientAuth.OPTIONAL)
        .sslProvider(SslProvider.JDK)
        .build();
  }
}

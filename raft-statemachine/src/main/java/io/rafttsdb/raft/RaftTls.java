package io.rafttsdb.raft;

import java.util.function.LongSupplier;
import java.util.function.Predicate;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Mutual TLS for Raft traffic: every node presents a certificate, as client and as server.
 *
 * @param key this node's certificate for both roles; consulted on each new connection
 * @param trust decides whether a certificate is a node's; consulted on each new connection
 * @param isTrusted whether an open connection's certificate would still be accepted
 * @param generation changes with the certificate or the CAs
 */
public record RaftTls(
    X509ExtendedKeyManager key,
    X509ExtendedTrustManager trust,
    Predicate<SSLSession> isTrusted,
    LongSupplier generation) {}

package io.rafttsdb.raft;

import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Mutual TLS for Raft traffic: every node presents a certificate, as client and as server.
 *
 * @param key this node's certificate for both roles; consulted on each new connection
 * @param trust decides whether a certificate is a node's; consulted on each new connection
 */
public record RaftTls(X509ExtendedKeyManager key, X509ExtendedTrustManager trust) {}

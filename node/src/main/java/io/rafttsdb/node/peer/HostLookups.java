package io.rafttsdb.node.peer;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Resolves the members' host names without blocking the caller. A name has at most one lookup at a
 * time, on its own thread, so a hanging one delays no other. The JDK caches the results.
 */
final class HostLookups {

  private final Map<String, CompletableFuture<InetAddress>> running = new ConcurrentHashMap<>();

  CompletableFuture<InetAddress> resolve(String host) {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
    if (literal != null) {
      return CompletableFuture.completedFuture(literal);
    }
    return running.computeIfAbsent(
        host,
        _ -> {
          CompletableFuture<InetAddress> result = new CompletableFuture<>();
          Thread.ofPlatform().daemon().name("host-lookup").start(() -> lookUp(host, result));
          return result;
        });
  }

  private void lookUp(String host, CompletableFuture<InetAddress> result) {
    try {
      result.complete(InetAddress.getByName(host));
    } catch (UnknownHostException | RuntimeException e) {
      result.completeExceptionally(e);
    } finally {
      var _ = running.remove(host);
    }
  }
}

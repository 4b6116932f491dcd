package io.rafttsdb.node;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** A TCP relay on loopback that cuts, delays and hangs connections, in both directions. */
final class FaultyRelay implements AutoCloseable {

  enum Fault {
    CUT,
    DELAY,
    HANG
  }

  /** Each fault hits one in this many reads. */
  private static final int ODDS = 24;

  private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Set<Fault> injected = ConcurrentHashMap.newKeySet();
  private final URI node;
  private final Random random;
  private final int delayMsMax;

  FaultyRelay(URI node, long seed, int delayMsMax) throws IOException {
    this.node = node;
    this.random = new Random(seed);
    this.delayMsMax = delayMsMax;
    var _ =
        threads.submit(() -> {
          while (true) {
            connect(server.accept());
          }
        });
  }

  URI address() {
    return URI.create("http://127.0.0.1:" + server.getLocalPort());
  }

  Set<Fault> injected() {
    return Set.copyOf(injected);
  }

  private void connect(Socket client) throws IOException {
    Socket target = new Socket(node.getHost(), node.getPort());
    threads.execute(() -> relay(client, target));
    threads.execute(() -> relay(target, client));
  }

  private void relay(Socket from, Socket to) {
    try (from;
        to) {
      to.setTcpNoDelay(true);
      byte[] bytes = new byte[1 << 16];
      for (int length; (length = from.getInputStream().read(bytes)) > 0; ) {
        int drawn = random.nextInt(ODDS);
        if (drawn < Fault.values().length) {
          Fault fault = Fault.values()[drawn];
          injected.add(fault);
          switch (fault) {
            case CUT -> {
              to.getOutputStream().write(bytes, 0, random.nextInt(length));
              return;
            }
            case HANG -> {
              from.getInputStream().transferTo(OutputStream.nullOutputStream());
              return;
            }
            case DELAY -> {
              boolean _ = closed.await(random.nextInt(delayMsMax), TimeUnit.MILLISECONDS);
            }
          }
        }
        to.getOutputStream().write(bytes, 0, length);
      }
    } catch (IOException | InterruptedException e) {
      // One side has closed the connection, or the relay is closed.
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    closed.countDown();
    threads.shutdownNow();
    threads.close();
  }
}

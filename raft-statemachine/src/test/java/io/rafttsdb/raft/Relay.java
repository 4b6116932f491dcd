package io.rafttsdb.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Passes TCP connections on, and can forget them without closing them, as a firewall does. */
public final class Relay implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket();
  private final InetSocketAddress target;
  private final List<Connection> connections = new CopyOnWriteArrayList<>();
  private final AtomicReference<@Nullable String> trigger = new AtomicReference<>();
  private volatile boolean isGone;

  public Relay(InetSocketAddress address, InetSocketAddress target) throws IOException {
    this.target = target;
    listener.bind(address);
    Thread.startVirtualThread(this::accept);
  }

  public InetSocketAddress address() {
    return (InetSocketAddress) listener.getLocalSocketAddress();
  }

  /** The connections that are open now pass nothing any more; new ones work. */
  public void silenceOpenConnections() {
    connections.forEach(connection -> connection.isSilent = true);
  }

  /** Nor do new ones, as if the machine were gone. */
  void silenceAllConnections() {
    isGone = true;
    silenceOpenConnections();
  }

  /** The next connection that carries this text goes silent instead. */
  void silenceConnectionThatCarries(String text) {
    trigger.set(text);
  }

  long silenced() {
    return connections.stream().filter(connection -> connection.isSilent).count();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Connection connection = new Connection(listener.accept());
        connections.add(connection);
        if (isGone) {
          connection.isSilent = true;
        }
        Thread.startVirtualThread(connection::open);
      } catch (IOException _) {
        return; // closed
      }
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    connections.forEach(Connection::close);
  }

  private final class Connection {
    private final Socket client;
    private final Socket server = new Socket();
    volatile boolean isSilent;

    Connection(Socket client) {
      this.client = client;
    }

    void open() {
      try {
        server.connect(target);
        Thread.startVirtualThread(() -> copy(server, client));
        copy(client, server);
      } catch (IOException _) {
        close();
      }
    }

    private void copy(Socket from, Socket to) {
      byte[] buffer = new byte[1 << 16];
      try {
        to.setTcpNoDelay(true);
        for (int count; (count = from.getInputStream().read(buffer)) >= 0; ) {
          String text = trigger.get();
          if (text != null && new String(buffer, 0, count, ISO_8859_1).contains(text)) {
            isSilent |= trigger.compareAndSet(text, null);
          }
          if (!isSilent) {
            to.getOutputStream().write(buffer, 0, count);
          }
        }
      } catch (IOException _) {
        // The same as the end of the stream.
      }
      if (!isSilent) {
        close();
      }
    }

    void close() {
      try (client;
          server) {
        // Closes both.
      } catch (IOException _) {
        // Nothing is left to do with them.
      }
    }
  }
}

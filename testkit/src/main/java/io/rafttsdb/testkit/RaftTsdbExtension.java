package io.rafttsdb.testkit;

import io.rafttsdb.client.RaftTsdbClient;
import java.net.URI;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;

/**
 * Gives tests a cluster of one node, which runs in their process, on free loopback ports and in a
 * temporary directory, and is removed afterwards. A static field shares one among the tests of a
 * class, nested ones included; any other field gives each test its own.
 *
 * <pre>{@code
 * @RegisterExtension static final RaftTsdbExtension cluster = new RaftTsdbExtension();
 * }</pre>
 */
public final class RaftTsdbExtension implements BeforeAllCallback, BeforeEachCallback {

  private static final Namespace NAMESPACE = Namespace.create(RaftTsdbExtension.class);

  private volatile @Nullable OneNodeCluster cluster;

  @Override
  public void beforeAll(ExtensionContext context) {
    start(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    start(context);
  }

  /**
   * Reuses the cluster of an outer context, if any; JUnit closes it with the context that owns it.
   * Uses the deprecated method because JUnit 5 has it too.
   */
  @SuppressWarnings("deprecation")
  private void start(ExtensionContext context) {
    cluster =
        context
            .getStore(NAMESPACE)
            .getOrComputeIfAbsent(this, any -> OneNodeCluster.start(), OneNodeCluster.class);
  }

  /** The node's HTTP address, for any client of its protocols. */
  public URI address() {
    return running().address();
  }

  /** A client of the cluster, which is closed with it. */
  public RaftTsdbClient client() {
    return running().client();
  }

  private OneNodeCluster running() {
    OneNodeCluster running = cluster;
    if (running == null) {
      throw new IllegalStateException(
          "the cluster has not started: annotate the field with @RegisterExtension,"
              + " and use it from a test or its"
              + " @BeforeAll or @BeforeEach method");
    }
    return running;
  }
}

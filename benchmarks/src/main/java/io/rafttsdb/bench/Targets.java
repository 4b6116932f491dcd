package io.rafttsdb.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Connections to systems that hold the same data. They take turns request by request, so that noise
 * on the machine affects all alike.
 */
record Targets(List<Target> all) implements AutoCloseable {

  /**
   * A query's warm-up ends after this many responses or after {@link #WARM_UP_NANOS} per system.
   */
  private static final int WARM_UP_ANSWERS = 50;

  private static final long WARM_UP_NANOS = 1_000_000_000;

  private record Target(Contender contender, ProcessTree tree, HttpConnection connection) {

    byte[] ask(BenchQuery query, long endMs) throws IOException {
      boolean isNew = query.kind() != BenchQuery.Kind.REFRESHED;
      return connection.get(query.target(endMs) + (isNew ? "&nocache=1" : ""));
    }
  }

  /**
   * Connects to systems.
   *
   * @param running the running contenders, in the same order
   */
  static Targets connect(List<Contender> contenders, List<RunningContender> running)
      throws IOException {
    List<Target> all = new ArrayList<>();
    for (int i = 0; i < contenders.size(); i++) {
      RunningContender system = running.get(i);
      all.add(new Target(contenders.get(i), system.tree(), new HttpConnection(system.url())));
    }
    return new Targets(all);
  }

  void warmUp(BenchQuery query, long endMs) throws IOException {
    long end = System.nanoTime() + WARM_UP_NANOS * all.size();
    for (int i = 0; i < WARM_UP_ANSWERS && System.nanoTime() - end < 0; i++) {
      for (Target target : all) {
        byte[] _ = target.ask(query, endMs);
      }
    }
  }

  /**
   * Times a query on every system, and reports any response that differs from the first system's.
   */
  List<QueryFigures> measure(BenchQuery query, long endMs, int answers) throws IOException {
    byte[] first = all.getFirst().ask(query, endMs);
    int[] bytes = new int[all.size()];
    long[][] nanos = new long[all.size()][answers];
    double[] cpuSeconds = new double[all.size()];
    for (int t = 0; t < all.size(); t++) {
      byte[] answer = all.get(t).ask(query, endMs);
      bytes[t] = answer.length;
      if (!QueryAnswer.areSame(first, answer)) {
        System.out.println(
            query.name()
                + ": "
                + all.get(t).contender.name()
                + " answers otherwise than "
                + all.getFirst().contender.name());
      }
      cpuSeconds[t] = -all.get(t).tree.cpuSeconds();
    }
    for (int i = 0; i < answers; i++) {
      for (int t = 0; t < all.size(); t++) {
        long start = System.nanoTime();
        byte[] _ = all.get(t).ask(query, endMs);
        nanos[t][i] = System.nanoTime() - start;
      }
    }
    List<QueryFigures> figures = new ArrayList<>();
    for (int t = 0; t < all.size(); t++) {
      cpuSeconds[t] += all.get(t).tree.cpuSeconds();
      figures.add(QueryFigures.of(all.get(t).contender, query, nanos[t], cpuSeconds[t], bytes[t]));
    }
    System.out.println(figures.stream().map(QueryFigures::line).toList());
    return figures;
  }

  @Override
  public void close() throws IOException {
    for (Target target : all) {
      target.connection.close();
    }
  }
}

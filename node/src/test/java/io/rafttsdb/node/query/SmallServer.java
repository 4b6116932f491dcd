package io.rafttsdb.node.query;

import io.rafttsdb.node.admission.HeapPlan;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;

/** A process with a small heap that answers reads of many series until its input ends. */
final class SmallServer {

  static final String HEAP = "-Xmx96m";
  static final int SERIES = 3_000;

  private SmallServer() {}

  public static void main(String[] args) throws Exception {
    HeapPlan heap = HeapPlan.ofThisProcess(16 << 20);
    try (ReadServer server = new ReadServer(heap.readBytesMax(0, 0, 0))) {
      SampleBatch.Builder batch = new SampleBatch.Builder();
      for (int i = 0; i < SERIES; i++) {
        batch.series(Labels.of("__name__", "m", "id", Integer.toString(i)));
        for (int sample = 0; sample < 10; sample++) {
          batch.sample(
              ReadServer.NOW_MS - 60_000L * (9 - sample), Double.doubleToRawLongBits(i * sample));
        }
      }
      server.store(batch.build());
      System.out.println(server.port());
      int _ = System.in.read();
    }
  }
}

package io.rafttsdb.storage.head;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.head.Ownership.Hole;
import io.rafttsdb.storage.model.Replica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;


final class OwnershipImage {

  private OwnershipImage() {}

  static void write(HeadSnapshot snapshot, DiskOutput output) throws IOException {
    List<Replica> replicas = snapshot.state().replicas();
    output.putUvarint(replicas.size() - 1L);
    for (Replica each : replicas.subList(1, replicas.size())) {
      output.putSized(each.cluster().getBytes(UTF_8));
      output.putSized(each.name().getBytes(UTF_8));
    }
    long refBefore = 0;
    for (int i = 0; i < snapshot.seriesCount(); i++) {
      Ownership each = snapshot.ownership(i);
      if (each != null && snapshot.isLive(i)) {
        output.putUvarint(snapshot.series(i).ref - refBefore);
        refBefore = snapshot.series(i).ref;
        write(each, output);
      }
    }
    output.putUvarint(0);
  }

  private static void write(Ownership ownership, DiskOutput output) throws IOException {
    output.putUvarint(ownership.owner());
    output.putInt(ownership.intervalMs());
    output.putByte(ownership.isMeasured() ? 1 : 0);
    output.putLong(ownership.startMs());
    output.putUvarint(ownership.holes().size());
    for (Hole hole : ownership.holes()) {
      output.putLong(hole.startMs());
      output.putLong(hole.frontMs());
      output.putLong(hole.endMs());
      output.putUvarint(hole.owner());
    }
  }

  static void read(FileScanner input, HeadContents head) throws IOException {
    int count = input.length(Replicas.ID_MAX, "replicas");
    List<Replica> replicas = new ArrayList<>();
    replicas.add(Replicas.FREE);
    for (int i = 0; i < count; i++) {
      replicas.add(new Replica(text(input), text(input)));
    }
    head.replicas.restore(replicas);
    long ref = 0;
    for (long step = input.uvarint(); step != 0; step = input.uvarint()) {
      ref += step;
      MemSeries series = step < 0 || ref < 0 ? null : head.table.series(ref);
      if (series == null) {
        throw input.corrupt("the ref of a series", Long.toUnsignedString(ref));
      }
      series.ownership(ownership(input, count));
    }
  }

  private static String text(FileScanner input) throws IOException {
    return new String(input.bytes(input.length(Replica.TEXT_BYTES_MAX, "a replica")), UTF_8);
  }

  private static Ownership ownership(FileScanner input, int replicas) throws IOException {
    int owner = input.length(replicas, "an owner");
    int intervalMs = input.int32();
    boolean isMeasured = input.uint8() != 0;
    long startMs = input.int64();
    List<Hole> holes = new ArrayList<>();
    for (int left = input.length(Ownership.HOLES_MAX, "holes"); left > 0; left--) {
      holes.add(
          new Hole(
              input.int64(), input.int64(), input.int64(), input.length(replicas, "an owner")));
    }
    return new Ownership(owner, intervalMs, isMeasured, startMs, holes);
  }
}

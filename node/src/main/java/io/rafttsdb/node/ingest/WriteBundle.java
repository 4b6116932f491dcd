package io.rafttsdb.node.ingest;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Small parts of one write, for shards that the same node leads. They travel in one request, whose
 * body is their snappy blocks in a row. For one thread.
 */
final class WriteBundle {

  /** Lists the parts as {@code shard:length}, separated by commas. */
  static final String HEADER = "X-Raft-Tsdb-Parts";

  /** Beyond this, a request of its own adds little; below it, copies need no memory budget. */
  static final int BYTES_MAX = 64 << 10;

  /** As many shards as a node has. It also keeps the joined refusals within a reply's limit. */
  static final int PARTS_MAX = 16;

  private static final Pattern PART = Pattern.compile("(\\d{1,3}):(\\d{1,6})");

  @SuppressWarnings("ArrayRecordComponent") // handed through, never compared
  record Part(int shard, byte[] block) {}

  private final List<Part> parts = new ArrayList<>();
  private int bytes;

  static WriteBundle parse(String header, byte[] body) throws BadRequest {
    WriteBundle bundle = new WriteBundle();
    for (String text : header.split(",", PARTS_MAX)) {
      Matcher part = PART.matcher(text);
      int end = part.matches() ? bundle.bytes + Integer.parseInt(part.group(2)) : -1;
      if (end < 0 || end > Math.min(body.length, BYTES_MAX)) {
        throw mismatch();
      }
      bundle.add(
          new Part(Integer.parseInt(part.group(1)), Arrays.copyOfRange(body, bundle.bytes, end)));
    }
    if (bundle.bytes != body.length) {
      throw mismatch();
    }
    return bundle;
  }

  private static BadRequest mismatch() {
    return BadRequest.malformed(
        HEADER
            + " must list the whole body, in at most "
            + PARTS_MAX
            + " parts of together "
            + BYTES_MAX
            + " bytes");
  }

  boolean hasRoom(Part part) {
    return parts.size() < PARTS_MAX && bytes + part.block.length <= BYTES_MAX;
  }

  void add(Part part) {
    parts.add(part);
    bytes += part.block.length;
  }

  List<Part> parts() {
    return parts;
  }

  String header() {
    return parts.stream()
        .map(each -> each.shard + ":" + each.block.length)
        .collect(Collectors.joining(","));
  }

  byte[] body() {
    ByteBuffer body = ByteBuffer.allocate(bytes);
    parts.forEach(each -> body.put(each.block));
    return body.array();
  }
}

package io.rafttsdb.node.ingest;

import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.ingest.MessageSink.Stopped;
import io.rafttsdb.wire.ProtoReader;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.SeriesMessage;
import io.rafttsdb.wire.WriteMessage;
import java.util.Arrays;

/**
 * Writes a remote write request that is too large for one message in several. Senders count samples
 * and not bytes, and drop a request that gets 413. The request is read twice, so that nothing of a
 * malformed or oversized one is stored. Used once.
 */
final class LargeWrite {

  /** Of the decompressed request, which is held whole. */
  static final int DECODED_BYTES_MAX = 64 << 20;

  /** Receives messages that are charged to the write's budget. */
  @FunctionalInterface
  interface Parts {
    void take(byte[] message) throws BadRequest, MalformedMessage, Stopped, InterruptedException;
  }

  private final TranscodedWrite write;
  private final byte[] request;
  private final ProtoReader field = new ProtoReader();
  private final ProtoReader item = new ProtoReader();
  private final HistogramDecoder histogram = new HistogramDecoder();
  private long checkedBytes;
  private int position; // of the next part's first sample in the request

  private LargeWrite(RequestBody body, TranscodedWrite write) throws BadRequest {
    this.write = write;
    write.budget().charge(body.declaredLength());
    this.request = body.decompressed();
  }

  static WriteReply ofVersion1(ShardWriter writer, HttpRequest request, RequestBody body)
      throws BadRequest, InterruptedException {
    return run(
        writer,
        request,
        body,
        (write, _) -> {
          LargeWrite large = new LargeWrite(body, write);
          large.cut(large::check);
          large.cut(body.wantsPositions() ? large::writeWithPositions : write::take);
        });
  }

  static WriteReply ofVersion2(ShardWriter writer, HttpRequest request, RequestBody body)
      throws BadRequest, InterruptedException {
    return run(
        writer,
        request,
        body,
        (write, refusals) -> {
          LargeWrite large = new LargeWrite(body, write);
          // Not a pooled one, since it waits for the log.
          Version2Transcoder transcoder = new Version2Transcoder();
          transcoder.transcodeInParts(large.request, new Refusals(), write.budget(), large::check);
          transcoder.transcodeInParts(large.request, refusals, write.budget(), write::take);
        });
  }

  private static WriteReply run(
      ShardWriter writer, HttpRequest request, RequestBody body, TranscodedWrite.Transcoding parts)
      throws BadRequest, InterruptedException {
    int length = body.declaredLength();
    if (length > DECODED_BYTES_MAX) {
      throw BadRequest.tooLarge(length, DECODED_BYTES_MAX);
    }
    return writer.transcodeAndWrite(request, MessageSink.MESSAGE_BYTES_MAX, length, parts);
  }

  /** Cuts a 1.0 request between its fields. */
  private void cut(Parts parts) throws BadRequest, MalformedMessage, Stopped, InterruptedException {
    ProtoReader fields = new ProtoReader(request, 0, request.length);
    int start = 0;
    while (fields.hasMore()) {
      int end = fields.position();
      fields.skip(fields.tag());
      if (end > start && fields.position() - start > MessageSink.MESSAGE_BYTES) {
        parts.take(part(start, end));
        start = end;
      }
    }
    parts.take(part(start, request.length));
  }

  private byte[] part(int start, int end) throws BadRequest {
    if (end - start > MessageSink.MESSAGE_BYTES_MAX) {
      throw BadRequest.tooMany("bytes in one series", MessageSink.MESSAGE_BYTES_MAX);
    }
    write.budget().charge(end - start);
    return Arrays.copyOfRange(request, start, end);
  }

  private void writeWithPositions(byte[] message)
      throws MalformedMessage, Stopped, InterruptedException {
    write.takeWithPositions(message, position);
    ProtoReader fields = new ProtoReader(message, 0, message.length);
    while (fields.findField(WriteMessage.SERIES)) {
      field.enter(fields);
      position += WriteReply.Written.count(field).positions();
    }
  }

  private void check(byte[] message) throws BadRequest, MalformedMessage {
    checkedBytes += message.length;
    if (checkedBytes > TranscodedWrite.OUTPUT_BYTES_FREE) {
      throw BadRequest.tooLarge(checkedBytes, TranscodedWrite.OUTPUT_BYTES_FREE);
    }
    write.budget().checkDeadline();
    ProtoReader fields = new ProtoReader(message, 0, message.length);
    while (fields.hasMore()) {
      int tag = fields.tag();
      switch (tag) {
        case WriteMessage.SERIES -> checkSeries(fields);
        case WriteMessage.METADATA -> checkItem(fields);
        default -> fields.skip(tag);
      }
    }
    write.budget().release(message.length);
  }

  private void checkSeries(ProtoReader fields) throws MalformedMessage {
    field.enter(fields);
    while (field.hasMore()) {
      int tag = field.tag();
      switch (tag) {
        case SeriesMessage.LABEL, SeriesMessage.SAMPLE -> checkItem(field);
        case SeriesMessage.EXEMPLAR -> {
          ProtoReader exemplar = field.message();
          while (exemplar.findField(SeriesMessage.LABEL)) {
            checkItem(exemplar);
          }
        }
        case SeriesMessage.HISTOGRAM -> {
          int end = field.lengthDelimitedEnd();
          histogram.read(field.bytes(), field.position(), end);
          field.moveTo(end);
        }
        default -> field.skip(tag);
      }
    }
  }

  /** Checks a message that has no others inside. */
  private void checkItem(ProtoReader outer) throws MalformedMessage {
    item.enter(outer);
    while (item.hasMore()) {
      item.skip(item.tag());
    }
  }
}

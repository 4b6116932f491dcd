package io.rafttsdb.node.ingest;

import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.storage.model.RequestBudget;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Locale;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

public enum BodyEncoding {
  PLAIN,
  GZIP;

  /** Smallest gzip stream: header, an empty block, checksum and length. */
  private static final int GZIP_BYTES_MIN = 18;

  /** The most that one byte of a deflate stream can expand to. */
  private static final int GZIP_FACTOR_MAX = 1032;

  private static final int BYTES_BETWEEN_CHECKS = 1 << 20;

  public static BodyEncoding of(HttpRequest request) throws BadRequest {
    String encoding = request.header("content-encoding");
    return switch (encoding == null ? "" : encoding.trim().toLowerCase(Locale.ROOT)) {
      case "", "identity" -> PLAIN;
      case "gzip" -> GZIP;
      default ->
          throw BadRequest.unsupported("expected Content-Encoding gzip or none, got " + encoding);
    };
  }

  public InputStream open(byte[] body) throws IOException {
    InputStream plain = new ByteArrayInputStream(body);
    return this == GZIP ? new GZIPInputStream(plain, 8 << 10) : plain;
  }

  /** The decoded length that the body declares, which can't be trusted. */
  public long decodedLength(byte[] body) {
    if (this == PLAIN) {
      return body.length;
    }
    ByteBuffer bytes = ByteBuffer.wrap(body).order(ByteOrder.LITTLE_ENDIAN);
    boolean hasEnd = body.length >= GZIP_BYTES_MIN;
    long declared = hasEnd ? Integer.toUnsignedLong(bytes.getInt(body.length - Integer.BYTES)) : 0;
    return Math.min(declared, (long) GZIP_FACTOR_MAX * body.length);
  }

  /** {@code bytesMax} is at most the {@link #decodedLength}. A decompressed body stays charged. */
  public byte[] decode(byte[] body, int bytesMax, RequestBudget budget) throws BadRequest {
    if (this == PLAIN) {
      if (body.length > bytesMax) {
        throw BadRequest.tooLarge(body.length, bytesMax);
      }
      return body;
    }
    try (InputStream in = open(body)) {
      budget.charge(bytesMax);
      byte[] decoded = new byte[bytesMax];
      int length = 0;
      for (int read = 1; read > 0; length += read) {
        budget.checkDeadline();
        read = in.readNBytes(decoded, length, Math.min(bytesMax - length, BYTES_BETWEEN_CHECKS));
      }
      if (length < bytesMax) { // bytes after the stream were taken for its length
        budget.charge(length);
        return Arrays.copyOf(decoded, length);
      }
      if (in.read() >= 0) {
        throw decodedLength(body) == bytesMax
            ? BadRequest.malformed("expected a single gzip stream, found several concatenated ones")
            : BadRequest.tooLarge(bytesMax + 1L, bytesMax);
      }
      return decoded;
    } catch (ZipException | EOFException e) {
      throw BadRequest.malformed("the body is not valid gzip: " + e.getMessage());
    } catch (IOException e) {
      throw new IllegalStateException("reading from an in-memory buffer failed", e);
    }
  }
}

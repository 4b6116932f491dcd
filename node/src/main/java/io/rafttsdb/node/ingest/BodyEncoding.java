package io.rafttsdb.node.ingest;

import io.rafttsdb.node.http.HttpRequest;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Locale;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

public enum BodyEncoding {
  PLAIN,
  GZIP;

  /** Smallest gzip stream: header, an empty block, checksum and length. */
  private static final int GZIP_BYTES_MIN = 18;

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
    return hasEnd ? Integer.toUnsignedLong(bytes.getInt(body.length - Integer.BYTES)) : 0;
  }

  public byte[] decode(byte[] body, int bytesMax) throws BadRequest {
    if (this == PLAIN && body.length <= bytesMax) {
      return body;
    }
    try (InputStream in = open(body)) {
      byte[] decoded = in.readNBytes(bytesMax);
      if (in.read() >= 0) {
        throw decodedLength(body) == bytesMax
            ? BadRequest.malformed("expected one piece compressed by gzip, found several")
            : BadRequest.tooLarge(bytesMax + 1L, bytesMax);
      }
      return decoded;
    } catch (ZipException | EOFException e) {
      throw BadRequest.malformed("expected a body compressed by gzip: " + e.getMessage());
    } catch (IOException e) {
      throw new IllegalStateException("reading from memory", e);
    }
  }
}

package io.rafttsdb.node.http;

import static io.netty.handler.codec.http2.Http2Flags.ACK;
import static io.netty.handler.codec.http2.Http2Flags.END_HEADERS;
import static io.netty.handler.codec.http2.Http2Flags.END_STREAM;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** Calls gRPC over HTTP/2 frame by frame, for what a well-behaved client can't send. */
public final class GrpcClient implements AutoCloseable {

  /** The statuses that a node sends. */
  private static final Map<String, String> CODES =
      Map.of(
          "3",
          "INVALID_ARGUMENT",
          "7",
          "PERMISSION_DENIED",
          "12",
          "UNIMPLEMENTED",
          "13",
          "INTERNAL",
          "14",
          "UNAVAILABLE",
          "16",
          "UNAUTHENTICATED");

  private static final int TIMEOUT_MS = 60_000;

  /** One call. Its methods that wait read the frames of all calls meanwhile. */
  public final class Call {
    private final int id = nextId;
    private final Map<String, String> headers = new HashMap<>(); // with the trailers
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();
    private long window = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
    private boolean isAnswered;
    private @Nullable Http2Error reset;

    /** Stops early if the server resets the stream. */
    public Call send(byte[] bytes, boolean areLast) throws IOException {
      int at = 0;
      do {
        int length = Math.min(bytes.length - at, Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE);
        while (reset == null && Math.min(window, connectionWindow) < length) {
          readFrame();
        }
        if (reset == null) {
          int flags = areLast && at + length == bytes.length ? END_STREAM : 0;
          write(Http2FrameTypes.DATA, flags, id, Arrays.copyOfRange(bytes, at, at + length));
          window -= length;
          connectionWindow -= length;
        }
        at += length;
      } while (at < bytes.length);
      return this;
    }

    void cancel() throws IOException {
      byte[] error = ByteBuffer.allocate(4).putInt((int) Http2Error.CANCEL.code()).array();
      write(Http2FrameTypes.RST_STREAM, 0, id, error);
    }

    /** A frame of a type that HTTP/2 does not define. */
    void sendUnknownFrame() throws IOException {
      write((byte) 0x50, 0, id, new byte[0]);
    }

    Http2Error awaitReset() throws IOException {
      while (reset == null) {
        readFrame();
      }
      return reset;
    }

    Map<String, String> headers() throws IOException {
      while (!isAnswered) {
        if (reset != null) {
          throw new IOException("the server reset the stream: " + reset);
        }
        readFrame();
      }
      return headers;
    }

    /** The status by its name, and after it the text of an error, or else the reply's message. */
    public String answer() throws IOException {
      String status = headers().get("grpc-status");
      if (status == null) {
        return "HTTP " + headers.get(":status") + " " + body.toString(UTF_8).strip();
      }
      if (!status.equals("0")) {
        String text = headers.getOrDefault("grpc-message", "").replace("+", "%2B");
        return CODES.getOrDefault(status, status) + " " + URLDecoder.decode(text, UTF_8);
      }
      ByteBuffer reply = ByteBuffer.wrap(body.toByteArray());
      if (reply.get() != 0 || reply.getInt() != reply.remaining()) {
        throw new IOException("the reply has a wrong prefix");
      }
      return ("OK " + UTF_8.decode(reply)).strip();
    }
  }

  private final Socket socket;
  private final DataInputStream in;
  private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
  private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();
  private final Map<Integer, Call> calls = new HashMap<>();
  private long connectionWindow = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
  private long streamWindow = -1; // until the server's settings
  private int nextId = 1;
  private boolean isPinging;
  private @Nullable Http2Error goAway;

  private GrpcClient(Socket socket) throws IOException {
    this.socket = socket;
    socket.setSoTimeout(TIMEOUT_MS);
    socket.setTcpNoDelay(true);
    this.in = new DataInputStream(socket.getInputStream());
    socket.getOutputStream().write(ByteBufUtil.getBytes(Http2CodecUtil.connectionPrefaceBuf()));
    write(Http2FrameTypes.SETTINGS, 0, 0, new byte[0]);
    while (streamWindow < 0) {
      readFrame();
    }
  }

  /** To a port of loopback. */
  public static GrpcClient plain(int port) throws IOException {
    return new GrpcClient(new Socket(InetAddress.getLoopbackAddress(), port));
  }

  public static GrpcClient secured(SSLContext tls, int port) throws IOException {
    return new GrpcClient(handshake(tls, port, "h2"));
  }

  static SSLSocket handshake(SSLContext tls, int port, String... offered) throws IOException {
    SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket("127.0.0.1", port);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(offered);
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }

  /** A prefix that need not fit the bytes after it. */
  public static byte[] framed(int flag, int length, byte[] message) {
    ByteBuffer body = ByteBuffer.allocate(GrpcCall.PREFIX_BYTES + message.length);
    return body.put((byte) flag).putInt(length).put(message).array();
  }

  public static byte[] framed(byte[] message) {
    return framed(0, message.length, message);
  }

  /** Marks the bytes as compressed, whether or not they are. */
  public static byte[] framedAsCompressed(byte[] bytes) {
    return framed(1, bytes.length, bytes);
  }

  public static byte[] gzip(byte[] message) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(bytes)) {
      out.write(message);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /** Sends the head of a call, with further headers as names and values in turn. */
  public Call open(String path, String... more) throws IOException {
    return sendHead(END_HEADERS, path, more);
  }

  Call sendWithoutBody(String path, String... more) throws IOException {
    return sendHead(END_HEADERS | END_STREAM, path, more);
  }

  private Call sendHead(int flags, String path, String... more) throws IOException {
    Http2Headers headers = new DefaultHttp2Headers().method("POST").scheme("http").path(path);
    headers.authority("a").set("te", "trailers").set("content-type", GrpcCall.CONTENT_TYPE);
    for (int i = 0; i < more.length; i += 2) {
      headers.set(more[i], more[i + 1]);
    }
    Call call = new Call();
    call.window = streamWindow;
    calls.put(call.id, call);
    nextId += 2;
    ByteBuf block = Unpooled.buffer();
    try {
      encoder.encodeHeaders(call.id, headers, block);
    } catch (Http2Exception e) {
      throw new IOException(e);
    }
    write(Http2FrameTypes.HEADERS, flags, call.id, ByteBufUtil.getBytes(block));
    return call;
  }

  /** See {@link Call#answer}. */
  public String call(String path, byte[] body, String... headers) throws IOException {
    return open(path, headers).send(body, true).answer();
  }

  /** From now on the server may send headers, but no byte of a body. */
  void closeWindows() throws IOException {
    ByteBuffer setting =
        ByteBuffer.allocate(6).putChar(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE);
    write(Http2FrameTypes.SETTINGS, 0, 0, setting.array());
  }

  Http2Error awaitGoAway() throws IOException {
    while (goAway == null) {
      readFrame();
    }
    return goAway;
  }

  /** Returns once the server has read all that was sent, and tells whether it has said GOAWAY. */
  boolean pingFindsGoAway() throws IOException {
    write(Http2FrameTypes.PING, 0, 0, new byte[8]);
    for (isPinging = true; isPinging; ) {
      readFrame();
    }
    return goAway != null;
  }

  void awaitClose() throws IOException {
    try {
      while (true) {
        readFrame();
      }
    } catch (EOFException expected) {
      // closed in order
    }
  }

  private void write(byte type, int flags, int stream, byte[] payload) throws IOException {
    ByteBuffer frame = ByteBuffer.allocate(Http2CodecUtil.FRAME_HEADER_LENGTH + payload.length);
    frame.putInt(payload.length << 8 | type).put((byte) flags).putInt(stream).put(payload);
    socket.getOutputStream().write(frame.array());
  }

  private void readFrame() throws IOException {
    int lengthAndType = in.readInt();
    int flags = in.readUnsignedByte();
    int stream = in.readInt();
    ByteBuffer payload = ByteBuffer.wrap(in.readNBytes(lengthAndType >>> 8));
    byte type = (byte) lengthAndType;
    Call call = calls.get(stream);
    if (call != null) {
      take(call, type, payload);
      call.isAnswered |= type <= Http2FrameTypes.HEADERS && (flags & END_STREAM) != 0;
    } else if (type == Http2FrameTypes.WINDOW_UPDATE) {
      connectionWindow += payload.getInt();
    } else if (type == Http2FrameTypes.GO_AWAY) {
      goAway = Http2Error.valueOf(payload.getInt(4));
    } else if (type == Http2FrameTypes.PING) {
      isPinging = false;
    } else if (type == Http2FrameTypes.SETTINGS && (flags & ACK) == 0) {
      takeSettings(payload);
    }
  }

  private void takeSettings(ByteBuffer payload) throws IOException {
    streamWindow = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
    while (payload.hasRemaining()) {
      boolean isWindow = payload.getChar() == Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE;
      int value = payload.getInt();
      streamWindow = isWindow ? value : streamWindow;
    }
    write(Http2FrameTypes.SETTINGS, ACK, 0, new byte[0]);
  }

  private void take(Call call, byte type, ByteBuffer payload) throws IOException {
    switch (type) {
      case Http2FrameTypes.DATA ->
          call.body.write(ByteBufUtil.getBytes(Unpooled.wrappedBuffer(payload)));
      case Http2FrameTypes.WINDOW_UPDATE -> call.window += payload.getInt();
      case Http2FrameTypes.RST_STREAM -> call.reset = Http2Error.valueOf(payload.getInt());
      case Http2FrameTypes.HEADERS -> {
        try {
          decoder
              .decodeHeaders(call.id, Unpooled.wrappedBuffer(payload))
              .forEach(each -> call.headers.put("" + each.getKey(), "" + each.getValue()));
        } catch (Http2Exception e) {
          throw new IOException(e);
        }
      }
      default -> throw new IOException("unexpected frame of type " + type);
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}

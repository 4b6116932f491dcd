package io.rafttsdb.node.bucket;

import io.rafttsdb.node.config.BucketAddress;
import io.rafttsdb.node.peer.PiecewiseStream;
import io.rafttsdb.storage.api.FailureText;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.NoSuchUploadException;
import software.amazon.awssdk.utils.Md5Utils;

/** The objects below a prefix, by keys without it. Failed requests are retried. Thread-safe. */
public final class Bucket implements Closeable {

  /** An upload or a download holds one part. S3's 10,000 parts exceed the largest index. */
  private static final int PART_BYTES = 8 << 20;

  private final BucketAddress address;

  /** Made on first use, so that a node starts even without its bucket. Guarded by this. */
  private @Nullable S3Client client;

  /** {@code tag} changes with the content. */
  public record Item(String key, long sizeBytes, String tag, Instant modified) {}

  /** An upload in parts that has not ended. Its parts cost money, but no listing shows them. */
  public record OpenUpload(String key, String id) {}

  public Bucket(BucketAddress address) {
    this.address = address;
  }

  /** Holds one page of the listing at a time. */
  public void forEach(String prefix, Consumer<Item> action) throws IOException {
    call(
        "listing",
        prefix,
        s3 -> {
          s3.listObjectsV2Paginator(list -> list.bucket(address.bucket()).prefix(full(prefix)))
              .contents()
              .forEach(each ->
                  action.accept(
                      new Item(
                          relative(each.key()), each.size(), each.eTag(), each.lastModified())));
          return true;
        });
  }

  public List<Item> list(String prefix) throws IOException {
    List<Item> items = new ArrayList<>();
    forEach(prefix, items::add);
    return items;
  }

  public InputStream open(Item item) {
    return new PiecewiseStream(
        urlOf(item.key),
        item.sizeBytes,
        offset -> read(item.key, offset, (int) Math.min(PART_BYTES, item.sizeBytes - offset)));
  }

  private byte[] read(String key, long offset, int length) throws IOException {
    String range = "bytes=" + offset + "-" + (offset + length - 1);
    byte[] part = new byte[length];
    return call(
        "reading",
        key,
        s3 ->
            s3.getObject(
                get -> get.bucket(address.bucket()).key(full(key)).range(range),
                (_, body) -> {
                  try {
                    new DataInputStream(body).readFully(part);
                    return part;
                  } catch (IOException e) {
                    throw RetryableException.create("the answer broke off", e);
                  }
                }));
  }

  public void put(String key, byte[] content) throws IOException {
    call(
        "writing",
        key,
        s3 ->
            s3.putObject(
                put ->
                    put.bucket(address.bucket())
                        .key(full(key))
                        .contentMD5(Md5Utils.md5AsBase64(content)),
                bodyOf(content)));
  }

  /** The object appears whole or not at all. A crash may leave one of the {@link #openUploads}. */
  public void put(String key, InputStream content, long sizeBytes) throws IOException {
    if (sizeBytes <= PART_BYTES) {
      put(key, nextPart(content, sizeBytes));
      return;
    }
    String id =
        call(
                "writing",
                key,
                s3 ->
                    s3.createMultipartUpload(
                        begin -> begin.bucket(address.bucket()).key(full(key))))
            .uploadId();
    try {
      putParts(key, id, content, sizeBytes);
    } catch (IOException | RuntimeException e) {
      try {
        abort(new OpenUpload(key, id));
      } catch (IOException again) {
        e.addSuppressed(again);
      }
      throw e;
    }
  }

  private void putParts(String key, String id, InputStream content, long sizeBytes)
      throws IOException {
    List<CompletedPart> parts = new ArrayList<>();
    for (long left = sizeBytes; left > 0; left -= PART_BYTES) {
      parts.add(putPart(new OpenUpload(key, id), parts.size() + 1, nextPart(content, left)));
    }
    call(
        "writing",
        key,
        s3 ->
            s3.completeMultipartUpload(end ->
                end.bucket(address.bucket())
                    .key(full(key))
                    .uploadId(id)
                    .multipartUpload(all -> all.parts(parts))));
  }

  private static byte[] nextPart(InputStream content, long leftBytes) throws IOException {
    byte[] part = new byte[(int) Math.min(leftBytes, PART_BYTES)];
    if (content.readNBytes(part, 0, part.length) < part.length) {
      throw new IOException("a file was truncated while it was being uploaded");
    }
    return part;
  }

  private CompletedPart putPart(OpenUpload upload, int number, byte[] part) throws IOException {
    String tag =
        call(
                "writing",
                upload.key,
                s3 ->
                    s3.uploadPart(
                        put ->
                            put.bucket(address.bucket())
                                .key(full(upload.key))
                                .uploadId(upload.id)
                                .partNumber(number)
                                .contentMD5(Md5Utils.md5AsBase64(part)),
                        bodyOf(part)))
            .eTag();
    return CompletedPart.builder().partNumber(number).eTag(tag).build();
  }

  /** {@link RequestBody#fromBytes} would copy them. */
  private static RequestBody bodyOf(byte[] bytes) {
    return RequestBody.fromContentProvider(
        () -> new ByteArrayInputStream(bytes), bytes.length, "application/octet-stream");
  }

  /** The first thousand. */
  public List<OpenUpload> openUploads(String prefix) throws IOException {
    return call(
            "listing the unfinished uploads",
            prefix,
            s3 ->
                s3.listMultipartUploads(list -> list.bucket(address.bucket()).prefix(full(prefix))))
        .uploads()
        .stream()
        .filter(each -> each.key().startsWith(full(prefix)))
        .map(each -> new OpenUpload(relative(each.key()), each.uploadId()))
        .toList();
  }

  public void abort(OpenUpload upload) throws IOException {
    remove(
        upload.key,
        s3 ->
            s3.abortMultipartUpload(
                abort -> abort.bucket(address.bucket()).key(full(upload.key)).uploadId(upload.id)));
  }

  public void delete(String key) throws IOException {
    remove(key, s3 -> s3.deleteObject(delete -> delete.bucket(address.bucket()).key(full(key))));
  }

  private void remove(String key, Function<S3Client, Object> request) throws IOException {
    try {
      call("deleting", key, request);
    } catch (NoSuchFileException e) {
      // Another node, or an attempt whose answer was lost, has removed it.
    }
  }

  private <T> T call(String action, String key, Function<S3Client, T> request) throws IOException {
    try {
      return request.apply(client());
    } catch (NoSuchKeyException | NoSuchUploadException e) {
      if (action.startsWith("listing")) {
        throw new BucketFailure(urlOf(key), action + " failed: " + reason(e));
      }
      throw new NoSuchFileException(urlOf(key));
    } catch (SdkException | UncheckedIOException e) {
      throw new BucketFailure(urlOf(key), action + " failed: " + reason(e));
    }
  }

  /** Without the server's own words, which may repeat a key or a token. */
  private String reason(RuntimeException failure) {
    if (failure instanceof AwsServiceException answer) {
      String code = answer.awsErrorDetails() == null ? null : answer.awsErrorDetails().errorCode();
      return "the server answered "
          + answer.statusCode()
          + (code == null ? "" : " " + code)
          + switch (answer.statusCode()) {
            case 301, 307, 400 -> ". Check the region and the endpoint";
            case 401, 403 -> ". Check the credentials, their permissions and this machine's clock";
            case 404 -> ". Create the bucket, or check its name, the endpoint and the path style";
            default -> "";
          };
    }
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof UnknownHostException) {
        return "the host "
            + cause.getMessage()
            + " is unknown. Check the endpoint; most self-hosted servers need the path style";
      } else if (cause instanceof ConnectException) {
        return Objects.toString(address.server().endpoint(), "the server")
            + " can't be reached: "
            + cause.getMessage();
      } else if (cause instanceof SSLException) {
        return "no TLS connection was made. Check the endpoint; a private CA needs backup.s3.authorities or --s3-authorities";
      }
    }
    String message = FailureText.of(failure);
    if (message.startsWith("Unable to load credentials")) {
      return message.contains("Service: Sts")
          ? "AWS refused to assume the role. Check AWS_ROLE_ARN and the role's trust policy"
          : "no credentials were found. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give this machine or pod a role; with a web identity, check AWS_WEB_IDENTITY_TOKEN_FILE";
    }
    return message.startsWith("Unable to load region")
        ? "the region is unknown. Set AWS_REGION, backup.s3.region or --s3-region"
        : message;
  }

  private synchronized S3Client client() throws IOException {
    if (client == null) {
      client = S3Clients.of(address.server());
    }
    return client;
  }

  private String full(String key) {
    return address.prefix() + key;
  }

  private String relative(String key) {
    return key.substring(address.prefix().length());
  }

  public String urlOf(String key) {
    return address + "/" + key;
  }

  @Override
  public String toString() {
    return address.toString();
  }

  @Override
  public synchronized void close() {
    if (client != null) {
      client.close();
    }
  }
}

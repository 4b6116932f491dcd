package io.rafttsdb.node.config;

import java.net.URI;
import java.net.URL;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A place in an S3 bucket. Credentials are no part of it: the SDK finds them by itself.
 *
 * @param prefix empty, or ending in a slash
 */
public record BucketAddress(String bucket, String prefix, Server server) {

  private static final Pattern URL =
      Pattern.compile("s3://([A-Za-z0-9][\\w.-]{1,254})((?:/(?!\\.{1,2}(?:/|$))[^/?#]+)*)/*");
  private static final Pattern ANY_URL = Pattern.compile("[A-Za-z][A-Za-z0-9]+://.*|(?i)s3:.*");

  /** How to reach the bucket. Each null leaves the choice to the SDK. */
  public record Server(
      @Nullable URI endpoint,
      @Nullable String region,
      boolean usesPathStyle,
      @Nullable Path authorities,
      @Nullable String encryption) {

    /** What to ask for in {@code x-amz-server-side-encryption}. */
    public @Nullable String encryptionMethod() {
      return encryptionKey() == null ? encryption : "aws:kms";
    }

    public @Nullable String encryptionKey() {
      return encryption != null && encryption.startsWith("arn:") ? encryption : null;
    }
  }

  /** Also true of other schemes, which must not be taken for directories. */
  public static boolean isUrl(String place) {
    return ANY_URL.matcher(place).matches();
  }

  /** The error does not repeat the text, which may hold a secret. */
  public static BucketAddress parse(String url, Server server) {
    Matcher parts = URL.matcher(url);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "expected a directory or s3://BUCKET/PREFIX, without a host, options or credentials");
    }
    return new BucketAddress(parts.group(1), (parts.group(2) + "/").substring(1), server);
  }

  public static URI parseEndpoint(String text) {
    if (!text.matches("https?://([A-Za-z0-9.-]+|\\[[0-9a-fA-F:]+])(:\\d{1,5})?(/[\\w./-]*)?")) {
      throw new IllegalArgumentException(
          "expected an endpoint such as https://s3.example.org:9000, without credentials");
    }
    return URI.create(text);
  }

  public static String parseEncryption(String text) {
    if (!text.matches("AES256|aws:kms|arn:[\\w:/.-]+")) {
      throw new IllegalArgumentException(
          "expected an encryption of AES256, aws:kms, or the ARN of a KMS key");
    }
    return text;
  }

  /** The last segment of the prefix; empty if there is none. */
  public String name() {
    return prefix.substring(parent().prefix.length()).replace("/", "");
  }

  public BucketAddress parent() {
    return new BucketAddress(
        bucket, prefix.substring(0, prefix.lastIndexOf('/', prefix.length() - 2) + 1), server);
  }

  @Override
  public String toString() {
    return ("s3://" + bucket + "/" + prefix).replaceFirst("/$", "");
  }
}

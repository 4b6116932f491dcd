package io.rafttsdb.node.bucket;

import io.rafttsdb.node.config.BucketAddress;
import io.rafttsdb.node.security.Authorities;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** Sets the SDK up so that it works with Amazon's servers and with compatible ones. */
final class S3Clients {

  /** With the SDK's growing pauses, they bridge about half a minute. */
  private static final int ATTEMPTS_MAX = 10;

  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);
  private static final Duration SILENCE_LIMIT = Duration.ofMinutes(1);

  /** Sockets have no timeout for writing. */
  private static final Duration ATTEMPT_LIMIT = Duration.ofMinutes(10);

  private S3Clients() {}

  static S3Client of(BucketAddress.Server server) throws IOException {
    S3ClientBuilder client =
        S3Client.builder()
            .httpClientBuilder(http(server.authorities()))
            .credentialsProvider(DefaultCredentialsProvider.builder().build())
            // By default the SDK sends a CRC in a trailer, which some servers refuse, and others
            // store as part of the object. Content-MD5 works everywhere.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(s3 ->
                s3.chunkedEncodingEnabled(false)
                    .expectContinueEnabled(false)
                    .pathStyleAccessEnabled(server.usesPathStyle()))
            .overrideConfiguration(calls ->
                calls
                    .apiCallAttemptTimeout(ATTEMPT_LIMIT)
                    .retryStrategy(
                        AwsRetryStrategy.standardRetryStrategy().toBuilder()
                            .maxAttempts(ATTEMPTS_MAX)
                            .circuitBreakerEnabled(false)
                            .build()));
    if (server.endpoint() != null) {
      client.endpointOverride(server.endpoint());
      client.region(
          new AwsRegionProviderChain(
                  new SystemSettingsRegionProvider(),
                  new AwsProfileRegionProvider(),
                  () -> Region.US_EAST_1)
              .getRegion());
    }
    if (server.region() != null && !server.region().isBlank()) {
      client.region(Region.of(server.region()));
    }
    return client.build();
  }

  private static UrlConnectionHttpClient.Builder http(@Nullable Path authorities)
      throws IOException {
    UrlConnectionHttpClient.Builder http =
        UrlConnectionHttpClient.builder()
            .connectionTimeout(CONNECT_LIMIT)
            .socketTimeout(SILENCE_LIMIT);
    if (authorities == null) {
      return http;
    }
    try {
      TrustManager trust = Authorities.trust(authorities);
      return http.tlsTrustManagersProvider(() -> new TrustManager[] {trust});
    } catch (GeneralSecurityException e) {
      throw new IOException(
          "the CA certificates in " + authorities + " can't be used: " + e.getMessage(), e);
    }
  }
}

package io.rafttsdb.node.bucket;

import io.rafttsdb.node.config.BucketAddress;
import io.rafttsdb.storage.api.FailureText;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.SdkSystemSetting;

/** Why a request has failed, and what to do. */
final class S3Advice {

  private static final Pattern REGION = Pattern.compile("[a-z0-9-]{1,40}");

  private S3Advice() {}

  /** Without the server's own words, which may repeat a key or a token. */
  static String of(RuntimeException failure, BucketAddress.Server server) {
    if (failure instanceof AwsServiceException answer) {
      String code = answer.awsErrorDetails() == null ? null : answer.awsErrorDetails().errorCode();
      return "the server answered "
          + answer.statusCode()
          + (code == null ? "" : " " + code)
          + advice(answer, Objects.toString(code, ""));
    }
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof UnknownHostException) {
        return "the host "
            + cause.getMessage()
            + " is unknown. Check the endpoint; most self-hosted servers need the path style";
      } else if (cause instanceof ConnectException) {
        return Objects.toString(server.endpoint(), "the server")
            + " can't be reached: "
            + cause.getMessage();
      } else if (cause instanceof SSLException) {
        return "no TLS connection was made. Check the endpoint; a private CA needs backup.s3.authorities or --s3-authorities";
      }
    }
    String message = FailureText.of(failure);
    if (message.startsWith("Unable to load credentials")) {
      return withoutCredentials(message);
    }
    return message.startsWith("Unable to load region")
        ? "the region is unknown. Set AWS_REGION, backup.s3.region or --s3-region"
        : message;
  }

  private static String advice(AwsServiceException answer, String code) {
    Optional<String> region =
        Optional.ofNullable(answer.awsErrorDetails())
            .map(AwsErrorDetails::sdkHttpResponse)
            .flatMap(response -> response.firstMatchingHeader("x-amz-bucket-region"))
            .filter(REGION.asMatchPredicate());
    if (code.startsWith("KMS.")) {
      return ". Check the bucket's KMS key, and the permissions kms:GenerateDataKey and kms:Decrypt";
    }
    return switch (code) {
      case "ExpiredToken", "TokenRefreshRequired", "InvalidToken" ->
          ". The session token is not valid any more: renew the credentials, or use a role";
      case "InvalidAccessKeyId", "SignatureDoesNotMatch" -> ". Check the credentials";
      case "RequestTimeTooSkewed" -> ". Correct this machine's clock";
      case "AccessDenied" ->
          ". Check the credentials, their permissions and the bucket's policy, which may demand backup.s3.encryption or --s3-encryption";
      case "",
          "PermanentRedirect",
          "TemporaryRedirect",
          "AuthorizationHeaderMalformed",
          "IllegalLocationConstraintException" ->
          region
              .filter(_ -> List.of(301, 307, 400).contains(answer.statusCode()))
              .map(name ->
                  ". The bucket is in the region " + name + ": set backup.s3.region or --s3-region")
              .orElseGet(() -> advice(answer.statusCode()));
      default -> advice(answer.statusCode());
    };
  }

  private static String advice(int status) {
    return switch (status) {
      case 301, 307, 400 -> ". Check the region and the endpoint";
      case 401, 403 -> ". Check the credentials, their permissions and this machine's clock";
      case 404 -> ". Create the bucket, or check its name, the endpoint and the path style";
      default -> "";
    };
  }

  private static String withoutCredentials(String message) {
    if (message.contains("Service: Sts")) {
      return "AWS refused to assume the role. Check AWS_ROLE_ARN and the role's trust policy";
    }
    return SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI.getStringValue().isPresent()
            || SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI.getStringValue().isPresent()
        ? "the container's endpoint gave no credentials. Check the Pod Identity agent and association, or the task's role, and the role's trust policy"
        : "no credentials were found. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give this machine or pod a role; with a web identity, check AWS_WEB_IDENTITY_TOKEN_FILE";
  }
}

package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.Randomness;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.node.backup.BackupStore;
import io.rafttsdb.node.backup.BucketStore;
import io.rafttsdb.node.backup.DirectoryStore;
import io.rafttsdb.node.bucket.Bucket;
import io.rafttsdb.node.bucket.ObjectStore;
import io.rafttsdb.node.config.BucketAddress;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options of commands that take a directory or a bucket. */
public final class BucketOptions {

  @Option(
      names = "--s3-endpoint",
      paramLabel = "URL",
      description = "An S3 server other than Amazon's.")
  private @Nullable String endpoint;

  @Option(
      names = "--s3-region",
      paramLabel = "NAME",
      description = "The bucket's region (default: AWS_REGION, or the AWS profile's).")
  private @Nullable String region;

  @Option(
      names = "--s3-path-style",
      description = "Name the bucket in the path, as most self-hosted servers need.")
  private boolean usesPathStyle;

  @Option(
      names = "--s3-authorities",
      paramLabel = "FILE",
      description = "PEM file with the CAs of the S3 server's certificate.")
  private @Nullable Path authorities;

  @Option(
      names = "--s3-encryption",
      paramLabel = "NAME",
      description =
          "AES256, aws:kms or a KMS key's ARN, if the bucket's policy demands it of uploads.")
  private @Nullable String encryption;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command;

  /** Empty if the place is a directory. */
  Optional<BucketAddress> address(String place) {
    if (!BucketAddress.isUrl(place)) {
      return Optional.empty();
    }
    try {
      URI server = endpoint == null ? null : BucketAddress.parseEndpoint(endpoint);
      return Optional.of(
          BucketAddress.parse(
              place,
              new BucketAddress.Server(
                  server,
                  region,
                  usesPathStyle,
                  authorities,
                  encryption == null ? null : BucketAddress.parseEncryption(encryption))));
    } catch (IllegalArgumentException e) {
      throw new ParameterException(command.commandLine(), e.getMessage(), e);
    }
  }

  /** Where a new backup goes. */
  BackupStore store(String place, Path scratch) {
    return address(place)
        .<BackupStore>map(
            address -> new BucketStore(new Bucket(address), scratch, Randomness.secure()))
        .orElseGet(() -> new DirectoryStore(Path.of(place)));
  }

  /** Opens a backup, or a place with backups, in the layout that it has. */
  public BackupPlace open(String place) throws IOException {
    Function<ObjectStore, BucketStore> asBucket =
        objects ->
            new BucketStore(objects, TemporaryDirectory.defaultParent(), Randomness.secure());
    BucketAddress address = address(place).orElse(null);
    return address == null
        ? BackupPlace.of(Path.of(place).toAbsolutePath().normalize(), asBucket)
        : BackupPlace.of(address, asBucket);
  }
}

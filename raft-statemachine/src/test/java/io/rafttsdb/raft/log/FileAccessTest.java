package io.rafttsdb.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rafttsdb.raft.log.DirectoryRefused.AccessDenied;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.UUID;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A directory in which two users have worked. What root does can be tried by root alone, and what
 * is out of reach only by others.
 */
final class FileAccessTest {

  private static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));
  private static final int SERVICE = 65_534;
  private static final String LOG = "raft/00000000-0000-0001-0000-000000000002/current/";
  private static final UUID GROUP = new UUID(1, 2);

  @TempDir Path directory;

  @BeforeEach
  void makeReplica() throws IOException {
    for (String name : new String[] {LOG, "snapshots/1_5/blocks", "blocks", "chunks_head/1"}) {
      Files.createDirectories(directory.resolve(name));
    }
    for (String name : new String[] {"lock", LOG + "log_inprogress_6", LOG + "raft-meta"}) {
      Files.writeString(directory.resolve(name), "x");
    }
  }

  @Test
  void aUserWithoutANameIsShownByItsId() throws IOException {
    assertThat(AccessDenied.processUser("ann")).isEqualTo("ann");
    assertThat(AccessDenied.processUser("?"))
        .isEqualTo(
            Files.exists(Path.of("/proc/self"))
                ? "uid " + Files.getAttribute(directory, "unix:uid")
                : "the user who started it");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "lock",
        "blocks",
        "snapshots/1_5",
        "snapshots/1_5/blocks",
        "chunks_head/1",
        LOG + "log_inprogress_6"
      })
  void anInaccessibleFileIsReported(String name) throws Exception {
    assumeTrue(!IS_ROOT, "nothing is out of reach for root");
    Path file = directory.resolve(name);
    FileAccess.check(directory, GROUP);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("r-xr-xr-x"));

    assertThatThrownBy(() -> FileAccess.check(directory, GROUP))
        .isInstanceOf(AccessDenied.class)
        .hasMessageStartingWith(file + " belongs to ")
        .hasMessageContaining("chown -R");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "lost+found",
        "blocks/lost+found",
        "snapshots/.snapshot",
        "snapshots/1_5.old",
        "raft/11111111-2222-3333-4444-555555555555",
        LOG + "log.tar",
        LOG + "log_inprogress_6.bak"
      })
  void foreignFilesMayBeInaccessible(String name) throws Exception {
    assumeTrue(!IS_ROOT, "nothing is out of reach for root");
    Path foreign = Files.createDirectory(directory.resolve(name));
    Files.setPosixFilePermissions(foreign, PosixFilePermissions.fromString("---------"));

    assertThatCode(() -> FileAccess.check(directory, GROUP)).doesNotThrowAnyException();
    Files.setPosixFilePermissions(foreign, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  @Test
  void filesCreatedByRootAreGivenToTheDirectoryOwner() throws IOException {
    assumeTrue(IS_ROOT, "needs root");
    Files.setAttribute(directory, "unix:uid", SERVICE);
    Files.setAttribute(directory, "unix:gid", SERVICE);

    DirectoryOwner owner = DirectoryOwner.of(directory.resolve("not/there/yet"));
    owner.takeNew(directory);

    assertThat(owner).isEqualTo(new DirectoryOwner(SERVICE, SERVICE));
    assertThat(owner.isServedByRoot()).isTrue();
    for (String name : new String[] {"lock", "snapshots/1_5/blocks", LOG + "log_inprogress_6"}) {
      assertThat(Files.getAttribute(directory.resolve(name), "unix:uid")).isEqualTo(SERVICE);
      assertThat(Files.getAttribute(directory.resolve(name), "unix:gid")).isEqualTo(SERVICE);
    }
  }

  /** Such as a file of the system that somebody has given a second name here. */
  @Test
  void olderFilesOfRootKeepTheirOwner() throws IOException {
    assumeTrue(IS_ROOT, "needs root");
    FileTime old = created("lock");
    Awaitility.await()
        .until(() -> created(Files.createTempFile(directory, "", "")).compareTo(old) > 0);
    Path later = Files.createFile(directory.resolve("later"));

    new DirectoryOwner(SERVICE, SERVICE).take(directory, created(later).toMillis());

    assertThat(Files.getAttribute(later, "unix:uid")).isEqualTo(SERVICE);
    assertThat(Files.getAttribute(directory.resolve("lock"), "unix:uid")).isEqualTo(0);
  }

  private FileTime created(String name) throws IOException {
    return created(directory.resolve(name));
  }

  private static FileTime created(Path file) throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).creationTime();
  }

  @Test
  void aDirectoryOwnedByRootIsUnchanged() throws IOException {
    assumeTrue(IS_ROOT, "needs root");

    DirectoryOwner.of(directory).takeNew(directory);

    assertThat(Files.getAttribute(directory.resolve("lock"), "unix:uid")).isEqualTo(0);
  }
}

package io.rafttsdb.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.backup.Uploads.Upload;
import io.rafttsdb.storage.model.Ulid;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class UploadsTest {

  private static final Upload BLOCK = new Upload(new Ulid(1, 2), null);

  @TempDir private Path data;

  @Test
  void slicesMayBeResentButMayNotLeaveGaps() throws Exception {
    Uploads uploads = new Uploads(data);
    uploads.sweep();
    assertThat(uploads.sizes(BLOCK)).isEmpty();
    assertThat(uploads.take(BLOCK, "chunks/000001", 0, bytes("abc"))).isEqualTo(3);
    assertThat(uploads.take(BLOCK, "chunks/000001", 3, bytes("def"))).isEqualTo(6);
    assertThat(uploads.take(BLOCK, "chunks/000001", 0, bytes("abc"))).isEqualTo(6);
    assertThat(uploads.take(BLOCK, "index", 0, bytes(""))).isZero();
    assertThat(uploads.sizes(BLOCK)).isEqualTo(Map.of("chunks/000001", 6L, "index", 0L));
    assertThat(uploads.of(BLOCK).resolve("chunks/000001")).hasContent("abcdef");
    assertThatThrownBy(() -> uploads.take(BLOCK, "index", 7, bytes("x")))
        .isInstanceOfSatisfying(
            BackupFailure.class, e -> assertThat(e.kind()).isEqualTo(BackupFailure.Kind.REFUSED))
        .hasMessageContaining("at most 0");
    uploads.delete(BLOCK);
    assertThat(uploads.sizes(BLOCK)).isEmpty();
  }

  @Test
  void onlyAnUploadOfTheSameContentIsResumed() throws Exception {
    Uploads uploads = new Uploads(data);
    Upload before = new Upload(BLOCK.block(), new Ulid(3, 4));
    Upload after = new Upload(BLOCK.block(), new Ulid(5, 6));
    long _ = uploads.take(after, "tombstones", 0, bytes("longer"));

    assertThat(uploads.sizes(before)).isEmpty();
    assertThat(uploads.take(before, "tombstones", 0, bytes("none"))).isEqualTo(4);
    uploads.delete(before);
    assertThat(uploads.sizes(after)).isEqualTo(Map.of("tombstones", 6L));
  }

  /** Such a sender goes on from the reported size, or from the end of its own file. */
  @Test
  void anotherVersionFromASenderThatNamesNoContentDiscardsTheUpload() throws Exception {
    Uploads uploads = new Uploads(data);
    long _ = uploads.take(BLOCK, "index", 0, bytes("abc"));
    long _ = uploads.take(BLOCK, "tombstones", 0, bytes("one"));
    assertThat(uploads.sizes(BLOCK)).isEqualTo(Map.of("index", 3L));
    assertThatThrownBy(() -> uploads.take(BLOCK, "tombstones", 0, bytes("two")))
        .hasMessageContaining("discarded");
    assertThat(uploads.sizes(BLOCK)).isEmpty();

    long _ = uploads.take(BLOCK, "index", 0, bytes("abc"));
    assertThatThrownBy(() -> uploads.take(BLOCK, "index", 2, bytes("")))
        .hasMessageContaining("discarded");
    assertThat(uploads.sizes(BLOCK)).isEmpty();
  }

  @Test
  void onlyBlockFilesCanBeUploaded() {
    Uploads uploads = new Uploads(data);
    for (String name : new String[] {"../identity", "chunks/1", "/etc/passwd", "", "index/x"}) {
      assertThatThrownBy(() -> uploads.take(BLOCK, name, 0, bytes("x")))
          .as(name)
          .isInstanceOf(BackupFailure.class);
    }
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void concurrentUploadsAreLimited() throws Exception {
    Uploads uploads = new Uploads(data);
    for (int i = 0; i < 16; i++) {
      long _ = uploads.take(new Upload(new Ulid(0, i), null), "index", 0, bytes("x"));
    }
    assertThatThrownBy(() -> uploads.take(BLOCK, "index", 0, bytes("x")))
        .hasMessageContaining("waiting to be imported");
    uploads.delete(new Upload(new Ulid(0, 3), null));
    assertThat(uploads.take(BLOCK, "index", 0, bytes("x"))).isOne();
    uploads.sweep();
    assertThat(uploads.sizes(BLOCK)).isEmpty();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}

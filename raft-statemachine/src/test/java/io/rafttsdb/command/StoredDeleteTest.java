package io.rafttsdb.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.WriterVersion;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.manifest.ManifestCodec;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** New deletes remove the right series, and those of release 0.1.0 remove what they did. */
class StoredDeleteTest {

  private static final String MANY = "1|2|3|4|5|6|7|\\pL+";

  /** A manifest keeps a delete only while it concerns a part. */
  private static final ManifestPart PART =
      new ManifestPart(
          new Ulid(1, 1),
          ManifestPart.Origin.HEAD,
          0,
          2,
          1,
          List.of(new Ulid(1, 1)),
          0,
          List.of(),
          null,
          BlockEncoding.PROMETHEUS,
          WriterVersion.FIRST);

  @ParameterizedTest
  @CsvSource({MANY + ",x", "xa(?i)*,x", "xa\\Q\\E*,x", "x{*?,x{{", "\\Qx.,x."})
  void aNewDeleteMatchesWhatItsSelectorDoes(String expression, String value) throws Exception {
    Matcher asked = new Matcher(Matcher.Type.REGEX, "v", expression);
    LogCommand.Delete delete = new LogCommand.Delete(List.of(asked), 0, 1);

    assertThat(CommandCodec.decode(CommandCodec.encode(delete))).isEqualTo(delete);
    for (Matcher read : List.of(throughLog(asked), throughManifest(asked))) {
      assertThat(read.matches(value)).isTrue();
      assertThat(value).startsWith(read.prefix());
    }
  }

  @Test
  void aDeleteOfTheEarlierReleaseKeepsItsWrongAnswers() throws Exception {
    Matcher many = Matcher.stored(Matcher.Type.REGEX, "v", MANY);
    for (Matcher read : List.of(throughLog(many), throughManifest(many))) {
      assertThat(read.value()).isEqualTo(MANY);
      assertThat(read.matches("x")).isFalse();
      assertThat(read.matches("Lx")).isTrue();
    }
    Matcher flags = Matcher.stored(Matcher.Type.REGEX, "v", "xa(?i)*");
    for (Matcher read : List.of(throughLog(flags), throughManifest(flags))) {
      assertThat(read.prefix()).isEqualTo("xa");
    }
  }

  @Test
  void anEntryThatTheEarlierReleaseCannotParseStaysMalformed() throws Exception {
    Matcher valid = new Matcher(Matcher.Type.REGEX, "v", "a*?");
    byte[] entry = CommandCodec.encode(new LogCommand.Delete(List.of(valid), 0, 1));
    int at = new String(entry, ISO_8859_1).indexOf("a*?");
    entry[at] = '{';

    assertThat(CommandCodec.decode(entry)).isInstanceOf(LogCommand.Malformed.class);
  }

  private static Matcher throughLog(Matcher matcher) throws Exception {
    byte[] entry = CommandCodec.encode(new LogCommand.Delete(List.of(matcher), 0, 1));
    return ((LogCommand.Delete) CommandCodec.decode(entry)).matchers().getFirst();
  }

  private static Matcher throughManifest(Matcher matcher) {
    BlockDelete delete = new BlockDelete(1, List.of(matcher), 0, 1);
    Manifest manifest =
        new Manifest(
            List.of(PART),
            List.of(),
            List.of(delete),
            1,
            List.of(),
            Optional.empty(),
            Beginning.NONE);
    Manifest read = ManifestCodec.decode(ManifestCodec.encode(manifest, ClusterVersions.KNOWN));
    return read.deletes().getFirst().matchers().getFirst();
  }
}

package io.rafttsdb.raft.ratis;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class RatisInternalsTest {

  @Test
  void thisVersionOfRatisHasAllThatIsUsed() {
    assertThatCode(RatisInternals::resolve).doesNotThrowAnyException();
  }

  @Test
  void theRightNameWithOtherTypesIsRefused() {
    assertThatThrownBy(() -> RatisInternals.method(Silence.class, void.class, "asked", int.class))
        .hasMessageContaining("Silence.asked(int)void");
    assertThatThrownBy(() -> RatisInternals.method(Silence.class, int.class, "asked", long.class))
        .hasMessageContaining("Silence.asked(long)int");
    assertThatThrownBy(() -> RatisInternals.field(Silence.class, int.class, "limitNanos"))
        .hasMessageContaining("Silence.limitNanos of type int");
  }

  @Test
  void everyCheckNamesARenamedField() throws Exception {
    Method check = new RenamingLoader().loadClass(RatisLibrary.class.getName()).getMethod("check");
    for (int start = 0; start < 2; start++) {
      assertThatThrownBy(() -> check.invoke(null))
          .cause()
          .isInstanceOf(IOException.class)
          .hasMessageContainingAll("ServerState.lastNoLeaderTime", "raft-tsdb was built with");
    }
  }

  /** Loads the class path afresh, with another name for one field of Ratis. */
  private static final class RenamingLoader extends ClassLoader {
    RenamingLoader() {
      super(getPlatformClassLoader());
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      String path = "/" + name.replace('.', '/') + ".class";
      try (InputStream file = RatisLibrary.class.getResourceAsStream(path)) {
        if (file == null) {
          throw new ClassNotFoundException(name);
        }
        byte[] code = file.readAllBytes();
        if (name.endsWith(".ServerState")) {
          code =
              new String(code, StandardCharsets.ISO_8859_1)
                  .replace("lastNoLeaderTime", "lastNoLeaderDate")
                  .getBytes(StandardCharsets.ISO_8859_1);
        }
        return defineClass(name, code, 0, code.length);
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }
}

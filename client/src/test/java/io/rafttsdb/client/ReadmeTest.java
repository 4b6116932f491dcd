package io.rafttsdb.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringWriter;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The start that client/README.md shows is compiled and run as it stands there. */
class ReadmeTest {

  private static final Pattern JAVA = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);
  private static final String CLASS = "RoomTemperature";
  private static final Path EXAMPLE =
      Path.of("..", "examples", "plain", "src", "main", "java", CLASS + ".java");
  private static final String ADDRESS = "http://127.0.0.1:9090";

  @Test
  void theStartRuns(@TempDir Path directory) throws Exception {
    String start = start();
    assertThat(start).contains(ADDRESS);
    try (StubNode node = new StubNode()) {
      node.then(204, "")
          .then(
              200,
              """
              {"data":{"resultType":"vector","result":[{"metric":{},"value":[1,"21.5"]}]}}\
              """);
      Path source =
          Files.writeString(
              directory.resolve(CLASS + ".java"),
              start.replace(ADDRESS, node.address().toString()));
      compile(source);
      run(directory);
      assertThat(node.asked())
          .map(asked -> asked.uri().getPath())
          .containsExactly("/api/v1/write", "/api/v1/query");
    }
  }

  @Test
  void theQuickStartMatchesTheExample() throws IOException {
    assertThat(start()).isEqualTo(Files.readString(EXAMPLE));
  }

  private static String start() throws IOException {
    Matcher start = JAVA.matcher(Files.readString(Path.of("README.md")));
    assertThat(start.find()).isTrue();
    return start.group(1);
  }

  private static void compile(Path source) throws Exception {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    Path client =
        Path.of(RaftTsdbClient.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    StringWriter errors = new StringWriter();
    boolean isCompiled =
        compiler
            .getTask(
                errors,
                null,
                null,
                List.of("-classpath", client.toString(), "-proc:none"),
                null,
                compiler.getStandardFileManager(null, null, null).getJavaFileObjects(source))
            .call();
    assertThat(isCompiled).as(errors.toString()).isTrue();
  }

  private static void run(Path directory) throws Exception {
    URL[] urls = {directory.toUri().toURL()};
    try (URLClassLoader loader = new URLClassLoader(urls, ReadmeTest.class.getClassLoader())) {
      Object noArguments = new String[0];
      loader.loadClass(CLASS).getMethod("main", String[].class).invoke(null, noArguments);
    } catch (InvocationTargetException e) {
      throw new AssertionError(e.getCause());
    }
  }
}

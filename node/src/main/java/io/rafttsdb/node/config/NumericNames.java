package io.rafttsdb.node.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import com.typesafe.config.ConfigValueType;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * Turns names and paths that HOCON takes for numbers, such as {@code 01} or {@code 2026.10}, into
 * the text that was typed. Releases up to 0.1.0 used the number ({@code 1}, {@code 2026.1}); where
 * the disk shows that a node ran that way, it goes on so, with a warning.
 */
record NumericNames(Path workingDirectory, Consumer<String> warnings) {

  private static final String NAME = "name";
  private static final String MEMBERS = "members";
  private static final String STORAGE_PATH = "storage.path";

  private static final List<String> OTHER_PATHS =
      List.of(
          "backup.directory",
          "alertmanager.secret-file",
          "alertmanager.authorities",
          "security.certificate",
          "security.private-key",
          "security.node-authorities",
          "security.users");

  // See docs/format/identity.md. The node verifies the file when it opens the directory.
  private static final String IDENTITY = "identity";
  private static final String NAME_FIELD = "name = ";
  private static final int NAME_WITHIN_BYTES = 1024;
  private static final String FIRST_SHARD = "shard-0";

  /** The two readings of a value; equal unless it is a number. */
  private record Readings(String typed, String earlier) {

    static Readings of(Config config, String key) {
      if (!config.hasPath(key)) {
        return new Readings("", "");
      }
      ConfigValue value = config.getValue(key);
      String earlier = String.valueOf(value.unwrapped());
      return new Readings(
          value.valueType() == ConfigValueType.NUMBER ? config.getString(key) : earlier, earlier);
    }

    boolean has(String text) {
      return typed.equals(text) || earlier.equals(text);
    }
  }

  Config withPaths(Config config) {
    Readings name = Readings.of(config, NAME);
    Config result =
        choose(
            config,
            STORAGE_PATH,
            (typed, earlier) ->
                keepsDirectory(
                    name, workingDirectory.resolve(typed), workingDirectory.resolve(earlier)));
    for (String key : OTHER_PATHS) {
      result =
          choose(
              result,
              key,
              (typed, earlier) ->
                  Files.exists(workingDirectory.resolve(earlier))
                      && !Files.exists(workingDirectory.resolve(typed)));
    }
    return result;
  }

  /** In doubt it does: a refused start is better than a start without the data. */
  private static boolean keepsDirectory(Readings name, Path typed, Path earlier) {
    return hasData(earlier) && (!hasData(typed) || ownerOf(earlier).map(name::has).orElse(true));
  }

  /** The names of the node and the members are all read the same way, so that they still match. */
  Config withNames(Config config, Path dataDirectory) {
    List<ConfigValue> members =
        config.root().get(MEMBERS) instanceof ConfigList list ? list : List.of();
    boolean isEarlier =
        ownerOf(dataDirectory)
            .filter(owner -> needsEarlierNames(owner, Readings.of(config, NAME), members))
            .isPresent();
    Config result = choose(config, NAME, (_, _) -> isEarlier);
    result = choose(result, "alertmanager.user", (_, _) -> false);
    List<ConfigValue> named = new ArrayList<>();
    for (ConfigValue member : members) {
      named.add(
          member instanceof ConfigObject object
              ? choose(object.toConfig(), NAME, (_, _) -> isEarlier).root()
              : member);
    }
    return named.isEmpty() ? result : replace(result, MEMBERS, named);
  }

  private static boolean needsEarlierNames(String owner, Readings name, List<ConfigValue> members) {
    List<String> typedForOwner =
        members.stream()
            .filter(ConfigObject.class::isInstance)
            .map(member -> Readings.of(((ConfigObject) member).toConfig(), NAME))
            .filter(member -> member.has(owner))
            .map(Readings::typed)
            .toList();
    boolean fitsAsTyped =
        name.typed.equals(owner) && (typedForOwner.isEmpty() || typedForOwner.contains(owner));
    return !fitsAsTyped && name.earlier.equals(owner);
  }

  /** {@code keepsEarlier} gets the typed and the earlier text, if they differ. */
  private Config choose(Config config, String key, BiPredicate<String, String> keepsEarlier) {
    Readings value = Readings.of(config, key);
    if (value.typed.equals(value.earlier)) {
      return config;
    }
    if (!keepsEarlier.test(value.typed, value.earlier)) {
      return replace(config, key, value.typed);
    }
    warnings.accept(
        config.getValue(key).origin().description()
            + ": "
            + key
            + " = "
            + value.typed
            + " is read as "
            + value.earlier
            + ", as in earlier releases, because the files on"
            + " disk have that name. Write \""
            + value.earlier
            + "\" to keep it; a value in"
            + " quotes is always read as typed");
    return replace(config, key, value.earlier);
  }

  private static Config replace(Config config, String key, Object value) {
    return config.withValue(
        key, ConfigValueFactory.fromAnyRef(value).withOrigin(config.getValue(key).origin()));
  }

  /** A directory that may not be read counts too. */
  private static boolean hasData(Path directory) {
    return Files.isDirectory(directory)
        && !(Files.notExists(directory.resolve(IDENTITY))
            && Files.notExists(directory.resolve(FIRST_SHARD)));
  }

  /** The name of the node that a data directory belongs to. */
  private static Optional<String> ownerOf(Path directory) {
    try (InputStream in = Files.newInputStream(directory.resolve(IDENTITY))) {
      return new String(in.readNBytes(NAME_WITHIN_BYTES), UTF_8)
          .lines()
          .filter(line -> line.startsWith(NAME_FIELD))
          .map(line -> line.substring(NAME_FIELD.length()))
          .findFirst();
    } catch (IOException e) {
      return Optional.empty(); // a new directory, or a problem that opening it will report
    }
  }
}

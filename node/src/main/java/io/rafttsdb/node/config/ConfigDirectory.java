package io.rafttsdb.node.config;

import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigResolver;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Substitutes the configuration file's directory for {@code RAFT_TSDB_CONFIG_DIR}, so that a node's
 * folder works wherever it is copied. Plain relative paths start at the working directory.
 */
record ConfigDirectory(Path directory) implements ConfigResolver {

  private static final String VARIABLE = "RAFT_TSDB_CONFIG_DIR";

  static ConfigResolveOptions optionsFor(@Nullable Path file) {
    ConfigResolveOptions options = ConfigResolveOptions.defaults();
    return file == null
        ? options
        : options.appendResolver(new ConfigDirectory(file.toAbsolutePath().resolveSibling("")));
  }

  @Override
  public @Nullable ConfigValue lookup(String path) {
    // In an included file, the path begins with the section that includes it.
    return path.equals(VARIABLE) || path.endsWith("." + VARIABLE)
        ? ConfigValueFactory.fromAnyRef(directory.toString(), VARIABLE)
        : null;
  }

  @Override
  public ConfigResolver withFallback(ConfigResolver fallback) {
    throw new UnsupportedOperationException("this resolver does not support a fallback");
  }
}

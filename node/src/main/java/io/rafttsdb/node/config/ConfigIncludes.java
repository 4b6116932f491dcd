package io.rafttsdb.node.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigIncludeContext;
import com.typesafe.config.ConfigIncluder;
import com.typesafe.config.ConfigIncluderClasspath;
import com.typesafe.config.ConfigIncluderFile;
import com.typesafe.config.ConfigIncluderURL;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigParseOptions;
import java.io.File;
import java.net.URL;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Resolves {@code include "FILE"} relative to the configuration file's directory, and warns of any
 * include that can't be read. HOCON skips those silently, even if they hold the security section.
 */
record ConfigIncludes(Path directory, Consumer<String> warnings)
    implements ConfigIncluder, ConfigIncluderFile, ConfigIncluderURL, ConfigIncluderClasspath {

  @Override
  public ConfigObject include(ConfigIncludeContext context, String what) {
    return includeFile(context, directory.resolve(what).toFile());
  }

  @Override
  public ConfigObject includeFile(ConfigIncludeContext context, File what) {
    return read(
        context,
        what.getAbsolutePath(),
        options -> ConfigFactory.parseFileAnySyntax(what, options));
  }

  @Override
  public ConfigObject includeURL(ConfigIncludeContext context, URL what) {
    // The user and the query are left out, since they may hold a secret.
    String shown = what.getProtocol() + "://" + what.getHost() + what.getPath();
    return read(context, shown, options -> ConfigFactory.parseURL(what, options));
  }

  @Override
  public ConfigObject includeResources(ConfigIncludeContext context, String what) {
    return read(context, what, options -> ConfigFactory.parseResourcesAnySyntax(what, options));
  }

  @Override
  public ConfigIncluder withFallback(ConfigIncluder fallback) {
    return this;
  }

  private ConfigObject read(
      ConfigIncludeContext context, String name, Function<ConfigParseOptions, Config> parser) {
    try {
      return parser.apply(context.parseOptions().setAllowMissing(false)).root();
    } catch (ConfigException.IO e) {
      // Fails again if what is missing is required, here or in the included file.
      ConfigObject optional = parser.apply(context.parseOptions()).root();
      if (optional.isEmpty()) {
        warnings.accept(
            "the configuration includes "
                + name
                + ", which is missing, is unreadable, or does"
                + " not end in .conf, .json or .properties; continuing without its settings."
                + " Write include required(...) to make this an error");
      }
      return optional;
    }
  }
}

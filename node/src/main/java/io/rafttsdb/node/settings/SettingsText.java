package io.rafttsdb.node.settings;

import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.config.PrometheusSize;
import io.rafttsdb.node.relabel.RelabelRules;
import io.rafttsdb.node.relabel.StoredRelabeling;
import io.rafttsdb.storage.api.Settings;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Converts the values of settings between what users write and what is stored. */
public final class SettingsText {

  static final String NO_LIMIT = "none";

  private SettingsText() {}

  /** Checks relabeling rules, and returns their stored form. */
  static String rules(String yaml) {
    RelabelRules.check(yaml);
    return StoredRelabeling.of(yaml);
  }

  static String trueOrFalse(String text) {
    String word = text.toLowerCase(Locale.ROOT);
    if (!word.equals("true") && !word.equals("false")) {
      throw new IllegalArgumentException("expected true or false, got \"" + text + "\"");
    }
    return word;
  }

  /** A series limit; stored as 0 if there is none. */
  static String count(String text) {
    try {
      return text.equals(NO_LIMIT) ? "0" : Long.toString(Long.parseLong(text));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("expected a number or none, got \"" + text + "\"", e);
    }
  }

  /** Null if there is no such value; a failure names the setting. */
  static <T> @Nullable T value(
      Map<String, String> values, String name, Function<String, T> reader) {
    String text = values.get(name);
    try {
      return text == null ? null : reader.apply(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(name + ": " + e.getMessage(), e);
    }
  }

  static String milliseconds(String text) {
    return Long.toString(PrometheusDuration.parse(text).toMillis());
  }

  static String millisecondsOrNone(String text) {
    return text.equals(NO_LIMIT) ? Long.toString(Settings.UNLIMITED) : milliseconds(text);
  }

  static String bytesOrNone(String text) {
    return Long.toString(text.equals(NO_LIMIT) ? Settings.UNLIMITED : PrometheusSize.parse(text));
  }

  static String number(String text) {
    try {
      return Integer.toString(Integer.parseInt(text));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("expected a number, got \"" + text + "\"", e);
    }
  }

  static String duration(long ms) {
    return PrometheusDuration.format(Duration.ofMillis(ms));
  }

  static String retentionTime(Settings settings, String unlimited) {
    long ms = settings.retentionMs();
    return ms == Settings.UNLIMITED ? unlimited : duration(ms);
  }

  static String retentionSize(Settings settings, String unlimited) {
    long bytes = settings.retentionBytes();
    return bytes == Settings.UNLIMITED ? unlimited : PrometheusSize.format(bytes);
  }

  static String count(long series) {
    return series == 0 ? NO_LIMIT : Long.toString(series);
  }
}

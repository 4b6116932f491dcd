package io.rafttsdb.node.settings;

import io.rafttsdb.node.text.JsonRecords;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The answer of {@link SettingsEndpoint}.
 *
 * @param explicit the names that an operator has set; null from release 0.1.0
 */
public record SettingsReport(
    @JsonRecords.MayBeAbsent long appliedIndex,
    Map<String, String> settings,
    @Nullable List<String> explicit) {}

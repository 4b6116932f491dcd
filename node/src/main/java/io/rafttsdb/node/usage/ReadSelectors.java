package io.rafttsdb.node.usage;

import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import java.util.List;
import java.util.Set;

/** Decides which metrics the matchers of a selector read. In doubt, it is more of them. */
public final class ReadSelectors {

  /** A longer list of names is noted as one selector, so that one query can't fill the record. */
  private static final int NAMES_MAX = 100;

  private static final Set<String> ANY_NAME = Set.of(".*", ".+");

  /** PromQL refuses a selector that matches series without any label. */
  private static final String HAS_NAME = Labels.METRIC_NAME + "!=\"\"";

  private ReadSelectors() {}

  /** The names that the selector lists; empty if they must be looked up. */
  static Set<String> names(List<Matcher> matchers) {
    for (Matcher matcher : matchers) {
      Set<String> names = choosesNames(matcher) ? matcher.literals() : null;
      if (names != null && names.size() <= NAMES_MAX) {
        return names;
      }
    }
    return Set.of();
  }

  /**
   * The selector by which to look up the names. If it chooses names, its other labels are left out,
   * because an alert on {@code code="500"} needs its metric even while no series has that code. So
   * is a matcher that would make the text too long for the record.
   */
  static String text(List<Matcher> matchers) {
    boolean isByName = isByName(matchers);
    String end = HAS_NAME + "}";
    StringBuilder text = new StringBuilder("{");
    for (Matcher each : matchers) {
      if (!isByName || each.name().equals(Labels.METRIC_NAME)) {
        String part =
            Quoting.labelName(each.name())
                + each.type().symbol()
                + Quoting.quote(each.value())
                + ",";
        if (text.length() + part.length() + end.length() <= MetricReads.KEY_CHARS_MAX) {
          text.append(part);
        }
      }
    }
    return text + end;
  }

  /** Whether the selector chooses its metrics by their names. */
  public static boolean isByName(List<Matcher> matchers) {
    return matchers.stream().anyMatch(ReadSelectors::choosesNames);
  }

  private static boolean choosesNames(Matcher matcher) {
    return matcher.name().equals(Labels.METRIC_NAME)
        && (matcher.type() == Matcher.Type.EQUAL
            || (matcher.type() == Matcher.Type.REGEX && !ANY_NAME.contains(matcher.value())));
  }

  /** The tenant that the selector keeps to, as {@code LABEL=NAME}; empty if it may see several. */
  static String tenant(List<Matcher> matchers, String tenantLabel) {
    for (Matcher matcher : matchers) {
      if (!tenantLabel.isEmpty()
          && matcher.type() == Matcher.Type.EQUAL
          && matcher.name().equals(tenantLabel)
          && TenantSettings.isName(matcher.value())) {
        return tenantLabel + "=" + matcher.value();
      }
    }
    return "";
  }
}

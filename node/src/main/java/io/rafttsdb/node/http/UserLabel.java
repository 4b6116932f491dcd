package io.rafttsdb.node.http;

import java.util.regex.Pattern;

/**
 * The label that a user is restricted to, such as {@code tenant=x}. The user reads only series with
 * this label, and it is added to everything the user writes.
 *
 * @param isTenant whether it is the cluster's tenant label; see {@link TenantCheck}
 */
public record UserLabel(String name, String value, boolean isTenant) {

  private static final Pattern NAME = Pattern.compile("[a-zA-Z_][a-zA-Z0-9_]{0,62}");
  private static final Pattern VALUE = Pattern.compile("[^\\s\\p{Cntrl}]{1,128}");

  public UserLabel {
    if (!NAME.matcher(name).matches() || name.startsWith("__") || !VALUE.matcher(value).matches()) {
      throw new IllegalArgumentException(
          "expected a label such as tenant=x, a name of letters, digits and '_' that does not"
              + " begin with \"__\", and a value without spaces, got \""
              + name
              + "="
              + value
              + "\"");
    }
  }

  /** Reads {@code tenant=x}. */
  public static UserLabel parse(String text) {
    int equals = text.indexOf('=');
    return new UserLabel(text.substring(0, Math.max(0, equals)), text.substring(equals + 1), false);
  }

  /** As {@link #parse} reads it. */
  @Override
  public String toString() {
    return name + "=" + value;
  }
}

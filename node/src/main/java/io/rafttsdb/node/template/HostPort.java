package io.rafttsdb.node.template;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An instance's address, {@code host:port}.
 *
 * @param port empty where there is none
 */
record HostPort(String host, String port) {

  /** An IPv6 address with a port is in brackets. */
  private static final Pattern BOTH =
      Pattern.compile("(?:\\[(?<inner>[^\\[\\]]*)]|(?<host>[^:\\[\\]]*)):(?<port>[^:\\[\\]]*)");

  private static final Pattern IP_V4 =
      Pattern.compile("((25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)(\\.(?!$)|$)){4}");

  /** Anything that is not {@code host:port} is taken as a bare host. */
  static HostPort of(String address) {
    Matcher both = BOTH.matcher(address);
    if (!both.matches()) {
      return new HostPort(address, "");
    }
    String inner = both.group("inner");
    return new HostPort(inner == null ? both.group("host") : inner, both.group("port"));
  }

  /** The first part of a host's name, with the port; an IP address stays as it is. */
  static String withoutDomain(String address) {
    HostPort both = of(address);
    if (IP_V4.matcher(both.host).matches() || both.host.indexOf(':') >= 0) {
      return address;
    }
    int dot = both.host.indexOf('.');
    String first = dot < 0 ? both.host : both.host.substring(0, dot);
    return both.port.isEmpty() ? first : first + ":" + both.port;
  }
}

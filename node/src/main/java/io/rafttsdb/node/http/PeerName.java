package io.rafttsdb.node.http;

import java.util.UUID;

/**
 * Identifies a node in peer requests. An address is not enough, since another node may have taken
 * it over. An unknown part is empty and matches any value. Requests carry {@code X-Raft-Tsdb-To:
 * CLUSTER_ID NAME INCARNATION} ({@code -} if unknown), and any other node answers 503. Answers
 * without the matching {@code X-Raft-Tsdb-From} are ignored.
 *
 * @param cluster the cluster's UUID
 * @param member the name that the operator gave the node
 * @param incarnation that of the member's data directory
 */
public record PeerName(String cluster, String member, String incarnation) {

  private static final int PART_LENGTH_MAX = 63;
  private static final String UNKNOWN = "-"; // no part begins with it

  public PeerName {
    for (String part : new String[] {cluster, member, incarnation}) {
      if (!isPart(part) || part.startsWith(UNKNOWN)) {
        throw new IllegalArgumentException(
            "\"" + part + "\" in a node's name, expected up to 63 letters, digits, dots, dashes");
      }
    }
  }

  /** Not a pattern, since names are checked several times for each request between nodes. */
  private static boolean isPart(String part) {
    for (int i = 0; i < part.length(); i++) {
      char c = part.charAt(i);
      boolean isLetterOrDigit = c <= 'z' && Character.isLetterOrDigit(c);
      if (!isLetterOrDigit && c != '.' && c != '_' && c != '-') {
        return false;
      }
    }
    return part.length() <= PART_LENGTH_MAX;
  }

  /** Matches any member of the cluster. */
  public static PeerName anyOf(UUID cluster) {
    return new PeerName(cluster.toString(), "", "");
  }

  /** A node known only by its configured name. */
  public static PeerName called(String member) {
    return new PeerName("", member, "");
  }

  /** Whether the node matches every known part of this name. */
  public boolean means(PeerName node) {
    return fits(cluster, node.cluster)
        && fits(member, node.member)
        && fits(incarnation, node.incarnation);
  }

  private static boolean fits(String meant, String found) {
    return meant.isEmpty() || meant.equals(found);
  }

  public String shown() {
    return (member.isEmpty() ? "a node" : member)
        + (incarnation.isEmpty() ? "" : "-" + incarnation)
        + (cluster.isEmpty() ? "" : " of the cluster " + cluster);
  }

  /** {@code CLUSTER MEMBER INCARNATION}, as the headers have it. */
  @Override
  public String toString() {
    return written(cluster) + " " + written(member) + " " + written(incarnation);
  }

  private static String written(String part) {
    return part.isEmpty() ? UNKNOWN : part;
  }

  /** Reads {@link #toString}. */
  public static PeerName parse(String text) {
    String[] parts = text.split(" ", -1);
    if (parts.length != 3) {
      throw new IllegalArgumentException(
          "\"" + text + "\", expected the cluster, name and incarnation of a node");
    }
    return new PeerName(read(parts[0]), read(parts[1]), read(parts[2]));
  }

  private static String read(String part) {
    return part.equals(UNKNOWN) ? "" : part;
  }
}

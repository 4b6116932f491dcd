package io.rafttsdb.node.config;

import io.rafttsdb.raft.Member;
import java.util.regex.Pattern;

/** A node as the configuration names it, with the addresses at which others reach it. */
public record MemberAddress(String name, Address http, Address raft) {

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_.-]{0,62}");

  public MemberAddress {
    checkName(name);
    if (http.equals(raft)) {
      throw new IllegalArgumentException(
          "node " + name + " has " + http + " for both HTTP and Raft, expected two ports");
    }
  }

  /** Throws if this is not a valid node name. */
  public static void checkName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "\""
              + name
              + "\" is not a valid node name: expected 1 to 63 letters, digits, '_', '.', '-',"
              + " beginning with a letter or digit");
    }
  }

  public static MemberAddress of(Member member) {
    return new MemberAddress(
        member.name(), Address.parse(member.httpAddress()), Address.parse(member.raftAddress()));
  }
}

package io.rafttsdb.jepsen.environment;

/** A directed link between two nodes, or between a node and the clients. */
public record Link(String from, String to) {

  /** The endpoint name of the clients. */
  public static final String CLIENTS = "clients";
}

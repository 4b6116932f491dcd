package io.rafttsdb.node.template;

/** Go's nil; also the value of a missing key in {@link Arguments}. */
enum Nil {
  NIL
}

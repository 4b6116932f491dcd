/**
 * The wire format of Prometheus's remote write and remote read: protobuf ({@link
 * io.rafttsdb.wire.ProtoReader}, {@link io.rafttsdb.wire.ProtoWriter}), the messages of both, and
 * Snappy. Used by both client and node. Java 17 and without dependencies, because the client brings
 * it into every application.
 */
@NullMarked
package io.rafttsdb.wire;

import org.jspecify.annotations.NullMarked;

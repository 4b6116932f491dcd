package io.rafttsdb.node.http;

import io.netty.channel.EventLoopGroup;

/** The threads that a node's server and its requests to other nodes share. */
public record EventLoops(EventLoopGroup group) {}

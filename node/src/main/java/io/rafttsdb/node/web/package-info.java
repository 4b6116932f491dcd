/** Serves the web UI. */
@NullMarked
package io.rafttsdb.node.web;

import org.jspecify.annotations.NullMarked;

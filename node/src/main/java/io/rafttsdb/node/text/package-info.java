/**
 * Text handling shared by the server and the command line: encodings, small JSON objects, timestamp
 * units and spelling suggestions.
 */
@NullMarked
package io.rafttsdb.node.text;

import org.jspecify.annotations.NullMarked;

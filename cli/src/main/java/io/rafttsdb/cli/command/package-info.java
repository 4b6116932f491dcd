/** What commands share: options, requests to a node, errors and exit codes. */
@NullMarked
package io.rafttsdb.cli.command;

import org.jspecify.annotations.NullMarked;

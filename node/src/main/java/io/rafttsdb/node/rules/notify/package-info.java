/** Sends alerts to Alertmanagers. */
@NullMarked
package io.rafttsdb.node.rules.notify;

import org.jspecify.annotations.NullMarked;

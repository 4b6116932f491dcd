/** Three local nodes with live data. */
@NullMarked
package io.rafttsdb.cli.demo;

import org.jspecify.annotations.NullMarked;

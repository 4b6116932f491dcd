@NullMarked
package io.rafttsdb.cli;

import org.jspecify.annotations.NullMarked;

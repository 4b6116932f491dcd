@NullMarked
package io.rafttsdb.cli.format;

import org.jspecify.annotations.NullMarked;

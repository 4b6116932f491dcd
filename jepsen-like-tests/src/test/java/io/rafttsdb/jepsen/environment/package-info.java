@NullMarked
package io.rafttsdb.jepsen.environment;

import org.jspecify.annotations.NullMarked;

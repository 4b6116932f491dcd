@NullMarked
package io.rafttsdb.jepsen.nemesis;

import org.jspecify.annotations.NullMarked;

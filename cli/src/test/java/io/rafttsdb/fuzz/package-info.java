@NullMarked
package io.rafttsdb.fuzz;

import org.jspecify.annotations.NullMarked;

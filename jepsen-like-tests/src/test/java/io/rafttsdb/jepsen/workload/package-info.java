@NullMarked
package io.rafttsdb.jepsen.workload;

import org.jspecify.annotations.NullMarked;

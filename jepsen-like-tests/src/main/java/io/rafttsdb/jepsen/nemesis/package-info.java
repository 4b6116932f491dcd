/** How faults are injected, verified, healed and scheduled. Start at {@link Faults}. */
@NullMarked
package io.rafttsdb.jepsen.nemesis;

import org.jspecify.annotations.NullMarked;

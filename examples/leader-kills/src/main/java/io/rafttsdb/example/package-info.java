/**
 * An application that writes through the client while leaders are killed, then reads everything
 * back. It depends only on the client library. Start at {@link LeaderKills}.
 */
@NullMarked
package io.rafttsdb.example;

import org.jspecify.annotations.NullMarked;

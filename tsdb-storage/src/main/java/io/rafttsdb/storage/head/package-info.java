/**
 * The Head: the newest samples of every series. Only the apply thread writes it, and readers never
 * block that thread. Begin with {@link io.rafttsdb.storage.head.Head} for writes and {@link
 * io.rafttsdb.storage.head.HeadQuerier} for queries; {@code Isolation} explains how they run
 * concurrently.
 */
@NullMarked
package io.rafttsdb.storage.head;

import org.jspecify.annotations.NullMarked;

/**
 * The data model that every module shares. Begin with {@link io.rafttsdb.storage.model.Labels},
 * {@link io.rafttsdb.storage.model.SampleBatch} for writes and {@link
 * io.rafttsdb.storage.model.Selection} for queries.
 */
@NullMarked
package io.rafttsdb.storage.model;

import org.jspecify.annotations.NullMarked;

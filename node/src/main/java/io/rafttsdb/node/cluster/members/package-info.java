/**
 * Adds, replaces and removes members. Begin with {@link MembershipChanges} and {@link VoterChange}.
 */
@NullMarked
package io.rafttsdb.node.cluster.members;

import org.jspecify.annotations.NullMarked;

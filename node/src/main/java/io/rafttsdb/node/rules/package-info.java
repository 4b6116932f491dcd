/**
 * Recording and alerting rules: their file format, storage, evaluation and notifications. Begin at
 * {@link io.rafttsdb.node.rules.Rules}, which wires them up; {@link
 * io.rafttsdb.node.rules.RuleFile} is the format. A <i>slot</i> is one scheduled evaluation of a
 * group.
 */
@NullMarked
package io.rafttsdb.node.rules;

import org.jspecify.annotations.NullMarked;

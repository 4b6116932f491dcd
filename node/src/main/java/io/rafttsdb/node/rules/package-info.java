/**
 * Recording and alerting rules: their file format, storage, evaluation and notifications. Begin at
 * {@link io.rafttsdb.node.rules.Rules}, which wires them up; {@link
 * io.rafttsdb.node.rules.file.RuleFile} is the format. A <i>slot</i> is one scheduled evaluation of
 * a group.
 *
 * <p>A slot is one conditional transaction on the first shard's key-values, with its samples, alert
 * states and progress. If two nodes evaluate the same slot, one is refused, so there are no locks,
 * leases or state to restore. Evaluators outside the store could disagree, and one that took over
 * would forget pending alerts and leave a gap; writing samples as senders do could mix two
 * evaluators' results. An entry per rule would cost 67 entries a second for a thousand rules. Each
 * transaction copies the key-value table, which suits thousands of keys.
 *
 * <p>Alerts about the present come first. A group that has fallen behind jumps to the present
 * ({@code SlotChoice}), and {@code GapFiller} records the skipped slots behind it.
 *
 * <p>Apply knows nothing of rules: an evaluation depends on a clock, limits and the PromQL version,
 * so replicas would diverge.
 */
@NullMarked
package io.rafttsdb.node.rules;

import org.jspecify.annotations.NullMarked;

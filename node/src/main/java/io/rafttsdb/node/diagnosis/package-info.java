/** What an operator asks of all nodes during an incident. None of it needs a majority. */
@NullMarked
package io.rafttsdb.node.diagnosis;

import org.jspecify.annotations.NullMarked;

package io.rafttsdb.storage;

/**
 * The progress of scrubbing on a node.
 *
 * @param asked the number of rounds requested
 * @param done the last completed request: all blocks were read after it was made
 * @param read blocks read in the current or last round
 * @param damaged blocks found damaged, unreadable or different from the majority's since the node
 *     started
 * @param skipped those of them that stay unchecked, because a file could not be opened
 * @param readBytes since the node started
 */
public record ScrubReport(
    long asked, long done, long read, long damaged, long skipped, long readBytes) {}

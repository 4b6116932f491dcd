package io.rafttsdb.raft.ratis;

import org.apache.ratis.server.RaftServer;

/**
 * What a member says of one group.
 *
 * @param commitIndex {@link #NONE} unless it leads in this term, and has applied an entry of it
 * @param membersIndex of the newest configuration in its log
 */
record GroupState(long term, long commitIndex, long membersIndex) {
  static final long NONE = -1;

  /** Of a member that gave no answer, or does not run the group. */
  static final GroupState UNKNOWN = new GroupState(NONE, NONE, NONE);

  /**
   * Takes no lock. The term is read first and last, so it is the same for all that is read between.
   */
  static GroupState of(RaftServer.Division division) {
    long appliedTerm = division.getStateMachine().getLastAppliedTermIndex().getTerm();
    long commitIndex = division.getRaftLog().getLastCommittedIndex();
    long membersIndex = division.getRaftConf().getLogEntryIndex();
    boolean leads = division.getInfo().isLeaderReady();
    long term = division.getInfo().getCurrentTerm();
    return new GroupState(term, leads && appliedTerm == term ? commitIndex : NONE, membersIndex);
  }
}

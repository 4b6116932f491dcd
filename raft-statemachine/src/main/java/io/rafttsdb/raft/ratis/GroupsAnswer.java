package io.rafttsdb.raft.ratis;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The answer to the {@link GroupsQuestion} with this number, in the order of its groups. */
record GroupsAnswer(long number, List<GroupState> states) {
  static final DataCodec<GroupsAnswer> CODEC =
      new DataCodec<>(GroupsAnswer::write, GroupsAnswer::read);

  private void write(DataOutputStream out) throws IOException {
    out.writeLong(number);
    out.writeShort(states.size());
    for (GroupState each : states) {
      out.writeLong(each.term());
      out.writeLong(each.commitIndex());
      out.writeLong(each.membersIndex());
    }
  }

  private static GroupsAnswer read(DataInputStream in) throws IOException {
    GroupsAnswer answer = new GroupsAnswer(in.readLong(), new ArrayList<>());
    for (int left = in.readUnsignedShort(); left > 0; left--) {
      answer.states.add(new GroupState(in.readLong(), in.readLong(), in.readLong()));
    }
    return answer;
  }
}

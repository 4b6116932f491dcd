package io.rafttsdb.raft.ratis;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/** Asks a member for its {@link GroupState} in some groups. Members are named by their ids. */
record GroupsQuestion(long number, String from, String to, List<Group> groups) {
  static final DataCodec<GroupsQuestion> CODEC =
      new DataCodec<>(GroupsQuestion::write, GroupsQuestion::read);

  /** With the asker's commit index, so that a leader can send it a later one. */
  record Group(UUID id, long commitIndex) {}

  private void write(DataOutputStream out) throws IOException {
    out.writeLong(number);
    out.writeUTF(from);
    out.writeUTF(to);
    out.writeShort(groups.size());
    for (Group each : groups) {
      out.writeLong(each.id.getMostSignificantBits());
      out.writeLong(each.id.getLeastSignificantBits());
      out.writeLong(each.commitIndex);
    }
  }

  private static GroupsQuestion read(DataInputStream in) throws IOException {
    GroupsQuestion question =
        new GroupsQuestion(in.readLong(), in.readUTF(), in.readUTF(), new ArrayList<>());
    for (int left = in.readUnsignedShort(); left > 0; left--) {
      question.groups.add(new Group(new UUID(in.readLong(), in.readLong()), in.readLong()));
    }
    return question;
  }

  /**
   * An earlier incarnation at this address may have been a voter, and this one must not speak for
   * it.
   */
  GroupsAnswer answer(
      RaftPeerId self, Function<RaftGroupId, Optional<RaftServer.Division>> running) {
    List<GroupState> states = new ArrayList<>();
    for (Group each : groups) {
      RaftServer.Division division =
          to.equals(self.toString())
              ? running.apply(RaftGroupId.valueOf(each.id)).orElse(null)
              : null;
      GroupState state = division == null ? GroupState.UNKNOWN : GroupState.of(division);
      states.add(state);
      if (division != null && state.commitIndex() > each.commitIndex) {
        ReadIndexQuorum.of(division).sendCommitIndex(from);
      }
    }
    return new GroupsAnswer(number, states);
  }
}

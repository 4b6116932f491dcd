package io.rafttsdb.jepsen.environment;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.jepsen.environment.Machine.Means;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MachineTest {

  @Test
  void missingProgramsAreNamedWithTheirPackages(@TempDir Path bin) throws IOException {
    for (String name : List.of("ip", "tc", "ss", "nsenter", "cc", "fsfreeze", "mount", "umount")) {
      assertThat(Files.createFile(bin.resolve(name)).toFile().setExecutable(true)).isTrue();
    }
    Machine machine = new Machine(Machine.Sandbox.ROOT, bin.toString());

    assertThat(machine.lacks(Means.NETWORK)).contains("needs nft: install nftables");
    assertThat(machine.lacks(Means.DETOURS)).isEqualTo(machine.lacks(Means.NETWORK));
    assertThat(machine.lacks(Means.DISKS)).contains("needs mkfs.xfs, xfs_io: install xfsprogs");
    assertThat(machine.has(Means.CLOCKS)).isTrue();
  }
}

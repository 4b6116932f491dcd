package io.rafttsdb.jepsen.mutant;

import io.rafttsdb.jepsen.Ground;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs real nodes that have one of the {@link Mutants}. */
public final class MutantGround implements Ground {
  private final Ground ground;
  private final Path classes;

  /** Compiles the named mutant into a directory. */
  public MutantGround(Ground ground, String name, Path directory) throws IOException {
    this.ground = ground;
    this.classes = directory.resolve("classes").toAbsolutePath();
    Mutant mutant =
        Mutants.ALL.stream().filter(each -> each.name().equals(name)).findFirst().orElseThrow();
    mutant.change().write(Path.of(".."), classes);
  }

  @Override
  public Member member(int number) {
    return ground.member(number);
  }

  @Override
  public List<String> command(Member member, Path config) {
    List<String> command = new ArrayList<>(ground.command(member, config));
    int classPath = command.indexOf("-cp") + 1;
    command.set(classPath, classes + File.pathSeparator + command.get(classPath));
    return command;
  }
}

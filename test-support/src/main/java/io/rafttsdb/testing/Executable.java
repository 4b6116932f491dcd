package io.rafttsdb.testing;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The files that may be a program, in order, and what to say if none is. */
public record Executable(List<Path> candidates, String ifMissing) {

  public static Executable onPath(String name) {
    String[] places = System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1);
    return new Executable(
        Stream.of(places).map(place -> Path.of(place, name)).toList(),
        "no " + name + " on the PATH");
  }

  /** Looks in the directory that the variable names, in its {@code bin}, then on the PATH. */
  public static Executable named(String name, String homeVariable) {
    Stream<Path> inHome =
        Stream.ofNullable(System.getenv(homeVariable))
            .flatMap(home -> Stream.of(Path.of(home, name), Path.of(home, "bin", name)));
    return new Executable(
        Stream.concat(inHome, onPath(name).candidates.stream()).toList(),
        "no " + name + " in " + homeVariable + " or on the PATH");
  }

  /** Adds where to get it to the message. */
  public Executable from(String source) {
    return new Executable(candidates, ifMissing + " (" + source + ")");
  }

  public Optional<Path> path() {
    return candidates.stream().filter(Files::isExecutable).findFirst();
  }

  public Path orSkip() {
    return path().orElseGet(() -> abort(ifMissing));
  }
}

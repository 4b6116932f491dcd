package io.rafttsdb.bench;

import io.rafttsdb.storage.file.LocalDisk;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The processes of a system under test, started in an empty directory. Closing stops them. */
final class RunningContender implements AutoCloseable {

  private static final Duration READY_MAX = Duration.ofMinutes(2);
  private static final long END_SECONDS_MAX = 30;
  private static final long POLL_MS = 20;

  private final Contender contender;
  private final Path home;
  private final int port;
  private List<Process> processes;
  private List<URI> urls;

  private RunningContender(
      Contender contender, Path home, int port, List<Process> processes, List<URI> urls) {
    this.contender = contender;
    this.home = home;
    this.port = port;
    this.processes = processes;
    this.urls = urls;
  }

  /**
   * Starts a system and waits until it can be written to.
   *
   * @param parent where its directory is made; an old one is deleted
   */
  static RunningContender start(Contender contender, Path parent)
      throws IOException, InterruptedException {
    Path home = parent.resolve(contender.name().replace(' ', '-'));
    new LocalDisk().delete(home);
    Files.createDirectories(home);
    int port = freePort();
    List<Process> processes = begin(contender, home, port);
    try {
      List<URI> urls = awaitReady(contender, processes, port);
      return new RunningContender(contender, home, port, processes, urls);
    } catch (InterruptedException | RuntimeException e) {
      stop(processes);
      throw e;
    }
  }

  private static List<Process> begin(Contender contender, Path home, int port) throws IOException {
    List<Process> processes = new ArrayList<>();
    for (List<String> command : contender.commands(home.resolve("data"), port)) {
      processes.add(
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(home.resolve("log").toFile()))
              .start());
    }
    return processes;
  }

  /**
   * Kills all processes with SIGKILL, restarts the system on its data, and waits until it accepts
   * writes.
   */
  double restartAfterKill() throws IOException, InterruptedException {
    List<ProcessHandle> all = tree().all().toList();
    all.forEach(ProcessHandle::destroyForcibly);
    for (ProcessHandle each : all) {
      each.onExit().join();
    }
    long start = System.nanoTime();
    processes = begin(contender, home, port);
    urls = awaitReady(contender, processes, port);
    return (System.nanoTime() - start) / 1e9;
  }

  /** The remote write URL of the first server, which also answers queries. */
  URI url() {
    return urls.getFirst();
  }

  /** The URLs that must each receive every write. */
  List<URI> urls() {
    return urls;
  }

  /** The data directory. */
  Path data() {
    return home.resolve("data");
  }

  ProcessTree tree() {
    return new ProcessTree(processes.stream().map(Process::toHandle).toList());
  }

  private static List<URI> awaitReady(Contender contender, List<Process> processes, int port)
      throws InterruptedException {
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    long start = System.nanoTime();
    while (System.nanoTime() - start < READY_MAX.toNanos()) {
      for (Process process : processes) {
        if (!process.isAlive()) {
          throw new IllegalStateException(
              contender.name() + " ended with code " + process.exitValue() + "; see its log");
        }
      }
      try {
        List<URI> urls = contender.ready(http, port);
        if (!urls.isEmpty()) {
          return urls;
        }
      } catch (IOException e) {
        continue; // it does not listen yet
      } finally {
        TimeUnit.MILLISECONDS.sleep(POLL_MS);
      }
    }
    throw new IllegalStateException(contender.name() + " is not ready after " + READY_MAX);
  }

  /** A free base port for which the other ports of a three-node cluster are free too. */
  static int freePort() throws IOException {
    for (int port = 20_000; port < 30_000; port += 10) {
      boolean free = true;
      for (int offset : new int[] {0, 1, 2, 1000, 1001, 1002}) {
        try (ServerSocket socket = new ServerSocket(port + offset)) {
          free = free && socket.isBound();
        } catch (IOException e) {
          free = false;
        }
      }
      if (free) {
        return port;
      }
    }
    throw new IOException("no free ports from 20000 to 30000");
  }

  private static void stop(List<Process> processes) {
    List<ProcessHandle> below = processes.stream().flatMap(Process::descendants).toList();
    processes.forEach(Process::destroy);
    for (Process process : processes) {
      process.onExit().completeOnTimeout(process, END_SECONDS_MAX, TimeUnit.SECONDS).join();
      process.destroyForcibly().onExit().join();
    }
    below.forEach(ProcessHandle::destroyForcibly);
  }

  @Override
  public void close() {
    stop(processes);
  }
}

package oncelog.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** A child process whose output goes to files. The kernel kills it when this JVM dies. */
public final class Child implements AutoCloseable {
  // The parent-death signal is sent when the forking thread ends, so that thread must not end.
  private static final ExecutorService LAUNCHER =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("launcher").daemon().factory());
  private static final int TAIL_LENGTH = 4000;

  private final Path out;
  private final Path err;
  private final Process process;

  Child(List<String> command, Path directory, Path logStem) throws Exception {
    out = Path.of(logStem + ".out");
    err = Path.of(logStem + ".err");
    List<String> guarded = new ArrayList<>(List.of("setpriv", "--pdeathsig", "KILL"));
    guarded.addAll(command);
    ProcessBuilder builder = new ProcessBuilder(guarded).directory(directory.toFile())
        .redirectOutput(out.toFile()).redirectError(err.toFile());
    process = LAUNCHER.submit(builder::start).get();
  }

  public long pid() {
    return process.pid();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /** The peak resident memory so far. */
  public long peakMegabytes() throws IOException {
    String line = Files.readAllLines(Path.of("/proc/" + pid(), "status")).stream()
        .filter(entry -> entry.startsWith("VmHWM:")).findFirst().orElseThrow();
    return Long.parseLong(line.replaceAll("\\D", "")) * 1024 / 1_000_000;
  }

  /** The user and system time of all threads so far. */
  public Duration cpuTime() {
    return process.info().totalCpuDuration().orElseThrow();
  }

  /** The standard output so far. */
  public String out() throws IOException {
    return new String(Files.readAllBytes(out), UTF_8);
  }

  /** The standard error so far. */
  public String err() throws IOException {
    return new String(Files.readAllBytes(err), UTF_8);
  }

  /** Writes the whole standard input and closes it. */
  public Child input(String text) throws IOException {
    try (OutputStream stream = process.getOutputStream()) {
      stream.write(text.getBytes(UTF_8));
    }
    return this;
  }

  /** Waits for {@code text} in either output. Fails if the process exits without printing it. */
  public void awaitOutput(String text) throws Exception {
    Wait.within(Wait.LIMIT, () -> !isAlive() || printed(text));
    if (!printed(text)) {
      throw failure("did not print \"" + text + "\"");
    }
  }

  /** Waits for the process to exit. Only the test's timeout limits the wait. */
  public Outcome await() throws Exception {
    return new Outcome(process.waitFor(), out(), err());
  }

  /** Sends SIGTERM and waits for the exit. */
  public Outcome stop() throws Exception {
    process.destroy();
    if (!process.waitFor(Wait.LIMIT.toSeconds(), TimeUnit.SECONDS)) {
      throw failure("did not exit after SIGTERM");
    }
    return await();
  }

  /** Sends SIGKILL to the process and its descendants, and waits for the exit. */
  public void kill() {
    if (isAlive()) {
      List<ProcessHandle> descendants = process.descendants().toList();
      process.destroyForcibly();
      descendants.forEach(ProcessHandle::destroyForcibly);
      process.onExit().join();
    }
  }

  /** Sends a signal, such as STOP or CONT. */
  public void signal(String name) throws Exception {
    if (new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid()).start().waitFor() != 0) {
      throw failure("could not be sent SIG" + name);
    }
  }

  @Override
  public void close() {
    kill();
  }

  private boolean printed(String text) throws IOException {
    return err().contains(text) || out().contains(text);
  }

  /** An error that ends with the last output of the process. */
  public AssertionError failure(String problem) throws IOException {
    String output = out() + err();
    return new AssertionError("the process " + problem + "; " + err + " ends with:\n"
        + output.substring(Math.max(0, output.length() - TAIL_LENGTH)));
  }
}

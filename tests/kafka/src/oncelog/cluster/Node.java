package oncelog.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import oncelog.support.Broker;
import oncelog.support.Child;
import oncelog.support.Clients;
import oncelog.support.Env;
import oncelog.support.Jvm;
import oncelog.support.Kafka;
import oncelog.support.Outcome;
import oncelog.support.Release;
import oncelog.support.Sandbox;
import oncelog.support.Wait;
import org.apache.kafka.common.utils.Utils;

/** A controller or broker of a {@link Cluster}. Kafka and oncelog read the same settings file. */
public final class Node implements Broker {
  /** The program that runs a node. Controllers are always Java. */
  public enum Kind { JAVA, ONCELOG }

  private enum State { DOWN, STARTING, SERVING, PAUSED }

  private final Sandbox box;
  private final int id;
  private final int peerPort;
  private final Kafka kafka;
  private Kind kind;
  private List<String> jvm;
  private volatile Child process;
  private volatile State state = State.DOWN;

  Node(Sandbox box, int id, Kind kind) throws IOException {
    this.box = box;
    this.id = id;
    this.kind = kind;
    peerPort = box.port();
    kafka = new Kafka(box, box.path("node-%d-%d".formatted(id, peerPort)), "node.id=" + id,
        "num.network.threads=" + (kind == Kind.ONCELOG ? 3 : 1));
  }

  public int id() {
    return id;
  }

  /** The port of a broker's inter-broker listener. */
  int peerPort() {
    return peerPort;
  }

  public Kind kind() {
    return kind;
  }

  /** Chooses the program for the next start, which keeps the directory and the settings. */
  public Node runAs(Kind next) {
    kind = next;
    return this;
  }

  /** Replaces the small JVM of the tests by this command line, up to the main class. */
  public Node useJvm(List<String> command) {
    jvm = command;
    return this;
  }

  /** Chooses the release for the next start as a Java node. */
  Node use(Release release) throws Exception {
    kafka.formatAs(release);
    return useJvm(release.jvm());
  }

  /** Changes settings for the next start. */
  public Node set(String... settings) {
    kafka.set(settings);
    return this;
  }

  /** Formats the directory with options of kafka-storage.sh. */
  public Node format(String... options) throws Exception {
    kafka.format(options);
    return this;
  }

  @Override
  public Node start() throws Exception {
    launch();
    awaitStartup();
    return this;
  }

  /** Starts a node that is expected to refuse, and waits for its exit. */
  Outcome startAndAwaitExit() throws Exception {
    launch();
    return awaitExit();
  }

  Outcome awaitExit() throws Exception {
    Wait.until("the exit of " + this, () -> !process.isAlive());
    state = State.DOWN;
    return process.await();
  }

  @Override
  public void stop() throws Exception {
    state = State.DOWN;
    Outcome outcome = process.stop();
    if (kind == Kind.ONCELOG) {
      outcome.ok();
    }
  }

  @Override
  public void kill() {
    state = State.DOWN;
    process.kill();
  }

  void pause() throws Exception {
    state = State.PAUSED;
    process.signal("STOP");
  }

  void resume() throws Exception {
    process.signal("CONT");
    state = State.SERVING;
  }

  /** Replaces the disk of a node that is down by an empty one. */
  void wipe() throws IOException {
    Utils.delete(directory().toFile());
  }

  /** Whether the node should respond to requests. Fails if it has exited by itself. */
  boolean isServing() throws IOException {
    Child current = process;
    if (state == State.SERVING && !current.isAlive() && state == State.SERVING) {
      throw current.failure("of " + this + " exited");
    }
    return state == State.SERVING;
  }

  @Override
  public Child process() {
    return process;
  }

  @Override
  public Path directory() {
    return kafka.directory();
  }

  @Override
  public int port() {
    return kafka.port();
  }

  @Override
  public Clients clients() {
    return kafka.clients();
  }

  @Override
  public String toString() {
    return "node %d (%s)".formatted(id, kind == Kind.JAVA ? "Java" : "oncelog");
  }

  void launch() throws Exception {
    state = State.STARTING;
    if (kind == Kind.JAVA) {
      kafka.launch(jvm == null ? Jvm.command() : jvm);
      process = kafka.process();
    } else {
      Files.createDirectories(directory());
      process = box.spawn(Env.program(), "serve", "--config", kafka.writeProperties());
    }
  }

  void awaitStartup() throws Exception {
    process.awaitOutput(kind == Kind.JAVA ? "Kafka Server started" : "event=serving");
    state = State.SERVING;
  }
}

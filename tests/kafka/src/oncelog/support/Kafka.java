package oncelog.support;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import kafka.tools.StorageTool;

/** An Apache Kafka node on loopback: by default node 1, both broker and controller. */
public final class Kafka implements Broker {
  public static final String CLUSTER_ID = "b25jZWxvZy10ZXN0LWlkMQ";

  private static final String[] DEFAULTS = {
    "process.roles=broker,controller",
    "node.id=1",
    "controller.listener.names=CONTROLLER",
    "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "offsets.topic.num.partitions=2",
    "offsets.topic.replication.factor=1",
    "transaction.state.log.num.partitions=2",
    "transaction.state.log.replication.factor=1",
    "transaction.state.log.min.isr=1",
    "share.coordinator.state.topic.replication.factor=1",
    "share.coordinator.state.topic.min.isr=1",
    "share.coordinator.state.topic.num.partitions=2",
    "group.initial.rebalance.delay.ms=0",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms=1000",
    // A killed broker cannot register again before its session has expired.
    "broker.heartbeat.interval.ms=300",
    "broker.session.timeout.ms=3000",
    "controller.quorum.election.timeout.ms=100",
    "controller.quorum.append.linger.ms=1",
    "log.cleaner.dedupe.buffer.size=4194304",
    "num.network.threads=1",
    "num.io.threads=2",
    "background.threads=2",
  };

  private final Sandbox box;
  private final Path directory;
  private final int port;
  private final Properties properties = new Properties();
  private final Clients clients;
  private List<String> formatter;
  private Child process;

  /** The first start formats {@code directory} unless it has a metadata log. */
  public Kafka(Sandbox box, Path directory, String... settings) throws IOException {
    this.box = box;
    this.directory = directory;
    port = box.port();
    clients = box.own(new Clients(address()));
    String controller = "127.0.0.1:" + box.port();
    set(DEFAULTS);
    set("log.dirs=" + directory, "controller.quorum.voters=1@" + controller,
        "listeners=PLAINTEXT://" + address() + ",CONTROLLER://" + controller);
    set(settings);
  }

  /** Another broker of this cluster, not yet started, with this node's settings and controller. */
  public Kafka addBroker(int nodeId, Path dataDirectory) throws IOException {
    Kafka broker = new Kafka(box, dataDirectory);
    broker.properties.putAll(properties);
    return broker.set("process.roles=broker", "node.id=" + nodeId, "log.dirs=" + dataDirectory,
        "listeners=PLAINTEXT://" + broker.address());
  }

  /** Changes settings for the next start. */
  public Kafka set(String... settings) {
    properties.putAll(Settings.parse(settings));
    return this;
  }

  /** Formats with the storage tool of another release. */
  public void formatAs(Release release) throws Exception {
    formatter = release.jvm();
  }

  public String setting(String name) {
    return properties.getProperty(name);
  }

  /** Starts the nodes of a cluster concurrently. */
  public static void startAll(Kafka... nodes) throws Exception {
    for (Kafka node : nodes) {
      node.launch(Jvm.command());
    }
    for (Kafka node : nodes) {
      node.awaitStartup();
    }
  }

  @Override
  public Kafka start() throws Exception {
    startAll(this);
    return this;
  }

  /**
   * Runs only the controller of a killed node, until it has fenced the broker. A broker that starts
   * earlier coordinates transactions under its old registration. When that expires, Kafka 4.4.0
   * takes the leaderless partitions for deleted ones, and completes commits without their markers.
   */
  public void expireSession() throws Exception {
    Kafka controller = new Kafka(box, directory);
    controller.properties.putAll(properties);
    String listeners = setting("listeners");
    controller.set("process.roles=controller",
        "listeners=" + listeners.substring(listeners.indexOf("CONTROLLER://"))).start();
    controller.process.awaitOutput("because its session has timed out");
    controller.stop();
  }

  /** Starts a node that is expected to fail, and waits for its exit. */
  public Outcome startAndAwaitExit() throws Exception {
    launch(Jvm.command());
    Wait.until("the exit of Kafka", () -> !process.isAlive());
    return process.await();
  }

  /** Starts the node with the given command line, up to the main class. */
  public Kafka startWith(String... jvm) throws Exception {
    launch(List.of(jvm));
    awaitStartup();
    return this;
  }

  /** Restores the defaults that the tests lower, and uses the JVM options of Kafka's scripts. */
  public Kafka startForBenchmark() throws Exception {
    return set("num.network.threads=3", "num.io.threads=8", "background.threads=10",
            "broker.heartbeat.interval.ms=2000", "broker.session.timeout.ms=9000",
            "log.segment.delete.delay.ms=100", "log.initial.task.delay.ms=0",
            "add.partitions.to.txn.retry.backoff.ms=1", "socket.send.buffer.bytes=-1",
            "socket.receive.buffer.bytes=-1")
        .startWith("java", "-Xms1g", "-Xmx1g", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
            "-XX:InitiatingHeapOccupancyPercent=35", "-cp", System.getProperty("java.class.path"));
  }

  /** In a cluster, stop the controller last: the other nodes need it to shut down. */
  @Override
  public void stop() throws Exception {
    process.stop();
  }

  /** Formats the directory with options of kafka-storage.sh, such as {@code --feature}. */
  public Kafka format(String... options) throws Exception {
    List<String> arguments = new ArrayList<>(List.of("format", "--ignore-formatted",
        "--cluster-id", CLUSTER_ID, "--config", writeProperties().toString()));
    arguments.addAll(List.of(options));
    if (formatter != null) {
      box.run(formatter, "kafka.tools.StorageTool", arguments).ok();
      return this;
    }
    var output = new ByteArrayOutputStream();
    int status = StorageTool.execute(arguments.toArray(String[]::new), new PrintStream(output));
    assertEquals(0, status, output::toString);
    return this;
  }

  @Override
  public Child process() {
    return process;
  }

  @Override
  public Path directory() {
    return directory;
  }

  @Override
  public int port() {
    return port;
  }

  @Override
  public Clients clients() {
    return clients;
  }

  /** Starts the process without waiting for it. */
  public void launch(List<String> jvm) throws Exception {
    if (!Files.exists(directory.resolve("__cluster_metadata-0"))) {
      format();
    }
    process = box.spawn(jvm, "-Dorg.slf4j.simpleLogger.defaultLogLevel=info",
        "-Djava.io.tmpdir=" + box.path(""), "kafka.Kafka", writeProperties());
  }

  public void awaitStartup() throws Exception {
    process.awaitOutput("Kafka Server started");
  }

  /** Writes the settings as a server.properties file. */
  public Path writeProperties() throws IOException {
    Path file = box.path("kafka-" + port + ".properties");
    try (OutputStream stream = Files.newOutputStream(file)) {
      properties.store(stream, null);
    }
    return file;
  }
}

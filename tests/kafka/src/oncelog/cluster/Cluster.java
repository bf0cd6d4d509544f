package oncelog.cluster;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.stream.Stream;
import oncelog.support.Clients;
import oncelog.support.Kafka;
import oncelog.support.Release;
import oncelog.support.Sandbox;
import oncelog.support.Settings;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NoReassignmentInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.utils.Utils;

/** Kafka's controllers with Java and oncelog brokers on loopback. Brokers are numbered from 1. */
public final class Cluster {
  /** Whether oncelog brokers coordinate groups. In data-only mode, Java brokers do. */
  public enum Mode { FULL, DATA_ONLY }

  public static final String OFFSETS = "__consumer_offsets";
  public static final String TRANSACTIONS = "__transaction_state";
  static final int INTERNAL_PARTITIONS = 4;

  private static final int FIRST_CONTROLLER_ID = 101;
  // Failures are detected quickly. On a busy machine this also fences healthy brokers, which the
  // checks must tolerate.
  private static final String[] DEFAULTS = {
    "cluster.id=" + Kafka.CLUSTER_ID,
    "listener.security.protocol.map=CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT,PEERS:PLAINTEXT",
    "offsets.topic.num.partitions=" + INTERNAL_PARTITIONS,
    "offsets.topic.replication.factor=3",
    "transaction.state.log.num.partitions=" + INTERNAL_PARTITIONS,
    "transaction.state.log.replication.factor=3",
    "transaction.state.log.min.isr=2",
    "default.replication.factor=3",
    "min.insync.replicas=2",
    "auto.create.topics.enable=false",
    "auto.leader.rebalance.enable=false",
    "broker.heartbeat.interval.ms=500",
    "broker.session.timeout.ms=2000",
    "replica.lag.time.max.ms=2000",
    "replica.fetch.backoff.ms=100",
    "replica.socket.timeout.ms=3000",
    "request.timeout.ms=3000",
    "controller.quorum.election.timeout.ms=500",
    // A restarted broker then begins with a snapshot.
    "metadata.log.max.record.bytes.between.snapshots=8192",
    "log.index.size.max.bytes=65536",
  };
  private static final String[] CLIENT_SETTINGS = {
    "request.timeout.ms=2000", "metadata.max.age.ms=1000",
    "socket.connection.setup.timeout.ms=1000", "socket.connection.setup.timeout.max.ms=2000"};

  private final Sandbox box;
  private final Mode mode;
  private final Network network;
  private final List<Node> controllers = new ArrayList<>();
  private final List<Node> brokers = new ArrayList<>();
  private final List<String> formatOptions = new ArrayList<>();
  private final String voters;
  private final Clients clients;
  private String[] clientSettings = CLIENT_SETTINGS;

  /** A cluster with one controller, which is not yet started. */
  public Cluster(Sandbox box, Mode mode, Node.Kind... kinds) throws IOException {
    this(box, mode, 1, kinds);
  }

  public Cluster(Sandbox box, Mode mode, int controllerCount, Node.Kind... kinds)
      throws IOException {
    this.box = box;
    this.mode = mode;
    network = box.own(new Network(box));
    List<String> endpoints = new ArrayList<>();
    for (int index = 0; index < controllerCount; index++) {
      Node node = new Node(box, FIRST_CONTROLLER_ID + index, Node.Kind.JAVA);
      String proxy = "127.0.0.1:" + network.expose(node, node.port());
      controllers.add(node.set(DEFAULTS).set("process.roles=controller",
          "listeners=CONTROLLER://" + node.address(),
          "advertised.listeners=CONTROLLER://" + proxy));
      endpoints.add(node.id() + "@" + proxy);
    }
    voters = "controller.quorum.voters=" + String.join(",", endpoints);
    controllers.forEach(controller -> controller.set(voters));
    for (Node.Kind kind : kinds) {
      brokers.add(newBroker(brokers.size() + 1, kind));
    }
    if (mode == Mode.FULL) {
      features("share.version=0", "streams.version=0");
    }
    clients = box.own(new Clients(bootstrapServers(), CLIENT_SETTINGS));
  }

  /** A broker with this cluster's default settings, which the cluster does not start or watch. */
  Node newBroker(int id, Node.Kind kind) throws IOException {
    Node node = new Node(box, id, kind);
    int peerPort = node.peerPort();
    String listeners = "listeners=CLIENTS://" + node.address() + ",PEERS://127.0.0.1:";
    return node.set(DEFAULTS).set("process.roles=broker", voters, listeners + peerPort,
        "advertised." + listeners + network.expose(node, peerPort),
        "inter.broker.listener.name=PEERS");
  }

  /** Changes settings of all nodes for their next start. */
  public Cluster set(String... settings) {
    nodes().forEach(node -> node.set(settings));
    return this;
  }

  /** Connects the nodes directly, before the first start. The network can then not be split. */
  public Cluster withoutProxies() {
    controllers.forEach(node -> node.set("advertised.listeners=CONTROLLER://" + node.address()));
    for (Node broker : brokers) {
      String listeners = "listeners=PLAINTEXT://" + broker.address();
      broker.set(listeners, "advertised." + listeners, "inter.broker.listener.name=PLAINTEXT",
          "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT");
    }
    return set("controller.quorum.voters=" + controllers.stream()
        .map(node -> node.id() + "@" + node.address()).collect(joining(",")));
  }

  /** Runs another release with its default features. Call it before {@link #formatWith}. */
  public Cluster use(Release release) throws Exception {
    formatOptions.clear();
    for (Node node : nodes()) {
      node.use(release);
    }
    return this;
  }

  /** Sets feature levels, such as {@code transaction.version=1}, before the first start. */
  public Cluster features(String... levels) {
    return formatWith(Stream.of(levels).map(level -> "--feature=" + level).toArray(String[]::new));
  }

  /** Adds options of kafka-storage.sh for the controllers, before the first start. */
  public Cluster formatWith(String... options) {
    formatOptions.addAll(List.of(options));
    return this;
  }

  /** Adds TLS or SASL settings to the clients of the cluster and its brokers, before the start. */
  public Cluster connectWith(String... settings) {
    clientSettings = Settings.join(clientSettings, settings);
    clients.use(settings);
    brokers.forEach(broker -> broker.clients().use(settings));
    return this;
  }

  /** Formats and starts all nodes, and has the internal topics created. */
  public Cluster start() throws Exception {
    for (Node controller : controllers) {
      controller.format(formatOptions.toArray(String[]::new));
    }
    if (mode == Mode.FULL) {
      startAll(nodes());
      retry(() -> admin().listConsumerGroupOffsets("first").all());
    } else {
      set("share.coordinator.state.topic.replication.factor=" + brokers(Node.Kind.JAVA).size());
      startAll(nodes().stream().filter(node -> node.kind() == Node.Kind.JAVA).toList());
      createOffsetsTopicOn(brokers(Node.Kind.JAVA));
      startAll(brokers(Node.Kind.ONCELOG));
    }
    clients.transactionalProducer("first").close();
    settle();
    return this;
  }

  /** Starts nodes concurrently. */
  static void startAll(List<Node> nodes) throws Exception {
    for (Node node : nodes) {
      node.launch();
    }
    for (Node node : nodes) {
      node.awaitStartup();
    }
  }

  public Sandbox box() {
    return box;
  }

  public Node broker(int id) {
    return brokers.get(id - 1);
  }

  public List<Node> brokers() {
    return brokers;
  }

  List<Node> brokers(Node.Kind kind) {
    return brokers.stream().filter(broker -> broker.kind() == kind).toList();
  }

  public List<Node> controllers() {
    return controllers;
  }

  public List<Node> nodes() {
    return Stream.concat(controllers.stream(), brokers.stream()).toList();
  }

  public String bootstrapServers() {
    return brokers.stream().map(Node::address).collect(joining(","));
  }

  /** Clients that soon give up on a broker that does not respond. */
  public Clients clients() {
    return clients;
  }

  /** Further clients, such as those of another user. */
  Clients newClients(String... settings) {
    return box.own(new Clients(bootstrapServers(), clientSettings).use(settings));
  }

  Admin admin() {
    return clients.admin();
  }

  Mode mode() {
    return mode;
  }

  Network network() {
    return network;
  }

  /** Creates a topic with a list of broker ids for each partition, and waits for its leaders. */
  public void createTopic(String name, List<List<Integer>> replicas, String... settings)
      throws Exception {
    Map<Integer, List<Integer>> assignment = new HashMap<>();
    replicas.forEach(ids -> assignment.put(assignment.size(), ids));
    var topic = new NewTopic(name, assignment).configs(Settings.parse(settings));
    retryUnless(TopicExistsException.class, () -> admin().createTopics(List.of(topic)).all());
    await("the leaders of " + name, view -> assignment.keySet().stream()
        .allMatch(index -> view.placement(new TopicPartition(name, index)).leader() >= 0));
  }

  /** Three replicas for each partition, with the brokers as leaders in rotation. */
  public List<List<Integer>> spread(int partitions) {
    return Stream.iterate(0, index -> index + 1).limit(partitions).map(index ->
        Stream.of(0, 1, 2).map(step -> 1 + (index + step) % brokers.size()).toList()).toList();
  }

  /** Starts a reassignment, or cancels it if {@code replicas} is null. */
  public void reassign(TopicPartition partition, List<Integer> replicas) throws Exception {
    var target = Optional.ofNullable(replicas).map(NewPartitionReassignment::new);
    retryUnless(NoReassignmentInProgressException.class,
        () -> admin().alterPartitionReassignments(Map.of(partition, target)).all());
  }

  /** Makes the broker the preferred replica and the leader. It is added if it has no replica. */
  public void moveLeader(TopicPartition partition, Node leader) throws Exception {
    List<Integer> replicas = new ArrayList<>(view().placement(partition).replicas());
    replicas.remove((Integer) leader.id());
    replicas.add(0, leader.id());
    reassign(partition, replicas);
    await("replicas " + replicas, view -> view.placement(partition).replicas().equals(replicas));
    settle();
  }

  /** The partition of {@link #OFFSETS} or {@link #TRANSACTIONS} that stores a key. */
  public static TopicPartition partitionOf(String topic, String key) {
    return new TopicPartition(topic, Utils.abs(key.hashCode()) % INTERNAL_PARTITIONS);
  }

  public Node leaderOf(TopicPartition partition) throws Exception {
    return broker(await("a leader of " + partition, view -> view.placement(partition).leader() >= 0)
        .placement(partition).leader());
  }

  /** Waits until all brokers are in every ISR, and the preferred replicas lead. */
  public void settle() throws Exception {
    Set<TopicPartition> misplaced;
    do {
      View view = await("complete ISRs",
          seen -> seen.brokers().size() == brokers.size() && seen.isComplete());
      view.partitions().values().removeIf(at -> at.leader() == at.replicas().get(0));
      misplaced = view.partitions().keySet();
      if (!misplaced.isEmpty()) {
        retry(() -> admin().electLeaders(ElectionType.PREFERRED, view.partitions().keySet())
            .partitions());
        Thread.sleep(100);
      }
    } while (!misplaced.isEmpty());
  }

  View view() throws Exception {
    return await("the same metadata on all brokers", view -> true);
  }

  /** Waits until all serving brokers have the same metadata, which meets the condition. */
  View await(String description, Predicate<View> condition) throws Exception {
    return await(description, brokers, condition);
  }

  View await(String description, List<Node> observers, Predicate<View> condition)
      throws Exception {
    List<View> views = new ArrayList<>();
    boolean met = Wait.within(Wait.LIMIT, () -> {
      views.clear();
      for (Node observer : observers) {
        if (observer.isServing()) {
          views.add(View.of(observer));
        }
      }
      return views.stream().distinct().count() == 1 && condition.test(views.get(0));
    });
    if (!met) {
      throw new AssertionError("timed out: " + description + "; brokers report "
          + views.stream().distinct().toList());
    }
    return views.get(0);
  }

  /** Repeats an admin request that fails with a retriable error. */
  static <T> T retry(Callable<Future<T>> request) throws Exception {
    return retryUnless(Void.class, request);
  }

  /** The same, but returns null for the error that follows an attempt whose response was lost. */
  static <T> T retryUnless(Class<?> repeated, Callable<Future<T>> request) throws Exception {
    long deadline = System.nanoTime() + Wait.LIMIT.toNanos();
    while (true) {
      try {
        return request.call().get();
      } catch (ExecutionException failure) {
        if (repeated.isInstance(failure.getCause())) {
          return null;
        }
        if (!(failure.getCause() instanceof RetriableException) || System.nanoTime() > deadline) {
          throw failure;
        }
        Thread.sleep(100);
      }
    }
  }

  /** With two replicas, one must be enough, or every fault of a Java broker stops the load. */
  private void createOffsetsTopicOn(List<Node> java) throws Exception {
    List<List<Integer>> replicas = new ArrayList<>();
    while (replicas.size() < INTERNAL_PARTITIONS) {
      List<Integer> ids = new ArrayList<>(java.stream().map(Node::id).toList());
      Collections.rotate(ids, replicas.size());
      replicas.add(ids);
    }
    createTopic(OFFSETS, replicas, "cleanup.policy=compact", "min.insync.replicas=1");
  }
}

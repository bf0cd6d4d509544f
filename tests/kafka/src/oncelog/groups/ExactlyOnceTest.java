package oncelog.groups;

import static oncelog.cluster.Node.Kind.JAVA;
import static oncelog.cluster.Node.Kind.ONCELOG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import oncelog.cluster.Cluster;
import oncelog.support.Broker;
import oncelog.support.Child;
import oncelog.support.Clients;
import oncelog.support.Env;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three copiers in a KIP-848 group copy each record once, while they and the brokers fail. */
class ExactlyOnceTest {
  private static final int PARTITIONS = 6;
  private static final String[] SETTINGS = {"group.consumer.session.timeout.ms=4000",
    "group.consumer.min.session.timeout.ms=4000", "group.consumer.heartbeat.interval.ms=300",
    "group.consumer.min.heartbeat.interval.ms=300"};

  private interface Fault {
    void inject() throws Exception;
  }

  @RegisterExtension final Sandbox box = new Sandbox();
  private final Map<Integer, Child> copiers = new HashMap<>();
  private Clients clients;
  private KafkaProducer<String, String> source;
  private String address;
  private int sent;

  @Test
  void java() throws Exception {
    onASingleNode("java");
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"confluent", "franz-go"})
  void onASingleNode(String client) throws Exception {
    Serve broker = startSingleNode();
    run(client, () -> {
      broker.kill();
      broker.start();
    });
  }

  /** The coordinator is killed, so the group also moves to and from the Java broker. */
  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"java", "confluent", "franz-go"})
  void inAMixedCluster(String client) throws Exception {
    Cluster cluster = startCluster();
    run(client, () -> {
      cluster.broker(2).kill();
      awaitCommits();
      cluster.broker(2).start();
      cluster.settle();
    });
  }

  @Test
  @Tag("long")
  void aMoveOfTheCoordinatorCausesNoRebalance() throws Exception {
    Cluster cluster = startCluster();
    start(0, "java");
    awaitCommits();
    var epoch = describe().groupEpoch().orElseThrow();
    for (int id : List.of(1, 3)) {
      cluster.moveLeader(Cluster.partitionOf(Cluster.OFFSETS, "copiers"), cluster.broker(id));
      assertFalse(Wait.within(Duration.ofSeconds(3),
          () -> !describe().groupEpoch().orElseThrow().equals(epoch)));
      awaitCommits();
    }
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"RangeAssignor", "CooperativeStickyAssignor"})
  void aLiveGroupChangesItsProtocolInBothDirections(String assignor) throws Exception {
    Serve broker = startSingleNode();
    for (String client : List.of(assignor, "java", assignor)) {
      for (int index = 0; index < 3; index++) {
        start(index, client);
        if (index == 1) {
          broker.kill();
          broker.start();
        }
        awaitCommits();
      }
      GroupType type = client.equals("java") ? GroupType.CONSUMER : GroupType.CLASSIC;
      Wait.until("a group of type " + type, () -> describe().type() == type);
    }
    verify();
  }

  private Serve startSingleNode() throws Exception {
    Serve broker = new Serve(box, box.path("data"),
        Stream.of(SETTINGS).map(setting -> "--override=" + setting).toArray(String[]::new)).start();
    broker.clients().createTopic("input", PARTITIONS);
    broker.clients().createTopic("output", 1);
    connect(broker.clients(), broker);
    return broker;
  }

  /** Broker 2 coordinates the group, and broker 1 is next. */
  private Cluster startCluster() throws Exception {
    Cluster cluster = new Cluster(box, Cluster.Mode.FULL, JAVA, ONCELOG, ONCELOG).set(SETTINGS);
    cluster.brokers().forEach(broker -> broker.set("broker.rack=rack-" + broker.id()));
    cluster.start().createTopic("input", cluster.spread(PARTITIONS));
    cluster.createTopic("output", cluster.spread(1));
    for (int id : List.of(1, 2)) {
      cluster.moveLeader(Cluster.partitionOf(Cluster.OFFSETS, "copiers"), cluster.broker(id));
    }
    connect(cluster.clients(), cluster.broker(3));
    return cluster;
  }

  private void connect(Clients all, Broker bootstrap) {
    clients = all;
    source = clients.producer();
    address = bootstrap.address();
  }

  private void run(String client, Fault brokerKill) throws Exception {
    for (int index = 0; index < 3; index++) {
      start(index, client);
      int count = index + 1;
      feedUntil("the join", () -> copiers.get(0).out().contains("committed")
          && describe().members().size() >= count);
      brokerKill.inject();
      awaitCommits();
    }
    start(0, client);
    awaitCommits();
    copiers.get(1).signal("STOP");
    feedUntil("the end of two sessions", () -> describe().members().size() <= 2);
    copiers.get(1).signal("CONT");
    awaitCommits();
    assertEquals(GroupType.CONSUMER, describe().type());
    verify();
  }

  /** Kills the earlier process of that number. An assignor selects the classic protocol. */
  private void start(int index, String client) throws Exception {
    Optional.ofNullable(copiers.get(index)).ifPresent(Child::kill);
    List<String> arguments = List.of(address, "copier-" + index);
    String main = JavaCopier.class.getName();
    copiers.put(index, switch (client) {
      case "java" -> box.java(main, arguments, "group.protocol=consumer");
      case "confluent", "franz-go" ->
          box.spawn(Env.source().resolve("tests/kafka/clients/run"), client + "-copier", arguments);
      default -> box.java(main, arguments, "session.timeout.ms=6000", "heartbeat.interval.ms=300",
          "partition.assignment.strategy=org.apache.kafka.clients.consumer." + client);
    });
  }

  private ConsumerGroupDescription describe() throws Exception {
    return clients.admin().describeConsumerGroups(List.of("copiers")).all().get().get("copiers");
  }

  private void feedUntil(String description, Callable<Boolean> condition) throws Exception {
    Wait.until(description, () -> {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        source.send(new ProducerRecord<>("input", partition, null, "" + sent++));
      }
      for (Child copier : copiers.values()) {
        if (!copier.isAlive()) {
          throw copier.failure("exited during the wait for " + description);
        }
      }
      return condition.call();
    });
  }

  private void awaitCommits() throws Exception {
    for (Child copier : copiers.values()) {
      long before = copier.out().lines().count();
      feedUntil("commits of each copier", () -> copier.out().lines().count() > before + 2);
    }
  }

  private void verify() throws Exception {
    var output = new TopicPartition("output", 0);
    Wait.until("the end of the input", () ->
        clients.groupOffsets("copiers").values().stream().reduce(0L, Long::sum) == sent
            && clients.lastStableOffset(output) == clients.highWatermark(output));
    assertEquals(IntStream.range(0, sent).boxed().toList(),
        clients.values("output").stream().map(Integer::valueOf).sorted().toList());
    System.out.println(sent + " records, each copied once");
  }
}

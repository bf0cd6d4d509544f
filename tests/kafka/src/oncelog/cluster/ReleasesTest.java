package oncelog.cluster;

import static oncelog.cluster.Node.Kind.JAVA;
import static oncelog.cluster.Node.Kind.ONCELOG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import oncelog.support.Env;
import oncelog.support.Manual;
import oncelog.support.RawClient;
import oncelog.support.Release;
import oncelog.support.Sandbox;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the table of releases and the upgrade in docs/guides/cluster.md. */
@Tag("long")
class ReleasesTest {
  private static final TopicPartition ON_JAVA = new TopicPartition("on-java", 0);
  private static final TopicPartition ON_ONCELOG = new TopicPartition("on-oncelog", 0);

  @RegisterExtension final Sandbox box = new Sandbox();
  private Cluster cluster;

  @ParameterizedTest
  @MethodSource("oncelog.support.Release#supported")
  void aDefaultClusterWorksAsTheTableSays(Release release) throws Exception {
    boolean isFull = release.row().get("Mode").equals("full");
    start(release, isFull ? Cluster.Mode.FULL : Cluster.Mode.DATA_ONLY);
    Random random = new Random(Env.seed(1));
    Load load = new Load(cluster, random);
    Faults faults = new Faults(cluster, random, load::progress);
    faults.inject(Faults.Fault.KILL, cluster.broker(2));
    faults.inject(Faults.Fault.KILL, cluster.broker(1));
    load.finish();
    assertEquals(release.row(), observe());
    Audit.all(cluster);
  }

  @Test
  void brokersStayThroughAnUpgradeFromTheOldestRelease() throws Exception {
    start(Release.oldest(), Cluster.Mode.FULL);
    Load load = new Load(cluster, new Random(Env.seed(1)));
    for (Node node : List.of(cluster.controllers().get(0), cluster.broker(1))) {
      node.stop();
      node.use(Release.newest()).start();
      awaitProgress(load);
    }
    Manual manual =
        new Manual(box, "guides/cluster.md", "BOOTSTRAP=" + cluster.broker(2).address());
    manual.run("Upgrading Kafka");
    awaitProgress(load);
    load.finish();
    assertEquals("any broker", consumerProtocol("before"));

    String enable = "Enabling streams and share groups";
    assertNotEquals(0, manual.start(enable).await().status(), "brokers in full mode refuse it");
    for (Node broker : cluster.brokers(ONCELOG)) {
      moveGroupTopicsToJava();
      broker.stop();
      broker.set("group.coordinator.enable=false").start();
    }
    manual.run(enable);
    assertEquals(Release.newest().row(), observe());
  }

  private void start(Release release, Cluster.Mode mode) throws Exception {
    cluster = new Cluster(box, mode, JAVA, ONCELOG, ONCELOG).use(release).set(
        "group.share.heartbeat.interval.ms=300", "group.share.min.heartbeat.interval.ms=300");
    cluster.start().createTopic(ON_JAVA.topic(), List.of(List.of(1, 2, 3)));
    cluster.createTopic(ON_ONCELOG.topic(), List.of(List.of(2, 3, 1)));
    cluster.clients().produce(ON_JAVA.topic(), "a");
    cluster.clients().produce(ON_ONCELOG.topic(), "a");
  }

  private void awaitProgress(Load load) throws Exception {
    cluster.settle();
    long before = load.progress();
    Wait.until("more transactions", () -> load.progress() > before + 1);
  }

  private void moveGroupTopicsToJava() throws Exception {
    for (TopicPartition partition : cluster.view().partitions().keySet()) {
      if (Set.of(Cluster.OFFSETS, "__share_group_state").contains(partition.topic())) {
        cluster.reassign(partition, List.of(1));
        cluster.await("the move", view -> view.placement(partition).replicas().equals(List.of(1)));
      }
    }
    cluster.settle();
  }

  private Map<String, String> observe() throws Exception {
    cluster.settle();
    return Map.of(
        "Mode", cluster.broker(2).log().contains("data-only mode") ? "data-only" : "full",
        "group.protocol=consumer", consumerProtocol("readers"),
        "Share consumers", level("share.version") == 0 ? "no" : shareConsumers(),
        "metadata.version", "" + level("metadata.version"),
        "transaction.version", "" + level("transaction.version"),
        "ELR", level("eligible.leader.replicas.version") == 0 ? "no" : "yes");
  }

  private int level(String feature) throws IOException {
    try (RawClient client = new RawClient(cluster.broker(2))) {
      var found = ((ApiVersionsResponseData) client.call(new ApiVersionsRequestData(), 4))
          .finalizedFeatures().find(feature);
      return found == null ? 0 : found.maxVersionLevel();
    }
  }

  /** Where it can, the group moves to a Java coordinator and back with its member. */
  private String consumerProtocol(String group) throws Exception {
    TopicPartition home = Cluster.partitionOf(Cluster.OFFSETS, group);
    boolean canMove = cluster.view().placement(home).replicas().contains(2);
    var consumer = cluster.clients().consumer("group.id=" + group, "group.protocol=consumer");
    Set<String> memberIds = new HashSet<>();
    for (int coordinator : canMove ? List.of(2, 1, 3) : List.of(1)) {
      cluster.moveLeader(home, cluster.broker(coordinator));
      cluster.clients().produce(ON_ONCELOG.topic(), "b");
      consumer.subscribe(List.of(ON_ONCELOG.topic()));
      try {
        Wait.until("a record", () -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
      } catch (UnsupportedVersionException refused) {
        return "no";
      }
      Cluster.retry(() -> cluster.admin().describeConsumerGroups(List.of(group)).all())
          .get(group).members().forEach(member -> memberIds.add(member.consumerId()));
      consumer.commitSync();
    }
    assertEquals(Set.of(consumer.groupMetadata().memberId()), memberIds);
    return canMove ? "any broker" : "Java brokers";
  }

  private String shareConsumers() throws Exception {
    var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"),
        AlterConfigOp.OpType.SET);
    Cluster.retry(() -> cluster.admin().incrementalAlterConfigs(
        Map.of(new ConfigResource(ConfigResource.Type.GROUP, "queue"), List.of(earliest))).all());
    try (var consumer = new KafkaShareConsumer<>(cluster.clients().config("group.id=queue"),
        new StringDeserializer(), new StringDeserializer())) {
      Callable<Boolean> receives = () -> !consumer.poll(Duration.ofMillis(100)).isEmpty();
      consumer.subscribe(List.of(ON_JAVA.topic()));
      Wait.until("a record from the Java leader", receives);
      consumer.subscribe(List.of(ON_ONCELOG.topic()));
      for (int attempt = 0; attempt < 3; attempt++) {
        var error = assertThrows(KafkaException.class, () -> Wait.until("an error", receives));
        assertTrue(error.getMessage().contains(ON_ONCELOG.topic()), error::toString);
      }
      assertTrue(cluster.broker(2).log().contains("event=share_consumer_refused"));
      cluster.moveLeader(ON_ONCELOG, cluster.broker(1));
      Wait.until("a record from the new leader", () -> {
        try {
          return receives.call();
        } catch (KafkaException earlierRefusal) {
          return false;
        }
      });
    }
    return "Java leaders";
  }
}

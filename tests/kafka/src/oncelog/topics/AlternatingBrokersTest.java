package oncelog.topics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import oncelog.support.Broker;
import oncelog.support.Kafka;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Kafka and oncelog take turns on one data directory. */
class AlternatingBrokersTest {
  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  void topicsFollowTheChangesOfBothBrokers() throws Exception {
    Kafka kafka = new Kafka(box, box.path("data"), "log.retention.hours=-1",
        "metadata.log.max.record.bytes.between.snapshots=2000",
        "broker.session.timeout.ms=60000").start();
    kafka.clients().createTopic("orders", 2, "retention.ms=999999999", "segment.ms=7000000");
    kafka.clients().createTopic("reused", 3, "cleanup.policy=compact");
    kafka.clients().createTopic("dropped", 1);
    kafka.clients().produce("orders", "a");
    set(kafka, new ConfigResource(ConfigResource.Type.BROKER, ""), "message.max.bytes", "50000");
    Map<String, String> topics = topics(kafka);
    kafka.stop();

    Serve serve = new Serve(box, kafka.directory(), "--no-auto-create").start();
    assertEquals(topics, topics(serve));
    assertEquals("999999999", get(serve, "orders", "retention.ms"));
    assertEquals("50000", get(serve, "orders", "max.message.bytes"));
    assertEquals("compact", get(serve, "reused", "cleanup.policy"));
    assertEquals("-1", get(serve, "dropped", "retention.ms"));
    set(serve, topic("orders"), "segment.ms", "8000000");
    serve.clients().produce("orders", "b");
    Admin single = serve.clients().admin();
    expectRefusal(single.createTopics(List.of(new NewTopic("own", 1, (short) 1))).all());
    expectRefusal(single.createPartitions(Map.of("orders", NewPartitions.increaseTo(3))).all());
    serve.stop();

    Admin admin = kafka.start().clients().admin();
    admin.deleteTopics(List.of("reused", "dropped")).all().get();
    admin.createPartitions(Map.of("orders", NewPartitions.increaseTo(3))).all().get();
    set(kafka, topic("orders"), "retention.ms", "1999999999");
    kafka.clients().createTopic("reused", 1);
    kafka.clients().createTopic("last", 1);
    topics = topics(kafka);
    kafka.stop();

    serve.start();
    assertEquals(topics, topics(serve));
    assertEquals("1999999999", get(serve, "orders", "retention.ms"));
    assertEquals("8000000", get(serve, "orders", "segment.ms"));
    assertEquals("delete", get(serve, "reused", "cleanup.policy"));
    assertEquals("-1", get(serve, "reused", "retention.ms"));
    assertEquals(List.of("a", "b"), serve.clients().values("orders"));
  }

  /** Kafka would set the new partitions aside as stray. */
  private static void expectRefusal(KafkaFuture<Void> change) {
    Throwable cause = assertThrows(ExecutionException.class, change::get).getCause();
    assertInstanceOf(PolicyViolationException.class, cause);
    assertTrue(cause.getMessage().contains("oncelog migrate"), cause.getMessage());
  }

  /** The id and partition count of each topic. */
  private static Map<String, String> topics(Broker broker) throws Exception {
    Admin admin = broker.clients().admin();
    Map<String, String> topics = new TreeMap<>();
    admin.describeTopics(admin.listTopics().names().get()).allTopicNames().get().forEach(
        (name, topic) -> topics.put(name, topic.topicId() + "/" + topic.partitions().size()));
    return topics;
  }

  private static ConfigResource topic(String name) {
    return new ConfigResource(ConfigResource.Type.TOPIC, name);
  }

  private static String get(Broker broker, String name, String setting) throws Exception {
    return broker.clients().admin().describeConfigs(List.of(topic(name))).all().get()
        .get(topic(name)).get(setting).value();
  }

  private static void set(Broker broker, ConfigResource resource, String setting, String value)
      throws Exception {
    var change = new AlterConfigOp(new ConfigEntry(setting, value), AlterConfigOp.OpType.SET);
    broker.clients().admin().incrementalAlterConfigs(Map.of(resource, List.of(change))).all().get();
  }
}

package oncelog.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import oncelog.support.Clients;
import oncelog.support.Kafka;
import oncelog.support.Manual;
import oncelog.support.Outcome;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Record fidelity, refusals and repeated runs of {@code migrate --to}. */
class MigrateTest {
  @RegisterExtension static final Sandbox BOX = new Sandbox();
  private static Kafka kafka;
  private static Clients cluster;

  @BeforeAll
  static void startKafka() throws Exception {
    kafka = new Kafka(BOX, BOX.path("kafka"), "broker.session.timeout.ms=20000",
        "log.cleaner.backoff.ms=50", "log.retention.hours=100").start();
    cluster = kafka.clients();
  }

  private static Outcome migrate(Object... arguments) throws Exception {
    return BOX.oncelog("migrate", arguments, "--to", kafka.address());
  }

  private static void expectRefusal(Outcome outcome, String... causes) {
    assertEquals(2, outcome.status(), outcome.err());
    for (String cause : causes) {
      assertTrue(outcome.err().contains(cause), () -> cause + " is not in: " + outcome.err());
    }
  }

  /** Appends to the topic of this name in the data directory of this name. */
  private static void append(String name, long offset, SimpleRecord... records) throws Exception {
    Sources.append(BOX.path(name).resolve(name + "-0"),
        MemoryRecords.withRecords(offset, Compression.NONE, 0, records));
  }

  private static List<?> contents(Clients clients, String topic) throws Exception {
    return clients.read(new TopicPartition(topic, 0)).stream()
        .map(r -> Arrays.asList(r.key(), r.value(), r.timestamp(), List.of(r.headers().toArray())))
        .toList();
  }

  private static Map<String, String> overrides(String topic) throws Exception {
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    return cluster.admin().describeConfigs(List.of(resource)).all().get().get(resource).entries()
        .stream().filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
        .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
  }

  @Test
  void keepsNullsHeadersAppendTimesAndConfiguration() throws Exception {
    Serve source = new Serve(BOX, BOX.path("fields")).start();
    source.clients().createTopic("fields", 2, "message.timestamp.type=LogAppendTime",
        "max.message.bytes=3000000");
    var producer = source.clients().producer("compression.type=gzip", "max.request.size=3000000");
    for (String key : Arrays.asList(null, "", "k")) {
      for (String value : Arrays.asList(null, "", "v".repeat(2_000_000))) {
        var record = new ProducerRecord<>("fields", 0, key, value);
        record.headers().add("h", null).add("h", new byte[0]).add("", new byte[] {0, -1})
            .add("a\0b", new byte[1]);
        producer.send(record).get();
      }
    }
    List<?> expected = contents(source.clients(), "fields");
    expectRefusal(migrate("fields"), "in use");
    source.clients().close();
    source.stop();

    migrate("fields").ok();

    assertTrue(expected.equals(contents(cluster, "fields")), "the records differ");
    assertEquals(Map.of("message.timestamp.type", "LogAppendTime", "max.message.bytes", "3000000",
            "cleanup.policy", "delete", "retention.ms", "-1", "retention.bytes", "-1"),
        overrides("fields"));
  }

  @Test
  void carriesTheBrokersRetentionIntoNewAndExistingTopics() throws Exception {
    Serve source =
        new Serve(BOX, BOX.path("yearly"), "--override", "log.retention.hours=8760").start();
    for (String topic : List.of("created", "prepared", "chosen")) {
      source.clients().createTopic(topic, 1);
      source.clients().produce(topic, "a");
    }
    source.clients().close();
    source.stop();
    cluster.createTopic("prepared", 1);
    cluster.createTopic("chosen", 1, "retention.ms=999999999");

    migrate("yearly").ok();

    assertEquals("31536000000", overrides("created").get("retention.ms"));
    assertEquals(Map.of("retention.ms", "31536000000"), overrides("prepared"));
    assertEquals(Map.of("retention.ms", "999999999"), overrides("chosen"));
  }

  @Test
  void translatesOffsetsAcrossGapsAndNeverRewindsAGroup() throws Exception {
    var partition = new TopicPartition("gaps", 0);
    for (int offset : List.of(2, 3, 9)) {
      append("gaps", offset, new SimpleRecord(1000, new byte[1], new byte[1]));
    }
    Serve source = new Serve(BOX, BOX.path("gaps")).start();
    // With one record per transaction, the target's records are at offsets 0, 2 and 4.
    Map<Long, Long> expected = Map.of(0L, 0L, 3L, 2L, 5L, 4L, 10L, 5L);
    for (long offset : expected.keySet()) {
      source.clients().admin().alterConsumerGroupOffsets("at" + offset,
          Map.of(partition, new OffsetAndMetadata(offset, "note"))).all().get();
    }
    source.clients().close();
    source.stop();
    cluster.createTopic("gaps", 1, "cleanup.policy=compact", "max.compaction.lag.ms=1");
    var arguments = List.of("gaps", "--partial", "--transactions", "--transaction-bytes", "1",
        "--json");
    try (var member = cluster.consumer("group.id=at3")) {
      member.subscribe(List.of("gaps"));
      Wait.until("an assignment",
          () -> member.poll(Duration.ofMillis(50)).isEmpty() && !member.assignment().isEmpty());
      expectRefusal(migrate(arguments, "--dry-run"), "group \"at3\" has active members");
    }

    assertTrue(migrate(arguments).ok().err().contains("search by time"));

    for (var entry : expected.entrySet()) {
      assertEquals(Map.of(partition, new OffsetAndMetadata(entry.getValue(), "note")),
          cluster.admin().listConsumerGroupOffsets("at" + entry.getKey())
              .partitionsToOffsetAndMetadata().get());
    }
    assertEquals(Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1"),
        overrides("gaps"));
    cluster.commitOffset("at0", partition, 5);
    migrate(arguments).ok();
    assertEquals(Map.of(partition, 5L), cluster.groupOffsets("at0"));
  }

  @Test
  void aLaterRunDoesNotClaimGroupsThatAnEarlierOneLeftOut() throws Exception {
    append("skipped", 0, Sources.records("a"));
    Serve source = new Serve(BOX, BOX.path("skipped")).start();
    source.clients().commitOffset("late", new TopicPartition("skipped", 0), 1);
    source.clients().close();
    source.stop();

    assertFalse(migrate("skipped", "--skip-group=l*", "--json").ok().json().get("complete")
        .asBoolean());

    expectRefusal(migrate("skipped"), "group offsets differ");
  }

  @ParameterizedTest
  @CsvSource({"timed, --transactions, 101", "unmarked, --timeout=60, 100"})
  void aSearchByTimeFindsTheSameRecord(String topic, String option, long end) throws Exception {
    long first = System.currentTimeMillis() - 1_000_000;
    for (int index = 0; index < 100; index++) {
      append(topic, index, new SimpleRecord(first + 1000 * index, new byte[10_000]));
    }

    assertFalse(migrate(topic, option).ok().err().contains("by time"));

    var partition = new TopicPartition(topic, 0);
    var search = Map.of(partition, OffsetSpec.forTimestamp(first + 90_000));
    assertEquals(90, cluster.admin().listOffsets(search).partitionResult(partition).get().offset());
    Wait.until("the last marker", () -> cluster.highWatermark(partition) == end);
  }

  @Test
  void refusesLimitsBeforeCreatingAnything() throws Exception {
    byte[] incompressible = new byte[2000];
    new Random(1).nextBytes(incompressible);
    append("limits", 0, new SimpleRecord(0, incompressible), new SimpleRecord(-1, new byte[1]));

    expectRefusal(migrate("limits", "--topic-config=retention.ms=", "--replication-factor=2",
            "--topic-config=max.message.bytes=1000"),
        "retention.ms=360000000", "max.message.bytes=1000", "timestamp 0", "replication factor");
    migrate("limits", "--allow-zero-timestamps", "--dry-run").ok();
    assertFalse(cluster.admin().listTopics().names().get().contains("limits"));

    migrate("limits", "--allow-zero-timestamps", "--topic-config=max.message.bytes=2070").ok();
    assertEquals(List.of(1L, -1L), cluster.read(new TopicPartition("limits", 0)).stream()
        .map(ConsumerRecord::timestamp).toList());
  }

  @Test
  void refusesOtherDataAndAChangedSource() throws Exception {
    append("taken", 0, Sources.records("a"));
    cluster.createTopic("taken", 1);
    cluster.produce("taken", "other");
    expectRefusal(migrate("taken"), "other data at offset 0");
    cluster.admin().deleteTopics(List.of("taken")).all().get();
    migrate("taken").ok();

    append("taken", 1, Sources.records("b"));
    expectRefusal(migrate("taken"), "the source has changed");

    cluster.admin().deleteTopics(List.of("taken")).all().get();
    migrate("taken").ok();
    assertEquals(List.of("a", "b"), cluster.values("taken"));
  }

  @Test
  void theComparisonFindsALostRecord() throws Exception {
    append("lost", 0, Sources.records("a", "b"));
    // A directory in place of the map stops the first run between the copy and the comparison.
    Path obstacle = Files.createDirectories(BOX.path("offset-map/lost-0.tmp"));
    expectRefusal(migrate("lost"), "lost-0.tmp");
    Files.delete(obstacle);
    cluster.admin().deleteRecords(
        Map.of(new TopicPartition("lost", 0), RecordsToDelete.beforeOffset(1))).all().get();

    Outcome outcome = migrate("lost");

    assertEquals(1, outcome.status());
    assertTrue(outcome.err().contains("source offset 0 and target offset 1 differ"), outcome.err());
  }

  @Test
  @Tag("long")
  void combinesTheBrokersOfADeadCluster() throws Exception {
    Kafka first = new Kafka(BOX, BOX.path("dead1"), "broker.session.timeout.ms=20000");
    Kafka second = first.addBroker(2, BOX.path("dead2"));
    Kafka.startAll(first, second);
    Clients old = first.clients();
    old.createTopic(new NewTopic("spread", Map.of(0, List.of(2), 1, List.of(1))));
    old.createTopic(new NewTopic("mirrored", Map.of(0, List.of(1, 2))));
    old.produce("spread", "a", "b");
    old.produce("mirrored", "both");
    old.commitOffset("survivor", new TopicPartition("spread", 0), 1);
    second.stop();
    old.produce("mirrored", "leader only");
    old.close();
    first.kill();

    expectRefusal(migrate("dead1"), "partitions of spread: 0", "of __consumer_offsets");
    expectRefusal(migrate("dead2"), "mirrored-0 was not an in-sync replica");
    migrate("dead1", "--partial", "--topic", "spr*").ok();
    assertEquals(List.of(), cluster.values("spread"));
    migrate("dead2", "dead1").ok();

    assertEquals(List.of("a", "b"), cluster.values("spread"));
    assertEquals(List.of("both", "leader only"), cluster.values("mirrored"));
    assertEquals(Map.of(new TopicPartition("spread", 0), 1L), cluster.groupOffsets("survivor"));
  }

  @Test
  @Tag("long")
  void refusesAStaleReplicaOfAStoppedClusterWhoseIsrIsEmpty() throws Exception {
    Kafka controller = new Kafka(BOX, BOX.path("elr1"), "broker.session.timeout.ms=20000");
    Kafka stale = controller.addBroker(2, BOX.path("elr2"));
    Kafka leader = controller.addBroker(3, BOX.path("elr3"));
    Kafka.startAll(controller, stale, leader);
    controller.clients().createTopic(new NewTopic("eligible", Map.of(0, List.of(3, 2))));
    stale.stop();
    controller.clients().produce("eligible", "leader only");
    leader.stop();
    var partition = controller.clients().admin().describeTopics(List.of("eligible"));
    assertEquals(List.of(), partition.allTopicNames().get().get("eligible").partitions().get(0)
        .isr());
    controller.clients().close();
    controller.stop();

    expectRefusal(migrate("elr1", "elr2"), "eligible-0 was not an in-sync replica");

    assertTrue(migrate("elr1", "elr3").ok().out().contains("complete and verified"));
    assertEquals(List.of("leader only"), cluster.values("eligible"));
  }

  @Test
  @Tag("long")
  void connectsWithTlsAndSasl() throws Exception {
    var keytool = List.of(Path.of(System.getProperty("java.home"), "bin", "keytool"),
        "-keystore", "broker.p12", "-storepass", "testing");
    BOX.run(keytool, "-genkeypair", "-keyalg", "EC", "-dname", "CN=localhost").ok();
    BOX.run(keytool, "-exportcert", "-rfc", "-file", "ca.pem").ok();
    String address = "localhost:" + BOX.port();
    Kafka secure = new Kafka(BOX, BOX.path("secure"));
    String protocols = "listener.security.protocol.map";
    secure.set("listeners=" + secure.setting("listeners") + ",SASL_SSL://" + address,
        protocols + "=" + secure.setting(protocols) + ",SASL_SSL:SASL_SSL",
        "ssl.keystore.location=broker.p12", "ssl.keystore.password=testing",
        "sasl.enabled.mechanisms=PLAIN",
        "listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain"
            + ".PlainLoginModule required user_migrator=\"secret\";").start();
    Files.writeString(BOX.path("client.properties"),
        Manual.block("guides/migration.md", "Options"));
    append("tls", 0, Sources.records("a"));
    var command = List.of("migrate", "tls", "--to", address, "--client-config=client.properties",
        "-X", "broker.address.family=v4");

    BOX.oncelog(command).ok();

    assertEquals(List.of("a"), secure.clients().values("tls"));
    expectRefusal(BOX.oncelog(command, "-X", "sasl.password=wrong", "--timeout=10"),
        "Authentication failed");
  }
}

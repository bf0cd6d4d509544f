package oncelog.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import oncelog.support.Clients;
import oncelog.support.Kafka;
import oncelog.support.Manual;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The ways in which a plain copy of partition files loses data. Each procedure must avoid all. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class MoveScenarios {
  @RegisterExtension static final Sandbox BOX = new Sandbox();
  static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  private static final TopicPartition BLOCKED = new TopicPartition("orders", 1);
  private static final TopicPartition LOW_IDS = new TopicPartition("imported", 0);
  private static final TopicPartition HIGH_EPOCH = new TopicPartition("imported", 1);
  private static final String ODD_GROUP = "night shift, \"east\"";
  // Brokers allocate producer ids in blocks of 1000.
  private static final int LOW_ID_COUNT = 4000;

  Kafka controller;
  Kafka receiver;
  private Clients cluster;
  private Map<Path, String> sourceFiles;

  abstract void move(Manual manual) throws Exception;

  @BeforeAll
  void buildAndMoveTheSource() throws Exception {
    Path data = BOX.path("data");
    for (int id = 0; id < LOW_ID_COUNT; id++) {
      Sources.append(data.resolve(LOW_IDS.toString()), MemoryRecords.withIdempotentRecords(
          id, Compression.NONE, id, (short) 0, 0, 0, Sources.records("old")));
    }
    Sources.append(data.resolve(HIGH_EPOCH.toString()),
        MemoryRecords.withRecords(0, Compression.NONE, 60, Sources.records("a", "b", "c")));
    Serve source = new Serve(BOX, data).start();
    writeOrders(source.clients());
    source.kill();
    source.clients().close();
    sourceFiles = Sources.snapshot(data);

    controller = new Kafka(BOX, BOX.path("kafka1"), "broker.session.timeout.ms=6000");
    receiver = controller.addBroker(2, BOX.path("kafka2"));
    Kafka.startAll(controller, receiver);
    cluster = controller.clients();
    move(new Manual(BOX, "guides/migration.md",
        "BOOTSTRAP=" + controller.address(), "BROKER_ID=2", "REPLICAS=2,1",
        "KAFKA_DATA=" + receiver.directory()));
  }

  private static void writeOrders(Clients source) throws Exception {
    source.createTopic("orders", 2, "segment.ms=1");
    source.produce("orders", "deleted", "a");
    var producer = source.transactionalProducer("shop", "transaction.timeout.ms=900000");
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("orders", 0, null, "aborted")).get();
    producer.abortTransaction();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("orders", 0, null, "b"));
    producer.commitTransaction();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("orders", 1, null, "undecided")).get();
    source.producer().send(new ProducerRecord<>("orders", 1, null, "later")).get();
    source.produce("orders", "c");
    source.admin().deleteRecords(Map.of(ORDERS, RecordsToDelete.beforeOffset(1))).all().get();
    source.commitOffset("billing", ORDERS, 2);
    source.commitOffset(ODD_GROUP, ORDERS, 5);
  }

  private List<String> values(TopicPartition partition, String... settings) throws Exception {
    return cluster.read(partition, settings).stream().map(ConsumerRecord::value).toList();
  }

  @Test
  void groupsContinueWithTheirNextRecord() throws Exception {
    assertEquals(List.of("b", "c"), values(ORDERS, "group.id=billing"));
    assertEquals(List.of("c"), values(ORDERS, "group.id=" + ODD_GROUP));
  }

  @Test
  void aGroupResumesInRecordsThatHadAHighLeaderEpoch() throws Exception {
    var first = cluster.read(HIGH_EPOCH).get(0);
    var next = new OffsetAndMetadata(first.offset() + 1, first.leaderEpoch(), "");
    cluster.admin().alterConsumerGroupOffsets("audit", Map.of(HIGH_EPOCH, next)).all().get();

    assertEquals(List.of("b", "c"), values(HIGH_EPOCH, "group.id=audit"));
  }

  @Test
  void anOpenTransactionDoesNotBlockReaders() throws Exception {
    assertEquals(List.of("later"), values(BLOCKED));
  }

  @Test
  void aNewProducerIsNotTakenForAnOldOne() throws Exception {
    cluster.produce("imported", "new");

    List<String> values = values(LOW_IDS);
    assertEquals(List.of("old", "new"), values.subList(LOW_ID_COUNT - 1, values.size()));
  }

  @Test
  void bothReplicasHaveTheRecordsAndTheSourceIsUnchanged() throws Exception {
    Wait.until("two in-sync replicas", () -> cluster.admin().describeTopics(List.of("orders"))
        .allTopicNames().get().get("orders").partitions().get(0).isr().size() == 2);
    assertEquals(List.of("a", "b", "c"), values(ORDERS));

    receiver.stop();
    assertEquals(List.of("a", "b", "c"), values(ORDERS));
    receiver.start();
    assertEquals(sourceFiles, Sources.snapshot(BOX.path("data")));
  }
}

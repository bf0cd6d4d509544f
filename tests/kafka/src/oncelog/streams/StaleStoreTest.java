package oncelog.streams;

import static oncelog.streams.CopyApplication.PENDING;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import oncelog.support.Broker;
import oncelog.support.Child;
import oncelog.support.Kafka;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.processor.internals.DefaultKafkaClientSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Streams 4.4 loses a result, on either broker, if it opens a killed instance's store during a
 * rebalance. When a newer Streams keeps the result, {@link Instance#kill} can keep the stores.
 */
@Tag("long")
class StaleStoreTest {
  private enum Scenario { STALE_STORE_IN_REBALANCE, NO_SECOND_REBALANCE, STORES_DELETED }

  /** Can start another rebalance as soon as it has both partitions, as a joining member would. */
  private final class RejoiningConsumer extends KafkaConsumer<byte[], byte[]> {
    RejoiningConsumer(Map<String, Object> config) {
      super(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    @Override
    public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
      var records = super.poll(timeout);
      if (assignment().size() == 2 && rejoin.getAndSet(false)) {
        int generation;
        do {
          generation = groupMetadata().generationId();
          enforceRebalance();
          assertEquals(0, super.poll(Duration.ZERO).count(), "records hidden from Streams");
        } while (groupMetadata().generationId() != generation);
      }
      return records;
    }
  }

  @RegisterExtension final Sandbox box = new Sandbox();
  private final AtomicBoolean rejoin = new AtomicBoolean();
  private Broker broker;
  private String id;

  @Test
  void streamsLosesAResultOnKafka() throws Exception {
    broker = new Kafka(box, box.path("data")).start();
    checkScenarios();
  }

  @Test
  void streamsLosesTheSameResultOnOncelog() throws Exception {
    broker = new Serve(box, box.path("data")).start();
    checkScenarios();
  }

  private void checkScenarios() throws Exception {
    assertEquals(List.of("first", "first", "last"), run(Scenario.STALE_STORE_IN_REBALANCE));
    List<String> complete = List.of("first", "first", PENDING, "last");
    assertEquals(complete, run(Scenario.NO_SECOND_REBALANCE));
    assertEquals(complete, run(Scenario.STORES_DELETED));
  }

  /** Returns the committed output once the input offsets are committed up to the end. */
  private List<String> run(Scenario scenario) throws Exception {
    id = scenario.name();
    broker.clients().createTopic(id + "-input", 2);
    broker.clients().createTopic(id + "-output", 1);
    Path state = Files.createDirectories(box.path("killed"));
    leaveStaleStores(state);
    if (scenario == Scenario.STORES_DELETED) {
      Instance.deleteStores(state.resolve(id));
    }

    // The restarted instance gets one task back. Its store of the other task remains stale.
    KafkaStreams other = start(box.path("other"));
    awaitTasks(other, 2);
    KafkaStreams restarted = start(state);
    awaitTasks(restarted, 1);
    awaitTasks(other, 1);
    var healthy = new TopicPartition(id + "-input", tasks(restarted).get(0));
    var output = new TopicPartition(id + "-output", 0);
    send(healthy.partition(), PENDING);
    Wait.until("the uncommitted result",
        () -> broker.clients().read(output, "isolation.level=read_uncommitted").size() == 3);

    rejoin.set(scenario != Scenario.NO_SECOND_REBALANCE);
    other.close();
    awaitTasks(restarted, 2);
    send(healthy.partition(), "last");
    Wait.until("the last commit", () -> broker.clients().groupOffsets(id).get(healthy) == 3
        && broker.clients().values(output.topic()).contains("last"));
    restarted.close();
    return broker.clients().values(output.topic());
  }

  private void leaveStaleStores(Path state) throws Exception {
    send(0, "first");
    send(1, "first");
    Child process = box.java(CopyApplication.class.getName(), broker.address(), id, state);
    Wait.until("a commit of both tasks", () -> broker.clients().groupOffsets(id).values().stream()
        .filter(offset -> offset == 1).count() == 2);
    process.kill();
  }

  private void send(int partition, String value) throws Exception {
    try (var producer = broker.clients().producer()) {
      producer.send(new ProducerRecord<>(id + "-input", partition, "key", value)).get();
    }
  }

  private KafkaStreams start(Path state) {
    var clients = new DefaultKafkaClientSupplier() {
      @Override
      public Consumer<byte[], byte[]> getConsumer(Map<String, Object> config) {
        return new RejoiningConsumer(config);
      }
    };
    KafkaStreams streams = box.own(new KafkaStreams(CopyApplication.topology(id),
        CopyApplication.config(broker.address(), id, state.toString()), clients));
    streams.start();
    return streams;
  }

  private static void awaitTasks(KafkaStreams streams, int count) throws Exception {
    Wait.until(count + " running tasks",
        () -> streams.state() == KafkaStreams.State.RUNNING && tasks(streams).size() == count);
  }

  private static List<Integer> tasks(KafkaStreams streams) {
    return streams.metadataForLocalThreads().stream()
        .flatMap(thread -> thread.activeTasks().stream())
        .map(task -> task.taskId().partition()).toList();
  }
}

package oncelog.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import oncelog.support.Broker;
import oncelog.support.Clients;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.Outcome;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A generated source is either refused by the dry run, or copied exactly. */
class OddSourcesTest {
  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  @Tag("long")
  void intoOncelog() throws Exception {
    check(Migrator.withSystemLibrary(box), null, Env.seed(1), 12);
  }

  @Test
  @Tag("long")
  void intoOncelogWithCurrentLibrdkafka() throws Exception {
    check(Migrator.withCurrentLibrary(box), null, Env.seed(1000), 60);
  }

  @Test
  @Tag("long")
  void intoKafkaWithBothReleasesOfLibrdkafka() throws Exception {
    Kafka kafka = new Kafka(box, box.path("kafka"), "message.max.bytes=30000",
        "transaction.max.timeout.ms=120000", "broker.session.timeout.ms=60000").start();
    long seed = Env.seed(2000);
    check(Migrator.withSystemLibrary(box), kafka, seed, 20);
    check(Migrator.withCurrentLibrary(box), kafka, seed + 500, 20);
  }

  /** Without a {@code cluster}, each source gets a new {@code serve} with limits of its own. */
  private void check(Migrator migrator, Broker cluster, long firstSeed, int defaultCount)
      throws Exception {
    long count = Env.number("ONCELOG_SOURCES", defaultCount);
    int copied = 0;
    for (long seed = firstSeed; seed < firstSeed + count; seed++) {
      var source = new OddSource(seed, box.path("source" + seed));
      Broker target = cluster != null ? cluster : new Serve(box, box.path("target" + seed),
          source.targetSettings().stream().map(setting -> "--override=" + setting)
              .toArray(String[]::new)).start();
      try {
        copied += copyOrRefuse(migrator, "source" + seed, source, target) ? 1 : 0;
      } catch (AssertionError failure) {
        throw new AssertionError("ONCELOG_SEED=" + seed + ": " + failure.getMessage(), failure);
      }
      if (cluster == null) {
        target.clients().close();
        target.stop();
      }
    }
    System.out.println(copied + " of " + count + " sources were copied, and the others refused");
  }

  private static boolean copyOrRefuse(Migrator migrator, String directory, OddSource source,
      Broker target) throws Exception {
    var arguments = List.of(directory, "--to", target.address(), "--json", source.options);
    Outcome dryRun = migrator.run(arguments, "--dry-run");
    Set<String> topics = target.clients().admin().listTopics().names().get();
    source.logs.keySet().forEach(partition -> assertFalse(topics.contains(partition.topic())));
    if (dryRun.status() != 0) {
      assertEquals(2, dryRun.status(), dryRun.err());
      assertTrue(source.mayBeRefused() && !dryRun.json().get("refusals").isEmpty(), dryRun.err());
      return false;
    }

    assertTrue(migrator.run(arguments).ok().json().get("complete").asBoolean());

    var records = readAll(target.clients(), source.logs.keySet());
    source.logs.forEach((partition, log) -> {
      List<SimpleRecord> copy = records.get(partition).stream().map(record -> new SimpleRecord(
          record.timestamp(), record.key(), record.value(), record.headers().toArray())).toList();
      assertTrue(List.copyOf(log.committed.values()).equals(copy), partition + " differs");
    });
    checkGroups(source, target.clients(), records);
    return true;
  }

  /** Each group has exactly its own offsets, and the same number of records before each. */
  private static void checkGroups(OddSource source, Clients target,
      Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> records) throws Exception {
    for (var group : source.groups.entrySet()) {
      var found = new HashMap<>(target.admin().listConsumerGroupOffsets(group.getKey())
          .partitionsToOffsetAndMetadata().get());
      found.keySet().retainAll(source.logs.keySet());
      assertEquals(group.getValue().keySet(), found.keySet(), group.getKey());
      for (var entry : found.entrySet()) {
        TopicPartition partition = entry.getKey();
        var original = group.getValue().get(partition);
        long offset = entry.getValue().offset();
        assertEquals(original.metadata(), entry.getValue().metadata());
        assertEquals(source.logs.get(partition).committed.headMap(original.offset()).size(),
            records.get(partition).stream().filter(record -> record.offset() < offset).count());
        assertTrue(offset <= target.highWatermark(partition));
      }
    }
  }

  private static Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> readAll(Clients target,
      Set<TopicPartition> partitions) throws Exception {
    Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> records = new HashMap<>();
    partitions.forEach(partition -> records.put(partition, new ArrayList<>()));
    var config = target.config("isolation.level=read_committed", "auto.offset.reset=earliest",
        "fetch.max.wait.ms=10");
    try (var consumer =
        new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(partitions);
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      Wait.until("the end of the target", () -> {
        var polled = consumer.poll(Duration.ofMillis(50));
        partitions.forEach(partition -> records.get(partition).addAll(polled.records(partition)));
        return partitions.stream().allMatch(name -> consumer.position(name) >= ends.get(name));
      });
    }
    return records;
  }
}

package oncelog.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import oncelog.support.Child;
import oncelog.support.Clients;
import oncelog.support.Manual;
import oncelog.support.Sandbox;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the commands of docs/guides/tiered-storage.md. */
class TieredManualTest {
  private static final String PAGE = "guides/tiered-storage.md";
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
  // A segment holds 15 such records, so each round of 24 crosses a segment boundary.
  private static final String PADDING = " ".repeat(64 << 10);
  private static final int ROUNDS = 4;

  @RegisterExtension final Sandbox box = new Sandbox();

  private final TreeMap<Long, String> committed = new TreeMap<>();
  private Manual manual;
  private Clients clients;

  @Test
  void restoredNodeServesEveryUploadedCommittedRecordOnce() throws Exception {
    int port = box.port();
    manual = new Manual(box, PAGE, "PORT=" + port, "BUCKET=" + box.path("bucket"));
    clients = box.own(new Clients("127.0.0.1:" + port));
    Child broker = startBroker();
    manual.run("Create a topic");
    TopicDescription topic = describeTopic();
    long lastRound = produceTransactions();
    Set<Long> oldProducers = producerIds();
    long remoteEnd = awaitUploads();
    assertTrue(lastRound + 2 <= remoteEnd && remoteEnd < clients.highWatermark(ORDERS) - 2,
        "the uploads end inside a committed and an aborted transaction");
    assertEquals(List.copyOf(committed.values()), readCommitted());

    broker.kill();
    clients.close();
    Utils.delete(box.path("data").toFile());
    String report = manual.run("Restore a lost node").out();
    assertTrue(report.contains("was retention.ms=31536000000"), report);
    broker = startBroker();
    assertEquals(topic.topicId(), describeTopic().topicId());
    assertEquals(2, describeTopic().partitions().size());
    var resource = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
    var config = clients.admin().describeConfigs(List.of(resource)).all().get().get(resource);
    assertEquals("-1", config.get("retention.ms").value());
    assertEquals("3600000", config.get("local.retention.ms").value());
    committed.tailMap(remoteEnd).clear();
    assertEquals(List.copyOf(committed.values()), readCommitted());

    produceTransactions();
    assertEquals(oldProducers.size() + 2, producerIds().size(), "no producer id is reused");
    long secondEnd = awaitUploads();
    assertTrue(secondEnd > remoteEnd);
    assertEquals(List.copyOf(committed.values()), readCommitted());
    assertFalse(broker.err().contains("event=remote_"), broker.err());
    broker.kill();
    assertExportHasThePrefixOf(committed.headMap(secondEnd).values());

    manual.run("Set a partition aside");
    startBroker();
    Wait.until("the bucket's history", () -> clients.lastStableOffset(ORDERS) >= secondEnd);
    List<String> kept = new ArrayList<>(readCommitted());
    box.oncelog("consume", "saved/orders-0", "--read-committed", "--from", "" + secondEnd)
        .ok().out().lines().map(String::strip).forEach(kept::add);
    assertEquals(List.copyOf(committed.values()), kept);
  }

  private Child startBroker() throws Exception {
    Child broker = manual.shell(Manual.block(PAGE, "Start the broker").strip()
        + " --override log.segment.bytes=1048576 --override log.local.retention.bytes=1"
        + " --override remote.log.manager.task.interval.ms=100"
        + " --override log.retention.check.interval.ms=100");
    broker.awaitOutput("event=serving");
    return broker;
  }

  /** Interleaves a committed and an aborted transaction. Returns the last round's first offset. */
  private long produceTransactions() throws Exception {
    long first = 0;
    try (var one = clients.transactionalProducer("one", "linger.ms=0");
        var two = clients.transactionalProducer("two", "linger.ms=0")) {
      for (int round = 0; round < ROUNDS; round++) {
        KafkaProducer<String, String> committing = round % 2 == 0 ? one : two;
        KafkaProducer<String, String> aborting = round % 2 == 0 ? two : one;
        committing.beginTransaction();
        aborting.beginTransaction();
        for (int index = 0; index < 12; index++) {
          String value = "committed " + committed.size();
          long offset = send(committing, value);
          committed.put(offset, value);
          first = index == 0 ? offset : first;
          send(aborting, "aborted");
        }
        committing.commitTransaction();
        aborting.abortTransaction();
      }
    }
    Wait.until("the markers", () -> clients.lastStableOffset(ORDERS) > committed.lastKey());
    return first;
  }

  private static long send(KafkaProducer<String, String> producer, String value) throws Exception {
    return producer.send(new ProducerRecord<>("orders", 0, null, value + PADDING)).get().offset();
  }

  /** Waits until only the active segment is local, and returns the end of the uploads. */
  private long awaitUploads() throws Exception {
    Wait.until("uploads and local deletion", () -> {
      try (var files = Files.list(box.path("data/orders-0"))) {
        return files.filter(file -> file.toString().endsWith(".log")).count() == 1
            && listLogs().size() == 2;
      }
    });
    return listLogs().get(0).get("remoteEndOffset").asLong();
  }

  private JsonNode listLogs() throws Exception {
    return box.oncelog("remote", "list", "--json", "--url", "file://" + box.path("bucket"))
        .ok().json().get("logs");
  }

  private List<String> readCommitted() throws Exception {
    return clients.values("orders").stream().map(String::strip).toList();
  }

  private TopicDescription describeTopic() throws Exception {
    return clients.admin().describeTopics(List.of("orders")).allTopicNames().get().get("orders");
  }

  private Set<Long> producerIds() throws Exception {
    return clients.admin().describeProducers(List.of(ORDERS)).partitionResult(ORDERS).get()
        .activeProducers().stream().map(ProducerState::producerId).collect(Collectors.toSet());
  }

  /** The export ends at the last round, whose markers were not uploaded. */
  private void assertExportHasThePrefixOf(Collection<String> uploaded) throws Exception {
    manual.run("Leave for Kafka");
    List<String> exported = box.oncelog("consume", "export/orders-0", "--read-committed")
        .ok().out().lines().map(String::strip).toList();
    assertEquals(new ArrayList<>(uploaded).subList(0, committed.size() - 12), exported);
  }
}

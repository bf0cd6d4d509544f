package oncelog.alternation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import oncelog.support.Clients;
import oncelog.support.Kafka;
import oncelog.support.Outcome;
import oncelog.support.Wait;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/**
 * Large batches reach their segment before __transaction_state lists the partition. Kafka would
 * never end such a transaction, so {@code recover} must.
 */
class LargeTransactionTest extends KilledJob {
  private static final int KILLS_MAX = 30;

  @Test
  void kafkaReadsToTheEndAfterAKillAndRecover() throws Exception {
    Path store = storeWithUnlistedTransaction();
    long committed = box.oncelog("consume", store.resolve(OUTPUT.toString()), "--read-committed",
        "--high-watermark", Integer.MAX_VALUE).ok().out().lines().count();
    assertTrue(committed > 0, "a transaction has committed");

    JsonNode report = box.oncelog("recover", store, "--json").ok().json();

    assertEquals("ABORT", report.at("/transactions/ended/0/marker").asText(), report.toString());
    Clients clients = startKafkaOn(store).clients();
    clients.produce(OUTPUT.topic(), "from Kafka");
    for (TopicPartition partition : PARTITIONS) {
      assertEquals(clients.highWatermark(partition), clients.lastStableOffset(partition));
    }
    var producer = clients.transactionalProducer(JOB);
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(OUTPUT.topic(), "from Java"));
    producer.commitTransaction();
    Wait.until("the marker",
        () -> clients.lastStableOffset(OUTPUT) == clients.highWatermark(OUTPUT));
    List<String> values = clients.values(OUTPUT.topic());
    assertEquals(List.of("from Kafka", "from Java"), values.stream().skip(committed).toList());
  }

  @Test
  void kafkaRefusesToStartUntilRecoverHasSeenTheWholeStore() throws Exception {
    Path store = storeWithUnlistedTransaction();
    box.oncelog("recover", store.resolve(INPUT.toString())).ok();
    assertFalse(Files.exists(store.resolve("run_oncelog_recover_first")));
    Kafka kafka = moveToKafka(store);

    Outcome refused = kafka.startAndAwaitExit();

    assertNotEquals(0, refused.status());
    assertTrue(refused.err().contains("run_oncelog_recover_first.transactions"), refused.err());
    box.oncelog("recover", kafka.directory()).ok();
    Clients clients = kafka.start().clients();
    clients.produce(OUTPUT.topic(), "from Kafka");
    assertEquals(clients.highWatermark(OUTPUT), clients.lastStableOffset(OUTPUT));
  }

  /** Repeats the kill until the output has an open transaction that Kafka would not end. */
  private Path storeWithUnlistedTransaction() throws Exception {
    for (int kill = 1; ; kill++) {
      Path parent = Files.createDirectory(box.path("job-" + kill));
      Path store = killJob(parent, 2000, 1000, 12 << 20);
      JsonNode lso =
          box.oncelog("explain-lso", store.resolve(OUTPUT.toString()), "--json").ok().json();
      if (List.of("unknown", "hanging").contains(lso.at("/openTransactions/0/status").asText())) {
        assertTrue(lso.at("/openTransactions/0/interrupted").asBoolean(), lso.toString());
        return store;
      }
      assertTrue(kill < KILLS_MAX, "no kill left an unlisted transaction: " + lso);
    }
  }
}

package oncelog.alternation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import oncelog.support.Clients;
import oncelog.support.Env;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** To Kafka, the library's atomic appends are ordinary transactions. */
class AtomicAppendTest extends KilledJob {
  @Test
  void kafkaShowsOnlyTheCommittedOnes() throws Exception {
    Path store = box.path("store");
    box.run(Env.program().resolveSibling("oncelog_atomic_writer"), store).ok();
    box.oncelog("recover", store).ok();

    Clients clients = startKafkaOn(store).clients();

    assertEquals(List.of("in one frame", "aborted", "in steps", "interrupted"),
        values(clients, INPUT, "read_uncommitted"));
    assertEquals(List.of("in one frame", "in steps", "interrupted"),
        values(clients, OUTPUT, "read_uncommitted"));
    for (TopicPartition partition : List.of(INPUT, OUTPUT)) {
      assertEquals(List.of("in one frame", "in steps"),
          values(clients, partition, "read_committed"));
      assertEquals(clients.highWatermark(partition), clients.lastStableOffset(partition));
    }
  }

  private static List<String> values(Clients clients, TopicPartition partition, String isolation)
      throws Exception {
    return clients.read(partition, "isolation.level=" + isolation).stream()
        .map(ConsumerRecord::value).toList();
  }
}

package oncelog.alternation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import oncelog.support.Clients;
import oncelog.support.Kafka;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/**
 * The library commits a small transaction without an Ongoing record. Kafka must complete it from
 * the PrepareCommit record alone.
 */
class SmallTransactionTest extends KilledJob {
  private static final int KILLS_MAX = 10;

  @Test
  void kafkaCompletesACommitThatHasNoOngoingRecord() throws Exception {
    Path store = storeWithUnfinishedCommit();
    List<Long> positions = records(store, OFFSETS).stream()
        .map(record -> record.at("/valueFields/offset").asLong())
        .filter(offset -> offset > 0).toList(); // the consumer also stores where it starts
    long commits = states(store).stream().filter("PrepareCommit"::equals).count();
    assertEquals(commits - 1, positions.size(), "a position for each commit but the input's");
    Kafka kafka = startKafkaOn(store);
    Clients clients = kafka.clients();

    awaitCompleteCommit(clients);
    long inputRecords = clients.highWatermark(INPUT) - 1; // without the marker
    List<Long> sizes = transactionSizes(clients.read(OUTPUT));
    assertEquals(distances(positions, inputRecords), sizes);
    assertEquals(Map.of(INPUT, positions.getLast()), clients.groupOffsets(JOB));
    // Kafka repeats the marker of the last transaction.
    long end = sizes.stream().mapToLong(size -> size + 1).sum() + 1;
    assertEquals(end, clients.highWatermark(OUTPUT));

    var producer = clients.transactionalProducer(JOB);
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(OUTPUT.topic(), "from Java"));
    producer.sendOffsetsToTransaction(Map.of(INPUT, new OffsetAndMetadata(0)),
        clients.consumer("group.id=" + JOB).groupMetadata());
    producer.commitTransaction();

    awaitCompleteCommit(clients);
    List<String> values = clients.values(OUTPUT.topic());
    int copied = sizes.stream().mapToInt(Long::intValue).sum();
    assertEquals(List.of("from Java"), values.subList(copied, values.size()));
    assertEquals(Map.of(INPUT, 0L), clients.groupOffsets(JOB));
  }

  /** Repeats the kill if it came between a CompleteCommit record and the next transaction. */
  private Path storeWithUnfinishedCommit() throws Exception {
    for (int kill = 1; ; kill++) {
      Path store = killJob(Files.createDirectory(box.path("job-" + kill)), 3, 100, 0);
      box.oncelog("recover", store).ok();
      List<String> states = states(store);
      List<String> last = states.subList(states.size() - 2, states.size());
      if (last.equals(List.of("CompleteCommit", "PrepareCommit"))) {
        return store;
      }
      assertTrue(kill < KILLS_MAX, "the job's last transaction states are " + last);
    }
  }

  private static void awaitCompleteCommit(Clients clients) throws Exception {
    Wait.until("CompleteCommit", () -> TransactionState.COMPLETE_COMMIT
        == clients.admin().describeTransactions(List.of(JOB)).description(JOB).get().state());
    for (TopicPartition partition : PARTITIONS) {
      Wait.until("the last stable offset at the high watermark of " + partition,
          () -> clients.lastStableOffset(partition) == clients.highWatermark(partition));
    }
  }

  /** The job's states in the transaction log, oldest first. */
  private List<String> states(Path store) throws Exception {
    return records(store, STATE).stream()
        .filter(record -> record.at("/keyFields/transactionalId").asText().equals(JOB))
        .map(record -> record.at("/valueFields/transactionStatus").asText()).toList();
  }

  /** The record count of each transaction. A marker leaves a gap in the offsets. */
  private static List<Long> transactionSizes(List<ConsumerRecord<String, String>> records) {
    List<Long> sizes = new ArrayList<>();
    int first = 0;
    for (int next = 1; next <= records.size(); next++) {
      if (next == records.size()
          || records.get(next).offset() != records.get(next - 1).offset() + 1) {
        sizes.add((long) next - first);
        first = next;
      }
    }
    return sizes;
  }

  /** The input records consumed for each position. The job starts over after the last record. */
  private static List<Long> distances(List<Long> positions, long inputRecords) {
    List<Long> distances = new ArrayList<>();
    long start = 0;
    for (long position : positions) {
      long end = Math.min(position, inputRecords);
      distances.add(end - start);
      start = end % inputRecords;
    }
    return distances;
  }
}

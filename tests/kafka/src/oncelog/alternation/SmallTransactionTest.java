package oncelog.alternation;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import oncelog.support.Child;
import oncelog.support.Clients;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.Sandbox;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The library commits a small transaction without an Ongoing record. Kafka must complete it from
 * the PrepareCommit record alone.
 *
 * <p>The job is that of {@code bench compare}. It fills its input in one large transaction, and
 * then copies a few records in each small one, together with its position.
 */
class SmallTransactionTest {
  private static final String JOB = "job"; // the transactional id and the group
  private static final TopicPartition INPUT = new TopicPartition("input", 0);
  private static final TopicPartition OUTPUT = new TopicPartition("output", 0);
  private static final TopicPartition OFFSETS = new TopicPartition("__consumer_offsets", 0);
  private static final TopicPartition STATE = new TopicPartition("__transaction_state", 0);
  private static final List<TopicPartition> PARTITIONS = List.of(INPUT, OUTPUT, OFFSETS, STATE);
  private static final int KILLS_MAX = 10;

  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  void kafkaCompletesACommitThatHasNoOngoingRecord() throws Exception {
    Path store = storeWithUnfinishedCommit();
    List<Long> positions = records(store, OFFSETS).stream()
        .map(record -> record.at("/valueFields/offset").asLong()).toList();
    long commits = states(store).stream().filter("PrepareCommit"::equals).count();
    assertEquals(commits - 1, positions.size(), "a position for each commit but the input's");
    Kafka kafka = startKafkaOn(store);
    Clients clients = kafka.clients();

    awaitCompleteCommit(clients);
    long inputRecords = clients.highWatermark(INPUT) - 1; // without the marker
    List<Long> sizes = transactionSizes(clients.read(OUTPUT));
    assertEquals(distances(positions, inputRecords), sizes);
    assertEquals(Map.of(INPUT, positions.get(positions.size() - 1)), clients.groupOffsets(JOB));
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
      Path store = killJob(Files.createDirectory(box.path("job-" + kill)));
      box.oncelog("recover", store).ok();
      List<String> states = states(store);
      List<String> last = states.subList(states.size() - 2, states.size());
      if (last.equals(List.of("CompleteCommit", "PrepareCommit"))) {
        return store;
      }
      assertTrue(kill < KILLS_MAX, "the job's last transaction states are " + last);
    }
  }

  /** Returns the data directory, which the job creates two levels below {@code parent}. */
  private Path killJob(Path parent) throws Exception {
    Child job = box.spawn(Env.program(), "bench", "compare", "--workload", "job", "--records", 3,
        "--record-bytes", 100, "--ms", 3_600_000, "--dir", parent);
    Wait.until("the job's output", () -> !job.isAlive() || hasOutput(parent));
    if (!job.isAlive()) {
      throw job.failure("ended before the kill");
    }
    job.kill();
    return children(children(parent).get(0)).get(0);
  }

  private static boolean hasOutput(Path parent) throws IOException {
    for (Path scratch : children(parent)) {
      for (Path store : children(scratch)) {
        if (store.resolve(OUTPUT + "/00000000000000000000.log").toFile().length() > 0) {
          return true;
        }
      }
    }
    return false;
  }

  private static List<Path> children(Path directory) throws IOException {
    try (var entries = Files.list(directory)) {
      return entries.toList();
    }
  }

  /** The store has no cluster metadata, so it gets that of a node with the same topics. */
  private Kafka startKafkaOn(Path store) throws Exception {
    Kafka kafka = new Kafka(box, box.path("data"), "offsets.topic.num.partitions=1",
        "transaction.state.log.num.partitions=1").start();
    List<String> files =
        new ArrayList<>(List.of("__cluster_metadata-0", "meta.properties", ".kafka_cleanshutdown"));
    for (TopicPartition partition : PARTITIONS) {
      String policy = partition.topic().startsWith("__") ? "compact" : "delete";
      kafka.clients().createTopic(partition.topic(), 1, "cleanup.policy=" + policy);
      files.add(partition + "/partition.metadata");
    }
    kafka.clients().close();
    kafka.stop();
    for (String file : files) {
      Files.move(kafka.directory().resolve(file), store.resolve(file), REPLACE_EXISTING);
    }
    Files.move(kafka.directory(), box.path("replaced"));
    Files.move(store, kafka.directory());
    return kafka.start();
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

  /** The decoded records of an internal topic, without markers. */
  private List<JsonNode> records(Path store, TopicPartition partition) throws Exception {
    JsonNode dump =
        box.oncelog("dump", store.resolve(partition.toString()), "--records", "--json").ok().json();
    return dump.get("records").findParents("valueFields");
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

package oncelog.alternation;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import oncelog.support.Child;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.Sandbox;
import oncelog.support.Wait;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Kills the job of {@code bench compare}, and starts Kafka on its store. The job fills its input in
 * one transaction, and then copies some records in each further one, together with its position.
 */
abstract class KilledJob {
  static final String JOB = "job"; // the transactional id and the group
  static final TopicPartition INPUT = new TopicPartition("input", 0);
  static final TopicPartition OUTPUT = new TopicPartition("output", 0);
  static final TopicPartition OFFSETS = new TopicPartition("__consumer_offsets", 0);
  static final TopicPartition STATE = new TopicPartition("__transaction_state", 0);
  static final List<TopicPartition> PARTITIONS = List.of(INPUT, OUTPUT, OFFSETS, STATE);

  @RegisterExtension final Sandbox box = new Sandbox();

  /**
   * Kills the job when its output segment exceeds {@code outputBytes}. Returns the data directory,
   * which the job creates two levels below {@code parent}.
   */
  Path killJob(Path parent, int records, int recordBytes, long outputBytes) throws Exception {
    Child job = box.spawn(Env.program(), "bench", "compare", "--workload", "job",
        "--records", records, "--record-bytes", recordBytes, "--ms", 3_600_000, "--dir", parent);
    Wait.until("the job's output", () -> !job.isAlive() || hasOutput(parent, outputBytes));
    if (!job.isAlive()) {
      throw job.failure("ended before the kill");
    }
    job.kill();
    return children(children(parent).get(0)).get(0);
  }

  private static boolean hasOutput(Path parent, long bytes) throws IOException {
    for (Path scratch : children(parent)) {
      for (Path store : children(scratch)) {
        if (store.resolve(OUTPUT + "/00000000000000000000.log").toFile().length() > bytes) {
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

  Kafka startKafkaOn(Path store) throws Exception {
    return moveToKafka(store).start();
  }

  /** The store has no cluster metadata, so it gets that of a stopped node with the same topics. */
  Kafka moveToKafka(Path store) throws Exception {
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
    return kafka;
  }

  /** The decoded records of an internal topic, without markers. */
  List<JsonNode> records(Path store, TopicPartition partition) throws Exception {
    JsonNode dump =
        box.oncelog("dump", store.resolve(partition.toString()), "--records", "--json").ok().json();
    return dump.get("records").findParents("valueFields");
  }
}

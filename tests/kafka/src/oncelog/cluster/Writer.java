package oncelog.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Future;
import oncelog.cluster.Ledger.Outcome;
import oncelog.support.Clients;
import oncelog.support.Sandbox;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * One transactional id of a {@link Load}. Each transaction also commits its own number as an
 * offset of the group with the same name, so the stored offset tells which one committed last.
 */
final class Writer {
  private final String id;
  private final Sandbox box;
  private final Clients clients;
  private final Ledger ledger;
  private final Random random;
  private final Consumer<String, String> group;
  private final TopicPartition input = new TopicPartition(Load.TOPIC, 0);
  private Producer<String, String> producer;
  private long number;
  private long lastCommitted = -1;
  private long inDoubt = -1;
  private long fatalErrors;
  private volatile long commits;

  Writer(String id, Sandbox box, Clients clients, Ledger ledger, long seed) {
    this.id = id;
    this.box = box;
    this.clients = clients;
    this.ledger = ledger;
    random = new Random(seed);
    group = clients.consumer("group.id=" + id);
  }

  long commits() {
    return commits;
  }

  /** Runs one transaction. After an error, a new producer completes or aborts it. */
  void step() throws IOException {
    try {
      if (producer == null) {
        restart();
      }
      transact();
    } catch (KafkaException | IllegalStateException failure) {
      String cause = "" + (failure.getCause() == null ? failure : failure.getCause());
      System.out.printf(" [%s: %s]", id, cause);
      if (cause.contains(Errors.INVALID_TXN_STATE.message()) && ++fatalErrors > javaRefusals()) {
        ledger.problem("%s got an error that is fatal for applications: %s", id, cause);
      }
      if (producer != null) {
        producer.close(Duration.ZERO);
        producer = null;
      }
    }
  }

  /** Completes any open transaction, and checks the group's offset. */
  void restart() {
    producer = clients.transactionalProducer(id, "linger.ms=0",
        "compression.type=" + Load.CODECS.get(random.nextInt(Load.CODECS.size())));
    try {
      checkOffset();
    } catch (KafkaException failure) {
      producer.close(Duration.ZERO);
      producer = null;
      throw failure;
    }
  }

  /**
   * How often a Java coordinator has refused to end a transaction whose start it had missed. See
   * {@link ReplicationTest#aReplacedJavaCoordinatorFailsTheCommit}.
   */
  private long javaRefusals() throws IOException {
    String refusal = "TransactionalId: " + id + "'s state is COMPLETE_";
    long count = 0;
    try (var logs = Files.newDirectoryStream(box.path("logs"), "*-java.err")) {
      for (Path log : logs) {
        count += Files.readString(log, StandardCharsets.ISO_8859_1).lines()
            .filter(line -> line.contains(refusal)).count();
      }
    }
    return count;
  }

  private void transact() {
    String unit = id + "/" + ++number;
    ledger.ended(unit, Outcome.ABORTED); // until a commit is requested
    producer.beginTransaction();
    for (int index = 1 + random.nextInt(6); index > 0; index--) {
      send(producer, ledger, unit, unit + "/" + index, random.nextInt(Load.PARTITIONS));
    }
    producer.sendOffsetsToTransaction(
        Map.of(input, new OffsetAndMetadata(number)), group.groupMetadata());
    producer.flush();
    if (random.nextInt(6) == 0) {
      producer.abortTransaction();
    } else {
      inDoubt = number;
      ledger.ended(unit, Outcome.UNKNOWN);
      producer.commitTransaction();
      ledger.ended(unit, Outcome.COMMITTED);
      inDoubt = -1;
      lastCommitted = number;
      commits++;
    }
    if (random.nextInt(4) == 0) {
      checkOffset();
    }
  }

  private void checkOffset() {
    // A replaced coordinator can still return its old offsets, in Kafka too, but cannot store any.
    // A consumer's join has the same effect as this commit: it finds the current coordinator.
    group.commitSync(Map.of(new TopicPartition(Load.TOPIC, 1), new OffsetAndMetadata(0)));
    OffsetAndMetadata stored = group.committed(Set.of(input)).get(input);
    long offset = stored == null ? -1 : stored.offset();
    if (inDoubt >= 0) {
      ledger.ended(id + "/" + inDoubt, offset == inDoubt ? Outcome.COMMITTED : Outcome.ABORTED);
      lastCommitted = offset == inDoubt ? inDoubt : lastCommitted;
      inDoubt = -1;
    }
    if (offset != lastCommitted) {
      ledger.problem("group %s has offset %d after the commit of %d", id, offset, lastCommitted);
    }
  }

  /** Sends a record, and notes it and its acknowledgment. */
  static Future<?> send(Producer<String, String> producer, Ledger ledger, String unit,
      String value, int partition) {
    ledger.sent(unit, value);
    return producer.send(new ProducerRecord<>(Load.TOPIC, partition, null, value), (at, error) -> {
      if (error == null && at.hasOffset()) {
        ledger.acknowledged(
            value, new Ledger.Position(new TopicPartition(Load.TOPIC, partition), at.offset()));
      }
    });
  }
}

package oncelog.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import oncelog.support.Child;
import oncelog.support.Clients;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.Outcome;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Exactly-once delivery and bounded memory at full size. */
@Tag("long")
class InterruptedMigrationTest {
  private static final int PARTITIONS = 4;
  private static final int VALUE_BYTES = 1024;
  private static final int BATCH_RECORDS = 256;
  private static final int KILLS = 10;
  private static final long MEMORY_LIMIT_BYTES = 200_000_000;
  private static final long TOTAL_BYTES = Env.number("ONCELOG_MIGRATE_MIB", 1024) << 20;
  private static final long RECORDS = TOTAL_BYTES / VALUE_BYTES / PARTITIONS;

  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  void survivesTenKillsAndABrokerCrash() throws Exception {
    Random random = new Random(Env.seed(1));
    long[] positions = random.longs(PARTITIONS, 0, RECORDS).toArray();
    writeSource(positions);
    Kafka first = new Kafka(box, box.path("kafka1"), "offsets.topic.replication.factor=2",
        "transaction.state.log.replication.factor=2", "broker.session.timeout.ms=9000");
    Kafka second = first.addBroker(2, box.path("kafka2"));
    Kafka.startAll(first, second);
    var arguments = List.of("data", "--to", first.address(), "--replication-factor", 2,
        "--transactions", "--transaction-bytes", TOTAL_BYTES / 40);

    for (int kill = 1; kill <= KILLS; kill++) {
      Child run = startMeasured(arguments);
      long goal = TOTAL_BYTES * kill / (KILLS + 1) + random.nextLong(TOTAL_BYTES / 40);
      if (kill == KILLS / 2) {
        awaitBytes(first, run, goal - TOTAL_BYTES / 25);
        second.kill();
      }
      if (kill < KILLS) {
        awaitBytes(first, run, goal);
      } else {
        Wait.until("the comparison", () -> !run.isAlive()
            || Files.exists(box.path("offset-map/big-0.csv")));
      }
      ProcessHandle.of(run.pid())
          .ifPresent(time -> time.children().forEach(ProcessHandle::destroyForcibly));
      assertEquals(128 + 9, awaitMeasured(run).status(), run.err());
      if (kill == KILLS / 2) {
        second.start();
      }
    }
    awaitMeasured(startMeasured(arguments)).ok();

    long aborted = 0;
    for (int index = 0; index < PARTITIONS; index++) {
      var partition = new TopicPartition("big", index);
      checkPartition(first.clients(), partition, positions[index]);
      aborted += first.clients().highWatermark(partition) - RECORDS;
    }
    assertTrue(aborted > BATCH_RECORDS, "no kill interrupted a transaction");
  }

  @Test
  void memoryIsBoundedForTinyAndForHighlyCompressedRecords() throws Exception {
    var tiny = new SimpleRecord[10_000];
    Arrays.fill(tiny, new SimpleRecord(1000, new byte[1]));
    for (long batch = 0; batch < 300; batch++) {
      Sources.append(box.path("data/tiny-0"),
          MemoryRecords.withRecords(batch * tiny.length, Compression.NONE, 0, tiny));
      Sources.append(box.path("data/zeros-0"), MemoryRecords.withRecords(
          batch, Compression.zstd().build(), 0, new SimpleRecord(1000, new byte[900_000])));
    }
    Kafka kafka = new Kafka(box, box.path("kafka")).start();

    awaitMeasured(startMeasured(List.of("data", "--to", kafka.address()))).ok();
  }

  @Test
  void resumesByItselfAfterAnOutageLongerThanTheTimeout() throws Exception {
    String[] values = IntStream.range(0, 300).mapToObj(Integer::toString).toArray(String[]::new);
    Sources.append(box.path("data/big-0"),
        MemoryRecords.withRecords(0, Compression.NONE, 0, Sources.records(values)));
    Kafka kafka = new Kafka(box, box.path("kafka"), "broker.session.timeout.ms=60000").start();
    Child run = startMeasured(List.of("data", "--to", kafka.address(), "--transactions",
        "--transaction-bytes", 1, "--timeout", 5));
    awaitBytes(kafka, run, 500);

    box.run("sh", "-c", "kill -STOP " + kafka.process().pid()).ok();
    run.awaitOutput("retrying");
    box.run("sh", "-c", "kill -CONT " + kafka.process().pid()).ok();

    assertTrue(awaitMeasured(run).ok().err().contains("isolation.level=read_committed"));
    assertEquals(List.of(values), kafka.clients().values("big"));
  }

  private Child startMeasured(List<?> arguments) throws Exception {
    return box.spawn("time", "-q", "-f", "%M", "-o", "peak", Env.program(), "migrate", arguments);
  }

  private Outcome awaitMeasured(Child run) throws Exception {
    Outcome outcome = run.await();
    long peak = 1024 * Long.parseLong(Files.readString(box.path("peak")).strip());
    System.out.println("exit " + outcome.status() + ", peak memory " + peak / 1_000_000 + " MB");
    assertTrue(peak < MEMORY_LIMIT_BYTES, "peak memory: " + peak);
    return outcome;
  }

  private static String value(int partition, long index) {
    String prefix = partition + ":" + index + ":";
    return prefix + "x".repeat(VALUE_BYTES - prefix.length());
  }

  private void writeSource(long[] positions) throws Exception {
    for (int partition = 0; partition < PARTITIONS; partition++) {
      for (long base = 0; base < RECORDS; base += BATCH_RECORDS) {
        String[] values = new String[BATCH_RECORDS];
        for (int index = 0; index < BATCH_RECORDS; index++) {
          values[index] = value(partition, base + index);
        }
        Sources.append(box.path("data/big-" + partition),
            MemoryRecords.withRecords(base, Compression.NONE, 0, Sources.records(values)));
      }
    }
    Serve source = new Serve(box, box.path("data")).start();
    for (int index = 0; index < PARTITIONS; index++) {
      source.clients().commitOffset("reader", new TopicPartition("big", index), positions[index]);
    }
    source.clients().close();
    source.stop();
  }

  private static void awaitBytes(Kafka broker, Child run, long bytes) throws Exception {
    Wait.until(bytes + " bytes in the target", () -> !run.isAlive()
        || IntStream.range(0, PARTITIONS).mapToLong(index -> broker.directory()
            .resolve("big-%d/%020d.log".formatted(index, 0)).toFile().length()).sum() >= bytes);
  }

  private static void checkPartition(Clients cluster, TopicPartition partition, long position)
      throws Exception {
    long committed = cluster.groupOffsets("reader").get(partition);
    long end = cluster.highWatermark(partition);
    long count = 0;
    try (var consumer = cluster.consumer()) {
      consumer.assign(List.of(partition));
      while (consumer.position(partition) < end) {
        for (var record : consumer.poll(Duration.ofMillis(500))) {
          assertEquals(value(partition.partition(), count), record.value());
          assertEquals(count == position, record.offset() == committed, "the group's position");
          count++;
        }
      }
    }
    assertEquals(RECORDS, count);
  }
}

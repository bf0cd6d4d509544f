import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import oncelog.support.Broker;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.RawClient;
import oncelog.support.RecordValues;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.WarmUp;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Isolation between the clients of a broker.
 *
 * <p>A small producer sends 100 bytes with acks=all every 2 ms while one neighbour works. A request
 * that waits for its predecessor counts from its scheduled time. Runs are interleaved after a
 * warm-up round, and each figure is the median of the runs.
 */
public final class NeighbourBenchmark {
  private enum Neighbour { NOTHING, GZIP_BATCHES, RECOMPRESSION, UNCACHED_READS, TOPIC_CREATION }

  private static final int REQUESTS = 1000;
  private static final long INTERVAL_NS = 2_000_000;
  private static final int BULK_PARTITIONS = 16;
  private static final int ZIPPED_RECORDS = 9000; // their batch stays below max.message.bytes
  private static final int WIDE_PARTITIONS = 2000;

  private final Sandbox box;
  private final int rounds = (int) Env.number("ONCELOG_ROUNDS", 3);
  private final RecordValues bulkValues = new RecordValues(1000);
  private final MemoryRecords small = records(Compression.NONE, 1, new RecordValues(100));
  private final RecordValues values = new RecordValues(230);
  private final MemoryRecords zipped = records(Compression.gzip().build(), ZIPPED_RECORDS, values);
  private final MemoryRecords plain = records(Compression.NONE, 4000, values);
  private volatile boolean isMeasuring;

  private NeighbourBenchmark(Sandbox box) {
    this.box = box;
  }

  public static void main(String[] arguments) throws Exception {
    try (Sandbox box = new Sandbox()) {
      new NeighbourBenchmark(box).compare();
    }
  }

  private void compare() throws Exception {
    List<Broker> brokers = List.of(new Serve(box, box.path("default")).start(),
        new Serve(box, box.path("four"), "--override", "num.network.threads=4").start(),
        new Kafka(box, box.path("kafka"))
            .set("num.network.threads=3", "num.io.threads=8", "background.threads=10",
                "broker.heartbeat.interval.ms=2000", "broker.session.timeout.ms=9000")
            .startWith("java", "-Xms1g", "-Xmx1g", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
                "-cp", System.getProperty("java.class.path")));
    for (Broker broker : brokers) {
      prepare(broker);
    }
    box.run("sync", "-f", ".").ok();
    System.out.println("| Neighbour: p50, p90 in ms (p90 against alone) | oncelog"
        + " | oncelog, four loops | default Kafka |\n|---|---|---|---|");
    double[] alone = new double[brokers.size()];
    for (Neighbour neighbour : Neighbour.values()) {
      reportLatency(brokers, neighbour, alone);
    }
    double share = mainLoopShare(brokers.get(1));
    double own = wideBytes(brokers.get(0));
    double kafka = wideBytes(brokers.get(2));
    System.out.printf("%nMain loop's share of CPU time, four loops: %.1f %%%n", 100 * share);
    System.out.printf("Bytes per record, consumer of %d partitions: %.0f, Kafka %.0f (%.2f)%n",
        WIDE_PARTITIONS, own, kafka, own / kafka);
    Sandbox.discard(brokers);
    check(share < 0.1 && own <= 1.5 * kafka, "a count misses its target (10 %, 1.5)");
  }

  private static void check(boolean holds, Object problem) {
    if (!holds) {
      throw new IllegalStateException(problem.toString());
    }
  }

  private static MemoryRecords records(Compression codec, int count, RecordValues values) {
    return MemoryRecords.withRecords(codec, values.nextRecords(count));
  }

  private static void produce(RawClient client, String topic, int partition, MemoryRecords batch)
      throws Exception {
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
    request.topicData().add(new TopicProduceData().setName(topic).setPartitionData(
        List.of(new PartitionProduceData().setIndex(partition).setRecords(batch))));
    var response = (ProduceResponseData) client.call(request, 9);
    var outcome = response.responses().iterator().next().partitionResponses().get(0);
    check(outcome.errorCode() == 0, outcome);
  }

  private void prepare(Broker broker) throws Exception {
    broker.clients().createTopic("small", 1);
    broker.clients().createTopic("zipped", 1);
    broker.clients().createTopic("recompressed", 1, "compression.type=gzip");
    broker.clients().createTopic("bulk", BULK_PARTITIONS);
    try (RawClient client = new RawClient(broker)) {
      for (int index = 0; index < 100 * BULK_PARTITIONS; index++) {
        produce(client, "bulk", index % BULK_PARTITIONS, records(Compression.NONE, 64, bulkValues));
      }
      WarmUp.untilSteady("small requests", () -> smallRate(client));
    }
  }

  private double smallRate(RawClient client) throws Exception {
    long start = System.nanoTime();
    for (int index = 0; index < 2 * REQUESTS; index++) {
      produce(client, "small", 0, small);
    }
    return 2 * REQUESTS * 1e9 / (System.nanoTime() - start);
  }

  private void readUncached(Broker broker, RawClient client) throws Exception {
    var topic = new FetchTopic().setTopic("bulk");
    for (int index = 0; index < BULK_PARTITIONS; index++) {
      topic.partitions().add(new FetchPartition().setPartition(index).setFetchOffset(1000)
          .setPartitionMaxBytes(1 << 20));
    }
    box.run("sh", "-c", "for f in \"$0\"/bulk-*/*.log; do dd if=\"$f\" iflag=nocache count=0; done",
        broker.directory()).ok();
    var response =
        (FetchResponseData) client.call(new FetchRequestData().setTopics(List.of(topic)), 12);
    for (var partition : response.responses().get(0).partitions()) {
      check(partition.records().sizeInBytes() > 500_000, "a short response");
    }
  }

  private Void disturb(Broker broker, Neighbour neighbour) throws Exception {
    try (RawClient client = new RawClient(broker)) {
      while (isMeasuring) {
        long pauseMs = 50;
        switch (neighbour) {
          case GZIP_BATCHES -> produce(client, "zipped", 0, zipped);
          case RECOMPRESSION -> produce(client, "recompressed", 0, plain);
          case UNCACHED_READS -> {
            readUncached(broker, client);
            pauseMs = 250;
          }
          case TOPIC_CREATION -> {
            var topic = new NewTopic("new-" + System.nanoTime(), 50, (short) 1);
            broker.clients().admin().createTopics(List.of(topic)).all().get();
            pauseMs = 1000;
          }
          default -> { }
        }
        Thread.sleep(pauseMs);
      }
    }
    return null;
  }

  /** Returns the sorted latencies in milliseconds. */
  private double[] measure(Broker broker, Neighbour neighbour) throws Exception {
    double[] latencies = new double[REQUESTS];
    var work = new FutureTask<>(() -> disturb(broker, neighbour));
    isMeasuring = true;
    try (RawClient client = new RawClient(broker)) {
      new Thread(work).start();
      long start = System.nanoTime();
      for (int index = 0; index < REQUESTS; index++) {
        long due = start + index * INTERVAL_NS;
        if (due > System.nanoTime()) {
          LockSupport.parkNanos(due - System.nanoTime());
          due = System.nanoTime();
        }
        produce(client, "small", 0, small);
        latencies[index] = (System.nanoTime() - due) / 1e6;
      }
    } finally {
      isMeasuring = false;
    }
    work.get();
    Arrays.sort(latencies);
    return latencies;
  }

  private void reportLatency(List<Broker> brokers, Neighbour neighbour, double[] alone)
      throws Exception {
    double[][][] runs = new double[brokers.size()][rounds + 1][];
    for (int round = 0; round <= rounds; round++) {
      for (int turn = 0; turn < brokers.size(); turn++) {
        int index = (round + turn) % brokers.size();
        runs[index][round] = measure(brokers.get(index), neighbour);
      }
    }
    System.out.print("| " + neighbour.name().toLowerCase().replace('_', ' ') + " |");
    for (int index = 0; index < brokers.size(); index++) {
      double p90 = median(runs[index], 90);
      if (neighbour == Neighbour.NOTHING) {
        alone[index] = p90;
      }
      System.out.printf(" %.2f, %.2f (%.1f) |", median(runs[index], 50), p90, p90 / alone[index]);
    }
    System.out.println();
  }

  private double median(double[][] runs, int percentile) {
    return Arrays.stream(runs).skip(1).mapToDouble(run -> run[REQUESTS * percentile / 100])
        .sorted().toArray()[rounds / 2];
  }

  private static List<TopicPartition> partitions(String topic, int count) {
    return IntStream.range(0, count).mapToObj(index -> new TopicPartition(topic, index)).toList();
  }

  /** The main loop is the first thread of the process. */
  private double mainLoopShare(Broker broker) throws Exception {
    Path times = Path.of("/proc/%1$d/task/%1$d/schedstat".formatted(broker.process().pid()));
    long mainNs = Long.parseLong(Files.readString(times).split(" ")[0]);
    Duration total = broker.process().cpuTime();
    try (var producer = broker.clients().producer();
        var consumer = broker.clients().consumer()) {
      consumer.assign(partitions("bulk", BULK_PARTITIONS));
      consumer.seekToBeginning(List.of());
      for (int index = 0; index < 300_000; index++) {
        String value = bulkValues.nextText();
        producer.send(new ProducerRecord<>("bulk", index % BULK_PARTITIONS, null, value));
        if (index % 100 == 0) {
          consumer.poll(Duration.ZERO);
        }
      }
    }
    mainNs = Long.parseLong(Files.readString(times).split(" ")[0]) - mainNs;
    return (double) mainNs / broker.process().cpuTime().minus(total).toNanos();
  }

  /** Includes the consumer's start, and both directions. Records arrive one at a time. */
  private double wideBytes(Broker broker) throws Exception {
    broker.clients().createTopic("wide", WIDE_PARTITIONS);
    try (RawClient client = new RawClient(broker); var consumer = broker.clients().consumer()) {
      consumer.assign(partitions("wide", WIDE_PARTITIONS));
      consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
      int received = 0;
      for (int sent = 1; sent <= REQUESTS; sent++) {
        produce(client, "wide", sent % 8, small);
        while (received < sent) {
          received += consumer.poll(Duration.ofSeconds(1)).count();
        }
      }
      return consumer.metrics().values().stream()
          .filter(it -> it.metricName().group().equals("consumer-metrics"))
          .filter(it -> it.metricName().name().endsWith("ing-byte-total"))
          .mapToDouble(it -> (Double) it.metricValue()).sum() / received;
    }
  }
}

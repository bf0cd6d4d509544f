import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import oncelog.support.Broker;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Throughput of one Java producer on oncelog, default Kafka, and Kafka with flush.messages=1.
 *
 * <p>Records have 1,000 random bytes and go to the partitions in rotation. The producer has its
 * default settings, which include acks=all and idempotence. Runs are interleaved after a warm-up,
 * and ratios are those of the medians.
 */
public final class BrokerBenchmark {
  private record Workload(String name, int partitions, boolean transactional, double target) {}

  private static final List<Workload> WORKLOADS = List.of(
      new Workload("produce, 1 partition (records/s)", 1, false, 1.2),
      new Workload("produce, 64 partitions (records/s)", 64, false, 1.2),
      new Workload("four-partition transactions (transactions/s)", 4, true, 5));
  private static final int ROUNDS = (int) Env.number("ONCELOG_ROUNDS", 5);
  private static final long RUN_NS = Env.number("ONCELOG_RUN_MS", 2500) * 1_000_000;
  private static final int MEMORY_TARGET_MB = 64;

  private final Sandbox box;
  private final Map<String, Object> overrides = new HashMap<>();
  private final byte[] value = new byte[1000];
  private volatile Exception failure;
  private int runCount;

  private BrokerBenchmark(Sandbox box, String[] settings) {
    this.box = box;
    new Random(1).nextBytes(value);
    for (String setting : settings) {
      String[] parts = setting.split("=", 2);
      if (parts.length != 2) {
        throw new IllegalArgumentException("expected NAME=VALUE, got " + setting);
      }
      overrides.put(parts[0], parts[1]);
    }
  }

  public static void main(String[] settings) throws Exception {
    try (Sandbox box = new Sandbox()) {
      new BrokerBenchmark(box, settings).compare();
    }
  }

  private void compare() throws Exception {
    String options = System.getenv().getOrDefault("ONCELOG_OPTIONS", "").strip();
    List<Broker> brokers = List.of(
        new Serve(box, box.path("oncelog"),
            options.isEmpty() ? new String[0] : options.split(" +")).start(),
        kafka("flushing", "log.flush.interval.messages=1"), kafka("default"));
    System.out.println("| Median (range) | oncelog | Kafka, flush.messages=1 | default Kafka "
        + "| against flushing | against default | target |\n|---|---|---|---|---|---|---|");
    for (Workload workload : WORKLOADS) {
      for (Broker broker : brokers) {
        measure(broker, workload, 2 * RUN_NS);
      }
      double[][] rates = new double[brokers.size()][ROUNDS];
      for (int round = 0; round < ROUNDS; round++) {
        for (int turn = 0; turn < brokers.size(); turn++) {
          int index = (round + turn) % brokers.size();
          rates[index][round] = measure(brokers.get(index), workload, RUN_NS);
        }
      }
      report(workload, rates);
    }
    long peak = peakMegabytes(brokers.get(0));
    System.out.printf("| peak memory (MB) | %d | %d | %d | | | under %d%s |%n", peak,
        peakMegabytes(brokers.get(1)), peakMegabytes(brokers.get(2)), MEMORY_TARGET_MB,
        peak < MEMORY_TARGET_MB ? "" : ", missed");
  }

  /** Restores the defaults that the tests lower, and uses the JVM options of Kafka's scripts. */
  private Broker kafka(String name, String... settings) throws Exception {
    return new Kafka(box, box.path(name), settings)
        .set("num.network.threads=3", "num.io.threads=8", "background.threads=10",
            "broker.heartbeat.interval.ms=2000", "broker.session.timeout.ms=9000",
            "log.segment.delete.delay.ms=100", "log.initial.task.delay.ms=0")
        .startWith("java", "-Xms1g", "-Xmx1g", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
            "-XX:InitiatingHeapOccupancyPercent=35", "-cp", System.getProperty("java.class.path"));
  }

  private double measure(Broker broker, Workload workload, long durationNs) throws Exception {
    String topic = "run-" + ++runCount;
    broker.clients().createTopic(topic, workload.partitions());
    Map<String, Object> config = new HashMap<>(overrides);
    config.put("bootstrap.servers", broker.address());
    if (workload.transactional()) {
      config.put("transactional.id", topic);
    }
    double rate;
    try (var producer =
        new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      if (workload.transactional()) {
        producer.initTransactions();
      }
      sendToEachPartition(producer, topic, workload);
      producer.flush();
      box.run("sync", "-f", ".").ok(); // Earlier runs must not leave writeback to this one.
      long count = 0;
      long start = System.nanoTime();
      while (System.nanoTime() - start < durationNs) {
        sendToEachPartition(producer, topic, workload);
        count += workload.transactional() ? 1 : workload.partitions();
      }
      producer.flush();
      rate = count * 1e9 / (System.nanoTime() - start);
    }
    if (failure != null) {
      throw failure;
    }
    broker.clients().admin().deleteTopics(List.of(topic)).all().get();
    return rate;
  }

  private void sendToEachPartition(
      KafkaProducer<byte[], byte[]> producer, String topic, Workload workload) {
    if (workload.transactional()) {
      producer.beginTransaction();
    }
    for (int partition = 0; partition < workload.partitions(); partition++) {
      producer.send(new ProducerRecord<>(topic, partition, null, value), (stored, error) -> {
        if (error != null) {
          failure = error;
        }
      });
    }
    if (workload.transactional()) {
      producer.commitTransaction();
    }
  }

  private static void report(Workload workload, double[][] rates) {
    System.out.print("| " + workload.name());
    List<Double> medians = new ArrayList<>();
    for (double[] runs : rates) {
      Arrays.sort(runs);
      double median = (runs[(ROUNDS - 1) / 2] + runs[ROUNDS / 2]) / 2;
      medians.add(median);
      System.out.printf(" | %,.0f (%,.0f-%,.0f)", median, runs[0], runs[ROUNDS - 1]);
    }
    double ratio = medians.get(0) / medians.get(2);
    System.out.printf(" | %.2f | %.2f | %s%s |%n", medians.get(0) / medians.get(1), ratio,
        workload.target(), ratio >= workload.target() ? "" : ", missed");
  }

  private static long peakMegabytes(Broker broker) throws Exception {
    String line = Files.readAllLines(Path.of("/proc/" + broker.process().pid(), "status")).stream()
        .filter(entry -> entry.startsWith("VmHWM:")).findFirst().orElseThrow();
    return Long.parseLong(line.replaceAll("\\D", "")) * 1024 / 1_000_000;
  }
}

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
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Throughput of one Java producer on oncelog, default Kafka, and Kafka with flush.messages=1.
 *
 * <p>Records have 1,000 random bytes and go to the partitions in rotation. The producer has its
 * default settings, which include acks=all and idempotence. Runs are interleaved after a warm-up,
 * and ratios are those of the medians. The argument --short omits the flushing Kafka.
 */
public final class BrokerBenchmark {
  private record Workload(String name, int partitions, boolean transactional, double target) {
    String topic() {
      return "partitions-" + partitions;
    }
  }

  // The widest topic comes last, because deleting it would disturb the runs after it.
  private static final List<Workload> WORKLOADS = List.of(
      new Workload("produce, 1 partition (records/s)", 1, false, 1.2),
      new Workload("produce, 64 partitions (records/s)", 64, false, 1.2),
      new Workload("four-partition transactions (transactions/s)", 4, true, 10),
      new Workload("produce, 1,024 partitions (records/s)", 1024, false, 1.2));
  private static final int MEMORY_TARGET_MB = 96;

  private final Sandbox box;
  private final Map<String, Object> overrides = new HashMap<>();
  private final byte[] value = new byte[1000];
  private final boolean isShort;
  private final int rounds;
  private final long runNs;
  private volatile Exception failure;

  private BrokerBenchmark(Sandbox box, String[] arguments) {
    this.box = box;
    new Random(1).nextBytes(value);
    isShort = List.of(arguments).contains("--short");
    rounds = (int) Env.number("ONCELOG_ROUNDS", isShort ? 3 : 5);
    runNs = Env.number("ONCELOG_RUN_MS", isShort ? 1500 : 2500) * 1_000_000;
    if (rounds < 1 || runNs < 1) {
      throw new IllegalArgumentException("ONCELOG_ROUNDS and ONCELOG_RUN_MS must be positive");
    }
    for (String argument : arguments) {
      String[] parts = argument.split("=", 2);
      if (parts.length == 2) {
        overrides.put(parts[0], parts[1]);
      } else if (!argument.equals("--short")) {
        throw new IllegalArgumentException("expected --short or NAME=VALUE, got " + argument);
      }
    }
  }

  public static void main(String[] arguments) throws Exception {
    try (Sandbox box = new Sandbox()) {
      new BrokerBenchmark(box, arguments).compare();
    }
  }

  private void compare() throws Exception {
    String options = System.getenv().getOrDefault("ONCELOG_OPTIONS", "").strip();
    List<Broker> brokers = new ArrayList<>();
    brokers.add(new Serve(box, box.path("oncelog"),
        options.isEmpty() ? new String[0] : options.split(" +")).start());
    brokers.add(kafka("default"));
    if (!isShort) {
      brokers.add(kafka("flushing", "log.flush.interval.messages=1"));
    }
    System.out.printf("Medians (ranges) of %d runs of %d ms; options of serve: %s%n%n", rounds,
        runNs / 1_000_000, options.isEmpty() ? "none" : options);
    System.out.println("| Workload | oncelog | default Kafka | ratio "
        + (isShort ? "" : "| Kafka, flush.messages=1 | ratio ") + "| target against default |");
    System.out.println("|---".repeat(1 + 2 * brokers.size()) + "|");
    for (Workload workload : WORKLOADS) {
      report(workload, runInterleaved(brokers, workload));
    }
    reportMemory(brokers);
    Sandbox.discard(brokers);
  }

  /** Returns the rates by broker and round. All runs of a broker append to one topic. */
  private double[][] runInterleaved(List<Broker> brokers, Workload workload) throws Exception {
    int position = WORKLOADS.indexOf(workload);
    for (Broker broker : brokers) {
      if (position > 0) {
        String previous = WORKLOADS.get(position - 1).topic();
        broker.clients().admin().deleteTopics(List.of(previous)).all().get();
      }
      var topic = new NewTopic(workload.topic(), workload.partitions(), (short) 1);
      broker.clients().admin().createTopics(List.of(topic)).all().get();
    }
    for (Broker broker : brokers) {
      // The first warm-up also lets the JVMs compile the produce path.
      measure(broker, workload, (position == 0 ? 6 : 2) * runNs);
    }
    double[][] rates = new double[brokers.size()][rounds];
    for (int round = 0; round < rounds; round++) {
      for (int turn = 0; turn < brokers.size(); turn++) {
        int index = (round + turn) % brokers.size();
        rates[index][round] = measure(brokers.get(index), workload, runNs);
      }
    }
    return rates;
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
    String topic = workload.topic();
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

  private void report(Workload workload, double[][] rates) {
    System.out.print("| " + workload.name());
    double[] medians = new double[rates.length];
    for (int index = 0; index < rates.length; index++) {
      double[] runs = rates[index];
      Arrays.sort(runs);
      medians[index] = (runs[(rounds - 1) / 2] + runs[rounds / 2]) / 2;
      System.out.printf(" | %,.0f (%,.0f-%,.0f)", medians[index], runs[0], runs[rounds - 1]);
      if (index > 0) {
        System.out.printf(" | %.2f", medians[0] / medians[index]);
      }
    }
    boolean met = medians[0] / medians[1] >= workload.target();
    System.out.printf(" | %s%s |%n", workload.target(), met ? "" : ", missed");
  }

  private static void reportMemory(List<Broker> brokers) throws Exception {
    long peak = brokers.get(0).process().peakMegabytes();
    System.out.printf("| peak memory (MB) | %d", peak);
    for (Broker kafka : brokers.subList(1, brokers.size())) {
      System.out.printf(" | %d |", kafka.process().peakMegabytes());
    }
    System.out.printf(
        " | under %d%s |%n", MEMORY_TARGET_MB, peak < MEMORY_TARGET_MB ? "" : ", missed");
  }
}

import static oncelog.cluster.BenchmarkCluster.SESSION_TIMEOUT_MS;
import static oncelog.cluster.Node.Kind.JAVA;
import static oncelog.cluster.Node.Kind.ONCELOG;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import oncelog.cluster.BenchmarkCluster;
import oncelog.cluster.Cluster;
import oncelog.cluster.Node;
import oncelog.support.Comparison;
import oncelog.support.Env;
import oncelog.support.RecordValues;
import oncelog.support.Sandbox;
import oncelog.support.Settings;
import oncelog.support.WarmUp;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Three oncelog brokers against three Java brokers, with and without flush.messages=1.
 *
 * <p>Topics have three replicas and min.insync.replicas=2, and producers use acks=all. Runs are
 * interleaved after a warm-up, and ratios are those of the medians.
 */
public final class ClusterBenchmark {
  /** Both kinds of Kafka run in one cluster, so that they share its compiled code. */
  private record Side(Cluster cluster, boolean flushes) {
    String topic(String workload) {
      return flushes ? workload + "-flushed" : workload;
    }

    String flushMessages() {
      return "" + (flushes ? 1 : Long.MAX_VALUE);
    }
  }

  private interface Measurement {
    double take(Side side, long durationNs) throws Exception;
  }

  private static final long WARM_UP_RUN_NS = 2_000_000_000;
  private static final int PARTITIONS = 64;
  private static final int PARTITIONS_PER_TRANSACTION = 4;
  private static final int MANY_PARTITIONS = 3000;

  private final Sandbox box;
  private final Map<String, String> overrides;
  private final RecordValues values = new RecordValues(1000);
  private final int rounds = (int) Env.number("ONCELOG_ROUNDS", 5);
  private final long runNs = Env.number("ONCELOG_RUN_MS", 3000) * 1_000_000;
  private final List<Side> sides = new ArrayList<>();
  private volatile Exception failure;

  private ClusterBenchmark(Sandbox box, String[] arguments) {
    this.box = box;
    overrides = Settings.parse(arguments);
    if (rounds < 1 || runNs < 1) {
      throw new IllegalArgumentException("ONCELOG_ROUNDS and ONCELOG_RUN_MS must be positive");
    }
  }

  public static void main(String[] arguments) throws Exception {
    try (Sandbox box = new Sandbox()) {
      new ClusterBenchmark(box, arguments).compare();
    }
  }

  private void compare() throws Exception {
    Cluster kafka = BenchmarkCluster.start(box, JAVA);
    Cluster oncelog = BenchmarkCluster.start(box, ONCELOG);
    sides.addAll(List.of(new Side(oncelog, false), new Side(kafka, false), new Side(kafka, true)));
    System.out.printf("Medians (ranges) of %d runs of %d ms%n%n", rounds, runNs / 1_000_000);
    System.out.println(
        "| Workload | oncelog | default Kafka | ratio | Kafka, flush.messages=1 | ratio |");
    System.out.println("|---".repeat(6) + "|");

    createTopics("records");
    reportRate("produce, 64 partitions (records/s)",
        (side, duration) -> produce(side, "records", PARTITIONS, duration));
    deleteTopics("records");
    createTopics("transactions");
    reportRate("transactions, 8 producers (1/s)", (side, ns) -> transact(side, 8, ns));
    reportRate("transactions, 1 producer (1/s)", (side, ns) -> transact(side, 1, ns));
    report("coordinator killed, until the next commit (ms; session " + SESSION_TIMEOUT_MS + ")",
        sides.subList(0, 2), this::failOver);
    Sandbox.discard(kafka.nodes());
    reportMemory(sides.get(0));
    Sandbox.discard(sides.get(0).cluster.nodes());
  }

  private void createTopics(String workload) throws Exception {
    for (Side side : sides) {
      side.cluster.createTopic(side.topic(workload), side.cluster.spread(PARTITIONS),
          "flush.messages=" + side.flushMessages());
    }
  }

  private void deleteTopics(String workload) throws Exception {
    for (Side side : sides) {
      side.cluster.clients().admin().deleteTopics(List.of(side.topic(workload))).all().get();
    }
  }

  /** Warms the JVMs, including the client's, and then oncelog, which needs only two runs. */
  private void reportRate(String name, Measurement rate) throws Exception {
    for (Side kafka : sides.subList(1, sides.size())) {
      prepare(kafka);
      WarmUp.untilSteady(name, () -> rate.take(kafka, WARM_UP_RUN_NS));
    }
    rate.take(prepare(sides.get(0)), 2 * runNs);
    report(name, sides, rate);
  }

  private void report(String name, List<Side> measured, Measurement measurement) throws Exception {
    String row = Comparison.row(name, measured, rounds,
        side -> measurement.take(prepare(side), runNs));
    System.out.println(row + " | |".repeat(sides.size() - measured.size()));
  }

  /** Every run starts with complete ISRs, and with no writeback left by earlier runs. */
  private Side prepare(Side side) throws Exception {
    var flush = new AlterConfigOp(
        new ConfigEntry("flush.messages", side.flushMessages()), AlterConfigOp.OpType.SET);
    side.cluster.clients().admin().incrementalAlterConfigs(Map.of(
        new ConfigResource(ConfigResource.Type.TOPIC, Cluster.TRANSACTIONS), List.of(flush)))
        .all().get();
    side.cluster.settle();
    box.run("sync", "-f", ".").ok();
    return side;
  }

  private double produce(Side side, String workload, int partitions, long durationNs)
      throws Exception {
    try (var producer = producer(side)) {
      send(producer, side.topic(workload), 0, partitions);
      producer.flush();
      long count = 0;
      long start = System.nanoTime();
      for (; System.nanoTime() - start < durationNs; count += partitions) {
        send(producer, side.topic(workload), 0, partitions);
      }
      producer.flush();
      checkSends();
      return count * 1e9 / (System.nanoTime() - start);
    }
  }

  private double transact(Side side, int producers, long durationNs) throws Exception {
    List<Producer<byte[], byte[]>> opened = new ArrayList<>();
    List<Callable<Double>> loops = new ArrayList<>();
    for (int index = 0; index < producers; index++) {
      var producer = transactionalProducer(side, "producer-" + index);
      int first = index * PARTITIONS_PER_TRANSACTION;
      opened.add(producer);
      commitOne(producer, side, first);
      loops.add(() -> commitFor(producer, side, first, durationNs));
    }
    try (ExecutorService threads = Executors.newFixedThreadPool(producers)) {
      double rate = 0;
      for (Future<Double> loop : threads.invokeAll(loops)) {
        rate += loop.get();
      }
      return rate;
    } finally {
      opened.forEach(producer -> producer.close(Duration.ZERO));
    }
  }

  /** Always kills the same broker, so that the JVMs that take over stay warm. */
  private double failOver(Side side, long durationNs) throws Exception {
    String id = "producer-0";
    Node coordinator = side.cluster.leaderOf(Cluster.partitionOf(Cluster.TRANSACTIONS, id));
    double elapsedMs;
    try (var producer = transactionalProducer(side, id)) {
      // The random part varies the time since the last heartbeat.
      commitFor(producer, side, 0, durationNs / 3 + new Random().nextLong(500_000_000));
      long killed = System.nanoTime();
      coordinator.kill();
      commitOne(producer, side, 0);
      elapsedMs = (System.nanoTime() - killed) / 1e6;
    }
    coordinator.start();
    return elapsedMs;
  }

  private double commitFor(Producer<byte[], byte[]> producer, Side side, int first, long durationNs)
      throws Exception {
    long count = 0;
    long start = System.nanoTime();
    for (; System.nanoTime() - start < durationNs; count++) {
      commitOne(producer, side, first);
    }
    return count * 1e9 / (System.nanoTime() - start);
  }

  private void commitOne(Producer<byte[], byte[]> producer, Side side, int first) throws Exception {
    producer.beginTransaction();
    send(producer, side.topic("transactions"), first, PARTITIONS_PER_TRANSACTION);
    producer.flush();
    producer.commitTransaction();
    checkSends();
  }

  private void send(Producer<byte[], byte[]> producer, String topic, int first, int count) {
    for (int partition = first; partition < first + count; partition++) {
      producer.send(new ProducerRecord<>(topic, partition, null, values.next()), (_, error) -> {
        if (error != null) {
          failure = error;
        }
      });
    }
  }

  private void checkSends() throws Exception {
    if (failure != null) {
      throw failure;
    }
  }

  private Producer<byte[], byte[]> transactionalProducer(Side side, String id) {
    var producer = producer(side, "transactional.id=" + id, "retry.backoff.ms=5",
        "retry.backoff.max.ms=50", "reconnect.backoff.max.ms=100");
    producer.initTransactions();
    return producer;
  }

  private Producer<byte[], byte[]> producer(Side side, String... settings) {
    Map<String, Object> config = new HashMap<>(Settings.parse(settings));
    config.putAll(overrides);
    config.put("bootstrap.servers", side.cluster.bootstrapServers());
    return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
  }

  /** Every broker has a replica of every partition. The peak includes the earlier workloads. */
  private void reportMemory(Side side) throws Exception {
    side.cluster.settle();
    side.cluster.createTopic("many", side.cluster.spread(MANY_PARTITIONS));
    side.cluster.settle();
    double rate = produce(side, "many", MANY_PARTITIONS, 5 * runNs);
    long peak = 0;
    for (Node broker : side.cluster.brokers()) {
      peak = Math.max(peak, broker.process().peakMegabytes());
    }
    System.out.printf("| produce, 3,000 partitions (records/s) | %,.0f | | | | |%n", rate);
    System.out.printf("| peak memory of a broker after that (MB) | %d | | | | |%n", peak);
  }
}

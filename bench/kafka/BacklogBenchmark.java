import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.apache.kafka.common.IsolationLevel.READ_UNCOMMITTED;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import oncelog.cluster.BenchmarkCluster;
import oncelog.cluster.Cluster;
import oncelog.cluster.Node;
import oncelog.support.BacklogReader;
import oncelog.support.Broker;
import oncelog.support.Comparison;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.RawClient;
import oncelog.support.RecordValues;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import oncelog.support.WarmUp;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Reads of a cached backlog from oncelog and from Kafka: by a consumer of a single node, or with
 * --cluster by a consumer of a leader and by a follower that catches up.
 *
 * <p>Runs are interleaved after a warm-up, and ratios are those of the medians.
 */
public final class BacklogBenchmark {
  private record Batch(String name, int records, int valueBytes) {}

  /** Both kinds of Kafka run in one cluster, so that they share its compiled code. */
  private record Side(Cluster cluster, boolean flushes) {}

  private static final Batch KILOBYTE = new Batch("1 kB", 1, 930);
  private static final List<Batch> BATCHES =
      List.of(new Batch("200 bytes", 1, 130), KILOBYTE, new Batch("16 kB", 16, 990));
  private static final long BACKLOG_BYTES = Env.number("ONCELOG_BACKLOG_MB", 64) * 1_000_000;
  private static final long CATCH_UP_BYTES = 4 * BACKLOG_BYTES;
  private static final int PIPELINED_REQUESTS = 200;
  private static final int BATCHES_PER_TRANSACTION = 500;
  private static final int WARM_UP_RUNS_MAX = 30;
  private static final int WARM_UP_CATCH_UPS = 6;
  private static final int LEADER = 1;
  private static final int FOLLOWER = 3;
  private static final List<Integer> ALL_REPLICAS = List.of(LEADER, 2, FOLLOWER);
  private static final List<Integer> OTHER_REPLICAS = List.of(LEADER, 2);
  // A new replica can wait for the follower's pending fetch of other partitions, by default 500 ms.
  private static final String SHORT_POLLS = "replica.fetch.wait.max.ms=50";
  private static final String PLAIN = "plain";
  private static final String TRANSACTIONAL = "transactional";
  private static final String ONE_BATCH = "one-batch";

  private final Sandbox box;
  private final int rounds = (int) Env.number("ONCELOG_ROUNDS", 5);
  private final long runNs = Env.number("ONCELOG_RUN_MS", 1000) * 1_000_000;

  private BacklogBenchmark(Sandbox box) {
    this.box = box;
    if (rounds < 1 || runNs < 1 || BACKLOG_BYTES < 1) {
      throw new IllegalArgumentException(
          "ONCELOG_ROUNDS, ONCELOG_RUN_MS and ONCELOG_BACKLOG_MB must be positive");
    }
  }

  public static void main(String[] arguments) throws Exception {
    boolean cluster = List.of(arguments).equals(List.of("--cluster"));
    if (!cluster && arguments.length > 0) {
      throw new IllegalArgumentException(
          "expected --cluster or no argument, got " + String.join(" ", arguments));
    }
    try (Sandbox box = new Sandbox()) {
      var benchmark = new BacklogBenchmark(box);
      if (cluster) {
        benchmark.compareClusters();
      } else {
        benchmark.compareNodes();
      }
    }
  }

  private void compareNodes() throws Exception {
    String wanted = System.getenv().getOrDefault("ONCELOG_WORKLOAD", "");
    List<Batch> batches = BATCHES.stream().filter(batch -> batch.name.contains(wanted)).toList();
    if (batches.isEmpty()) {
      throw new IllegalArgumentException("ONCELOG_WORKLOAD: no batch size has the text " + wanted);
    }
    Broker oncelog = new Serve(box, box.path("oncelog")).start();
    Broker kafka = new Kafka(box, box.path("kafka")).startForBenchmark();
    printConsumerHeader(" Kafka, flush.messages=1 | ratio |");
    for (Batch batch : batches) {
      String topic = topicOf(batch);
      String flushed = topic + "-flushed";
      List<BacklogReader> readers = List.of(fillNewTopic(oncelog, topic, batch),
          fillNewTopic(kafka, topic, batch), fillNewTopic(kafka, flushed, batch));
      setFlushing(kafka.clients().admin(), flushed, true); // A flush per batch would take minutes.
      String name = "batches of " + batch.name;
      boolean steady = warmUp(name, readers);
      Comparison.save(Map.of("workload", "broker-backlog", "batch", batch.name,
          "run_ms", runNs / 1_000_000, "steady", steady),
          "mb_per_second", reportConsumer(name, readers));
    }
    Sandbox.discard(List.of(oncelog, kafka));
  }

  private BacklogReader fillNewTopic(Broker broker, String topic, Batch batch) throws Exception {
    broker.clients().createTopic(topic, 1);
    fill(broker, topic, batch, BACKLOG_BYTES);
    return box.own(new BacklogReader(broker, topic, READ_UNCOMMITTED, BACKLOG_BYTES));
  }

  private static String topicOf(Batch batch) {
    return batch.name.replace(' ', '-');
  }

  private void compareClusters() throws Exception {
    Cluster kafka = BenchmarkCluster.start(box, Node.Kind.JAVA, SHORT_POLLS);
    Cluster oncelog = BenchmarkCluster.start(box, Node.Kind.ONCELOG, SHORT_POLLS);
    fillCluster(kafka);
    fillCluster(oncelog);
    List<Broker> leaders = List.of(oncelog.broker(LEADER), kafka.broker(LEADER));
    printConsumerHeader("");
    reportLeaders("from the leader", leaders, PLAIN, READ_UNCOMMITTED);
    reportLeaders("from the leader, read_committed", leaders, TRANSACTIONAL, READ_COMMITTED);
    reportFollower(
        List.of(new Side(oncelog, false), new Side(kafka, false), new Side(kafka, true)));
    Sandbox.discard(kafka.nodes());
    Sandbox.discard(oncelog.nodes());
  }

  /** Adds the followers afterwards, because replicating each small batch would take minutes. */
  private static void fillCluster(Cluster cluster) throws Exception {
    List<String> topics = List.of(PLAIN, TRANSACTIONAL, ONE_BATCH);
    Node leader = cluster.broker(LEADER);
    for (String topic : topics) {
      cluster.createTopic(topic, List.of(List.of(LEADER)), "min.insync.replicas=1");
      leader.clients().highWatermark(new TopicPartition(topic, 0)); // Waits for the leader's log.
    }
    fill(leader, PLAIN, KILOBYTE, CATCH_UP_BYTES);
    fill(leader, ONE_BATCH, KILOBYTE, 1);
    fillWithTransactions(leader);
    for (String topic : topics) {
      addReplicas(cluster, topic);
    }
  }

  /** Sends at least {@code bytes}. A Produce request has room for only one batch of a partition. */
  private static void fill(Broker broker, String topic, Batch batch, long bytes) throws Exception {
    var values = new RecordValues(batch.valueBytes);
    try (var client = new RawClient(broker)) {
      for (long left = bytes; left > 0; ) {
        List<ProduceRequestData> requests = new ArrayList<>();
        while (left > 0 && requests.size() < PIPELINED_REQUESTS) {
          var encoded =
              MemoryRecords.withRecords(Compression.NONE, values.nextRecords(batch.records));
          var request = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(30_000);
          request.topicData().add(new TopicProduceData().setName(topic)
              .setPartitionData(List.of(new PartitionProduceData().setRecords(encoded))));
          requests.add(request);
          left -= encoded.sizeInBytes();
        }
        for (var response : client.pipeline(requests, 9)) {
          var stored = ((ProduceResponseData) response).responses().iterator().next();
          Errors.forCode(stored.partitionResponses().get(0).errorCode()).maybeThrow();
        }
      }
    }
  }

  /** Each record is a batch. Every tenth transaction is aborted. */
  private static void fillWithTransactions(Broker leader) throws Exception {
    var values = new RecordValues(KILOBYTE.valueBytes);
    long transactions = BACKLOG_BYTES / KILOBYTE.valueBytes / BATCHES_PER_TRANSACTION + 1;
    try (var producer = leader.clients().transactionalProducer("backlog", "batch.size=1024")) {
      for (int transaction = 1; transaction <= transactions; transaction++) {
        producer.beginTransaction();
        for (int index = 0; index < BATCHES_PER_TRANSACTION; index++) {
          producer.send(new ProducerRecord<>(TRANSACTIONAL, 0, null, values.nextText()));
        }
        producer.flush();
        if (transaction % 10 == 0) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
        }
      }
    }
  }

  private void printConsumerHeader(String furtherColumns) {
    System.out.printf("Medians (ranges) of %d runs of %d ms%n%n", rounds, runNs / 1_000_000);
    String header = "| Consumer of a backlog (MB/s) | oncelog | Kafka | ratio |" + furtherColumns;
    System.out.println(header + "\n" + header.replaceAll("[^|]+", "---"));
  }

  /** The leaders are oncelog and Kafka, in that order. */
  private void reportLeaders(String name, List<Broker> leaders, String topic,
      IsolationLevel isolation) throws Exception {
    List<BacklogReader> readers = new ArrayList<>();
    for (Broker leader : leaders) {
      readers.add(box.own(new BacklogReader(leader, topic, isolation, BACKLOG_BYTES)));
    }
    warmUp(name, readers);
    reportConsumer(name, readers);
  }

  /** The second reader warms Kafka's JVM. Returns whether its rate is steady. */
  private boolean warmUp(String name, List<BacklogReader> readers) throws Exception {
    boolean steady =
        WarmUp.within(WARM_UP_RUNS_MAX, name + " (MB)", () -> readers.get(1).read(runNs / 2));
    for (BacklogReader reader : readers) {
      reader.read(runNs);
    }
    return steady;
  }

  /** Returns the rates by reader and round. */
  private double[][] reportConsumer(String name, List<BacklogReader> readers) throws Exception {
    double[][] rates = Comparison.measure(readers, rounds, reader -> {
      sync();
      return reader.read(runNs);
    });
    System.out.println(Comparison.row(name, rates));
    return rates;
  }

  private static void setFlushing(Admin admin, String topic, boolean flushes) throws Exception {
    var flush = new AlterConfigOp(new ConfigEntry("flush.messages", flushes ? "1" : null),
        flushes ? AlterConfigOp.OpType.SET : AlterConfigOp.OpType.DELETE);
    admin.incrementalAlterConfigs(
        Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(flush))).all().get();
  }

  private void reportFollower(List<Side> sides) throws Exception {
    for (int run = 0; run < WARM_UP_CATCH_UPS; run++) {
      catchUpMs(sides.get(1 + run % 2), PLAIN);
    }
    catchUpMs(sides.get(0), PLAIN);
    System.out.printf("%nMedians (ranges) of %d reassignments%n%n", rounds);
    System.out.println(
        "| Follower | oncelog | default Kafka | ratio | Kafka, flush.messages=1 | ratio |");
    System.out.println("|---".repeat(6) + "|");
    String name = "catches up with %d MB (MB/s)".formatted(CATCH_UP_BYTES / 1_000_000);
    System.out.println(Comparison.row(name,
        sides, rounds, side -> CATCH_UP_BYTES / 1e3 / catchUpMs(side, PLAIN)));
    System.out.println(Comparison.row("catches up with one batch (ms)",
        sides, rounds, side -> catchUpMs(side, ONE_BATCH)));
  }

  /** Removes the follower's replica, waits until its files are deleted, and adds it again. */
  private double catchUpMs(Side side, String topic) throws Exception {
    Cluster cluster = side.cluster;
    var partition = new TopicPartition(topic, 0);
    setFlushing(cluster.clients().admin(), topic, side.flushes);
    cluster.reassign(partition, OTHER_REPLICAS);
    Wait.until("the deletion of the follower's " + partition, () -> {
      try (var entries = Files.list(cluster.broker(FOLLOWER).directory())) {
        return entries.noneMatch(entry -> entry.getFileName().toString().startsWith(topic));
      }
    });
    cluster.settle();
    sync();
    return addReplicas(cluster, topic);
  }

  /** Returns the milliseconds from the reassignment until the leader reports a complete ISR. */
  private static double addReplicas(Cluster cluster, String topic) throws Exception {
    var request = new MetadataRequestData().setAllowAutoTopicCreation(false);
    request.topics().add(new MetadataRequestTopic().setName(topic));
    try (var leader = new RawClient(cluster.broker(LEADER))) {
      long start = System.nanoTime();
      cluster.reassign(new TopicPartition(topic, 0), ALL_REPLICAS);
      // The pauses of Wait grow to 200 ms, which is too coarse for a measurement.
      while (System.nanoTime() - start < Wait.LIMIT.toNanos()) {
        var metadata = ((MetadataResponseData) leader.call(request, 12)).topics().find(topic);
        if (metadata.partitions().get(0).isrNodes().containsAll(ALL_REPLICAS)) {
          return (System.nanoTime() - start) / 1e6;
        }
        Thread.sleep(5);
      }
      throw new AssertionError("timed out: a complete ISR of " + topic);
    }
  }

  /** Earlier runs must not leave writeback to the next one. */
  private void sync() throws Exception {
    box.run("sync", "-f", ".").ok();
  }
}

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import oncelog.support.Authority;
import oncelog.support.Broker;
import oncelog.support.Certificate.Format;
import oncelog.support.Comparison;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.RawClient;
import oncelog.support.RecordValues;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Settings;
import oncelog.support.WarmUp;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Throughput of one Java producer on oncelog, default Kafka, and Kafka with flush.messages=1.
 *
 * <p>Records have 1,000 bytes and go to the partitions in rotation. The producer has its
 * default settings, which include acks=all and idempotence. Runs are interleaved after a warm-up,
 * and ratios are those of the medians. The argument --short omits the flushing Kafka.
 *
 * <p>The argument --tls selects other workloads: produce and fetch with and without TLS, with each
 * broker's CPU time, and then oncelog's memory with slow and stalled consumers.
 */
public final class BrokerBenchmark {
  private enum Load { PRODUCE, TRANSACT, FETCH }

  private record Workload(
      String name, Load load, int partitions, boolean tls, double target, String topic) {
    Workload(String name, Load load, int partitions, boolean tls, double target) {
      this(name, load, partitions, tls, target, load + "-" + partitions + (tls ? "-tls" : ""));
    }
  }

  /** The count is that of records or transactions. */
  private record Run(long count, double seconds, double brokerCpuSeconds) {
    double rate() {
      return count / seconds;
    }

    double cpuSecondsPerGigabyte() {
      return brokerCpuSeconds * 1e9 / (count * RECORD_BYTES);
    }
  }

  // The widest topic comes last, because deleting it would disturb the runs after it.
  private static final List<Workload> WORKLOADS = List.of(
      new Workload("produce, 1 partition (records/s)", Load.PRODUCE, 1, false, 1.2),
      new Workload("produce, 64 partitions (records/s)", Load.PRODUCE, 64, false, 1.2),
      new Workload("four-partition transactions (transactions/s)", Load.TRANSACT, 4, false, 3),
      new Workload("produce, 1,024 partitions (records/s)", Load.PRODUCE, 1024, false, 1.2));
  private static final List<Workload> TLS_WORKLOADS = List.of(
      new Workload("Produce, plaintext", Load.PRODUCE, 8, false, 0),
      new Workload("Produce, TLS", Load.PRODUCE, 8, true, 0),
      new Workload("Fetch, plaintext", Load.FETCH, 8, false, 0),
      new Workload("Fetch, TLS", Load.FETCH, 8, true, 0));
  private static final String CIPHER_SUITE = "TLS_AES_128_GCM_SHA256";
  private static final long WARM_UP_RUN_NS = 1_500_000_000;
  private static final int RECORD_BYTES = 1000;
  private static final int FETCHED_RECORDS = 256_000;
  private static final int SLOW_CONSUMERS = 500;
  private static final int MEMORY_TARGET_MB = 128;

  private final Sandbox box;
  private final Map<String, Object> overrides = new HashMap<>();
  private final RecordValues values = new RecordValues(RECORD_BYTES);
  private final boolean isShort;
  private final List<Workload> workloads;
  private final int rounds;
  private final long runNs;
  private final Authority authority; // null without --tls
  private final Map<Integer, Integer> tlsPorts = new HashMap<>(); // by plaintext port
  private volatile Exception failure;

  private BrokerBenchmark(Sandbox box, String[] arguments) throws Exception {
    this.box = box;
    isShort = List.of(arguments).contains("--short");
    boolean tls = List.of(arguments).contains("--tls");
    String wanted = System.getenv().getOrDefault("ONCELOG_WORKLOAD", "");
    workloads = tls ? TLS_WORKLOADS
        : WORKLOADS.stream().filter(workload -> workload.name().contains(wanted)).toList();
    if (workloads.isEmpty()) {
      throw new IllegalArgumentException("ONCELOG_WORKLOAD: no workload has the text " + wanted);
    }
    authority = tls ? new Authority(box, "benchmark") : null;
    rounds = (int) Env.number("ONCELOG_ROUNDS", isShort ? 3 : 5);
    runNs = Env.number("ONCELOG_RUN_MS", isShort || tls ? 1500 : 2500) * 1_000_000;
    if (rounds < 1 || runNs < 1) {
      throw new IllegalArgumentException("ONCELOG_ROUNDS and ONCELOG_RUN_MS must be positive");
    }
    if (tls) {
      // Large requests, so that the cost per byte outweighs that per request.
      overrides.putAll(
          Settings.parse("batch.size=262144", "send.buffer.bytes=-1", "receive.buffer.bytes=-1"));
    }
    for (String argument : arguments) {
      String[] parts = argument.split("=", 2);
      if (parts.length == 2) {
        overrides.put(parts[0], parts[1]);
      } else if (!List.of("--short", "--tls").contains(argument)) {
        throw new IllegalArgumentException(
            "expected --short, --tls or NAME=VALUE, got " + argument);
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
    brokers.add(oncelog(options.isEmpty() ? new String[0] : options.split(" +")));
    brokers.add(kafka("default"));
    if (!isShort) {
      brokers.add(kafka("flushing", "log.flush.interval.messages=1"));
    }
    System.out.printf("Medians (ranges) of %d runs of %d ms; options of serve: %s%n%n", rounds,
        runNs / 1_000_000, options.isEmpty() ? "none" : options);
    String header = "| Workload | oncelog | default Kafka | ratio |"
        + (isShort ? "" : " Kafka, flush.messages=1 | ratio |")
        + (authority == null ? " target against default |" : "");
    System.out.println(header + "\n" + header.replaceAll("[^|]+", "---"));
    for (Workload workload : workloads) {
      boolean steady = prepare(brokers, workload);
      Run[][] runs = runInterleaved(brokers, workload);
      report(workload, runs);
      if (authority == null) {
        save(workload, steady, runs);
      }
    }
    if (authority == null) {
      reportMemory(brokers);
    } else {
      reportSlowConsumers(brokers.getFirst(), workloads.getLast());
    }
    Sandbox.discard(brokers);
  }

  /** Creates the workload's topic and warms the brokers. Returns whether their rates are steady. */
  private boolean prepare(List<Broker> brokers, Workload workload) throws Exception {
    int position = workloads.indexOf(workload);
    for (Broker broker : brokers) {
      if (position > 0) {
        String previous = workloads.get(position - 1).topic();
        broker.clients().admin().deleteTopics(List.of(previous)).all().get();
      }
      var topic = new NewTopic(workload.topic(), workload.partitions(), (short) 1);
      broker.clients().admin().createTopics(List.of(topic)).all().get();
      if (workload.load() == Load.FETCH) {
        fill(broker, workload);
      }
    }
    // Each workload has paths that the JVMs have not compiled. This warms the client's too.
    boolean steady = warmUp(brokers.get(1), workload, Map.of());
    if (!isShort) {
      // On a slow disk, the flushing Kafka needs many seconds to drain a producer's default buffer.
      long bufferBytes = Math.min(32 << 20, Math.max(4 << 20, workload.partitions() << 16));
      steady &= warmUp(brokers.get(2), workload, Map.of("buffer.memory", bufferBytes));
    }
    measure(brokers.get(0), workload, 2 * runNs, Map.of());
    return steady;
  }

  private boolean warmUp(Broker kafka, Workload workload, Map<String, Object> producerDefaults)
      throws Exception {
    return WarmUp.untilSteady(workload.name(),
        () -> measure(kafka, workload, WARM_UP_RUN_NS, producerDefaults).rate());
  }

  /** Returns the runs by broker and round. All runs of a broker use one topic. */
  private Run[][] runInterleaved(List<Broker> brokers, Workload workload) throws Exception {
    Run[][] runs = new Run[brokers.size()][rounds];
    for (int round = 0; round < rounds; round++) {
      for (int turn = 0; turn < brokers.size(); turn++) {
        int index = (round + turn) % brokers.size();
        runs[index][round] = measure(brokers.get(index), workload, runNs, Map.of());
      }
    }
    return runs;
  }

  private Broker oncelog(String... options) throws Exception {
    int port = box.port();
    List<String> all = new ArrayList<>(List.of(options));
    for (String setting : tlsSettings(port, "listeners=PLAINTEXT://127.0.0.1:" + port)) {
      all.addAll(List.of("--override", setting));
    }
    return new Serve(box, box.path("oncelog"), port, all.toArray(String[]::new)).start();
  }

  private Broker kafka(String name, String... settings) throws Exception {
    Kafka kafka = new Kafka(box, box.path(name), settings);
    if (authority != null) {
      kafka.set("listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT");
    }
    return kafka.set(tlsSettings(kafka.port(), "listeners=" + kafka.setting("listeners")))
        .startForBenchmark();
  }

  /** With --tls, the settings that add an SSL listener to a broker. */
  private String[] tlsSettings(int plaintextPort, String listeners) throws Exception {
    if (authority == null) {
      return new String[0];
    }
    tlsPorts.put(plaintextPort, box.port());
    return Settings.join(authority.issue("/CN=broker").settings(Format.PEM),
        listeners + ",SSL://127.0.0.1:" + tlsPorts.get(plaintextPort));
  }

  /** The client offers only one cipher suite, so all brokers use it. */
  private Map<String, Object> clientConfig(Broker broker, boolean tls) throws Exception {
    Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", broker.address()));
    if (tls) {
      config.putAll(Settings.parse(Settings.join(authority.trust(Format.PEM),
          "security.protocol=SSL", "ssl.cipher.suites=" + CIPHER_SUITE,
          "bootstrap.servers=127.0.0.1:" + tlsPorts.get(broker.port()))));
    }
    config.putAll(overrides);
    return config;
  }

  private KafkaProducer<byte[], byte[]> producer(Broker broker, Workload workload,
      Map<String, Object> defaults) throws Exception {
    Map<String, Object> config = clientConfig(broker, workload.tls());
    defaults.forEach(config::putIfAbsent);
    if (workload.load() == Load.TRANSACT) {
      config.put("transactional.id", workload.topic());
    }
    return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
  }

  private void fill(Broker broker, Workload workload) throws Exception {
    try (var producer = producer(broker, workload, Map.of())) {
      // A new Kafka leader could accept the second batch after refusing the first.
      long count = sendToEachPartition(producer, workload);
      producer.flush();
      while (count < FETCHED_RECORDS) {
        count += sendToEachPartition(producer, workload);
      }
    }
  }

  private Run measure(Broker broker, Workload workload, long durationNs,
      Map<String, Object> producerDefaults) throws Exception {
    if (workload.load() == Load.FETCH) {
      return measureFetch(broker, workload, durationNs);
    }
    try (var producer = producer(broker, workload, producerDefaults)) {
      if (workload.load() == Load.TRANSACT) {
        producer.initTransactions();
      }
      sendToEachPartition(producer, workload);
      producer.flush();
      return time(broker, durationNs, () -> sendToEachPartition(producer, workload),
          producer::flush);
    }
  }

  /** Reads the cached topic repeatedly. */
  private Run measureFetch(Broker broker, Workload workload, long durationNs) throws Exception {
    List<TopicPartition> partitions = IntStream.range(0, workload.partitions())
        .mapToObj(index -> new TopicPartition(workload.topic(), index)).toList();
    try (var consumer = new KafkaConsumer<>(clientConfig(broker, workload.tls()),
        new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(partitions);
      partitions.forEach(partition -> consumer.seek(partition, 0));
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      return time(broker, durationNs, () -> {
        var records = consumer.poll(Duration.ofMillis(100));
        for (TopicPartition partition : records.partitions()) {
          if (consumer.position(partition) == ends.get(partition)) {
            consumer.seek(partition, 0);
          }
        }
        return records.count();
      }, () -> { });
    }
  }

  /** Repeats a step, which returns its count. The time includes that of {@code finish}. */
  private Run time(Broker broker, long durationNs, LongSupplier step, Runnable finish)
      throws Exception {
    box.run("sync", "-f", ".").ok(); // Earlier runs must not leave writeback to this one.
    long count = 0;
    Duration cpu = broker.process().cpuTime();
    long start = System.nanoTime();
    while (count == 0 || System.nanoTime() - start < durationNs) {
      count += step.getAsLong();
    }
    finish.run();
    if (failure != null) {
      throw failure;
    }
    return new Run(count, (System.nanoTime() - start) / 1e9,
        broker.process().cpuTime().minus(cpu).toNanos() / 1e9);
  }

  /** Returns the number of records, or 1 for a transaction. */
  private long sendToEachPartition(KafkaProducer<byte[], byte[]> producer, Workload workload) {
    if (workload.load() == Load.TRANSACT) {
      producer.beginTransaction();
    }
    String topic = workload.topic();
    for (int partition = 0; partition < workload.partitions(); partition++) {
      producer.send(new ProducerRecord<>(topic, partition, null, values.next()), (_, error) -> {
        if (error != null) {
          failure = error;
        }
      });
    }
    if (workload.load() == Load.TRANSACT) {
      producer.commitTransaction();
      return 1;
    }
    return workload.partitions();
  }

  private void report(Workload workload, Run[][] runs) {
    if (authority == null) {
      boolean met = printRow(workload.name(), "%,.0f", runs, Run::rate) >= workload.target();
      System.out.printf(" %s%s |%n", workload.target(), met ? "" : ", missed");
    } else {
      printRow(workload.name() + ", MB/s", "%,.0f", runs, run -> run.rate() * RECORD_BYTES / 1e6);
      System.out.println();
      printRow("Broker CPU, s/GB", "%.2f", runs, Run::cpuSecondsPerGigabyte);
      System.out.println();
    }
  }

  private void save(Workload workload, boolean steady, Run[][] runs) throws Exception {
    double[][] rates = Arrays.stream(runs)
        .map(own -> Arrays.stream(own).mapToDouble(Run::rate).toArray()).toArray(double[][]::new);
    String name = workload.load() == Load.TRANSACT ? "broker-transactions" : "broker-produce";
    Comparison.save(Map.of("workload", name, "partitions", workload.partitions(),
        "record_bytes", RECORD_BYTES, "run_ms", runNs / 1_000_000, "steady", steady),
        "per_second", rates);
  }

  /** Returns the ratio of oncelog's median to default Kafka's. */
  private double printRow(String name, String format, Run[][] runs, ToDoubleFunction<Run> figure) {
    double[][] figures = Arrays.stream(runs)
        .map(own -> Arrays.stream(own).mapToDouble(figure).toArray()).toArray(double[][]::new);
    System.out.print(Comparison.row(name, format, figures));
    return Comparison.ratio(figures, 1);
  }

  /** Each consumer requests 8 MB. Half of them stop reading, and half read 16 KiB per 100 ms. */
  private void reportSlowConsumers(Broker oncelog, Workload filled) throws Exception {
    oncelog.clients().close();
    oncelog.stop(); // Memory that the earlier workloads have freed would hide the growth.
    long idle = oncelog.start().process().peakMegabytes();
    var topic = new FetchTopic().setTopic(filled.topic());
    for (int index = 0; index < filled.partitions(); index++) {
      topic.partitions()
          .add(new FetchPartition().setPartition(index).setPartitionMaxBytes(1 << 20));
    }
    List<RawClient> consumers = new ArrayList<>();
    while (consumers.size() < SLOW_CONSUMERS) {
      var consumer =
          box.own(new RawClient(tlsPorts.get(oncelog.port()), clientConfig(oncelog, true)));
      consumer.sendWithoutReading(new FetchRequestData().setTopics(List.of(topic)), 12);
      consumers.add(consumer);
    }
    for (int step = 0; step < 100; step++) {
      for (RawClient consumer : consumers.subList(0, SLOW_CONSUMERS / 2)) {
        consumer.skip(16 << 10);
      }
      Thread.sleep(100);
    }
    long peak = oncelog.process().peakMegabytes();
    System.out.printf("%nPeak memory of oncelog: %d MB after a restart, and %d MB with %d slow or"
        + " stalled TLS consumers (%d KB each)%n",
        idle, peak, SLOW_CONSUMERS, (peak - idle) * 1000 / SLOW_CONSUMERS);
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

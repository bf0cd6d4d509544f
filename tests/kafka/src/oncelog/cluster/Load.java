package oncelog.cluster;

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
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import oncelog.cluster.Ledger.Outcome;
import oncelog.cluster.Ledger.Position;
import oncelog.support.Clients;
import oncelog.support.Wait;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.TopicPartition;

/** Transactional and idempotent producers and two consumers that run until {@link #finish}. */
final class Load implements AutoCloseable {
  static final String TOPIC = "ledger";
  static final int PARTITIONS = 8;
  static final List<String> CODECS = List.of("none", "gzip", "lz4", "snappy", "zstd");

  // Leaves most of the CPU to the brokers.
  private static final int PAUSE_MS = 30;
  private static final List<TopicPartition> ALL =
      IntStream.range(0, PARTITIONS).mapToObj(index -> new TopicPartition(TOPIC, index)).toList();

  private final Clients clients;
  private final Ledger ledger = new Ledger();
  private final List<Writer> writers = new ArrayList<>();
  private final Consumer<String, String> committedReader;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<?>> loops = new ArrayList<>();
  private final AtomicLong bursts = new AtomicLong();
  private long[] lastCounts = new long[1 + Cluster.INTERNAL_PARTITIONS];
  private long rounds;
  private volatile boolean isFinished;

  /** Consecutive ids belong to different partitions, so that every coordinator has one. */
  Load(Cluster cluster, Random random) throws Exception {
    clients = withTopic(cluster);
    cluster.box().own(this);
    for (int index = 0; index < Cluster.INTERNAL_PARTITIONS; index++) {
      Writer writer =
          new Writer("writer-" + index, cluster.box(), clients, ledger, random.nextLong());
      writers.add(writer);
      repeat(() -> {
        writer.step();
        return null;
      });
    }
    var idempotent = clients.producer("linger.ms=0", "delivery.timeout.ms=" + Integer.MAX_VALUE);
    repeat(() -> sendBurst(idempotent));
    committedReader = reader("read_committed");
    repeat(() -> poll(committedReader, true));
    var uncommittedReader = reader("read_uncommitted");
    repeat(() -> poll(uncommittedReader, false));
    // A failover has the same effect as a late start (see withTopic) until each partition knows the
    // idempotent producer. A Java leader would then refuse its first batch forever.
    Wait.until("the first burst", () -> bursts.get() > 0);
  }

  /** Grows when every producer has completed more work. Fails as soon as a client has. */
  long progress() {
    for (Future<?> loop : loops) {
      if (loop.isDone()) {
        join(loop);
      }
    }
    ledger.check();
    long[] counts = LongStream.concat(
        LongStream.of(bursts.get()), writers.stream().mapToLong(Writer::commits)).toArray();
    if (IntStream.range(0, counts.length).allMatch(index -> counts[index] > lastCounts[index])) {
      lastCounts = counts;
      rounds++;
    }
    return rounds;
  }

  /** Stops the clients, and checks that nothing was lost, repeated or partly committed. */
  void finish() throws Exception {
    isFinished = true;
    loops.forEach(Load::join);
    writers.forEach(Writer::restart);
    for (TopicPartition partition : ALL) {
      Wait.until("the markers in " + partition,
          () -> clients.lastStableOffset(partition) == clients.highWatermark(partition));
      long end = clients.highWatermark(partition);
      Wait.until("the consumer at the end of " + partition,
          () -> poll(committedReader, true) >= 0 && committedReader.position(partition) >= end);
    }
    Map<Position, String> committed = contents("read_committed");
    ledger.check(contents("read_uncommitted"), committed);
    System.out.printf("%,d committed records, each once; %,d transactions committed, %,d aborted%n",
        committed.size(), writers.stream().mapToLong(Writer::commits).sum(),
        ledger.count(Outcome.ABORTED));
  }

  @Override
  public void close() {
    isFinished = true;
    threads.shutdownNow();
  }

  private static Clients withTopic(Cluster cluster) throws Exception {
    cluster.createTopic(TOPIC, cluster.spread(PARTITIONS), "min.insync.replicas=2");
    // A leader that starts between a producer's first two batches accepts only the second.
    for (TopicPartition partition : ALL) {
      cluster.clients().highWatermark(partition);
    }
    return cluster.clients();
  }

  private void repeat(Callable<?> step) {
    loops.add(threads.submit(() -> {
      while (!isFinished) {
        step.call();
        Thread.sleep(PAUSE_MS);
      }
      return null;
    }));
  }

  private static void join(Future<?> loop) {
    try {
      loop.get();
    } catch (Exception failure) {
      throw new AssertionError("a client failed", failure);
    }
  }

  /** The producer retries without limit, so no fault may make a send fail. */
  private long sendBurst(Producer<String, String> producer) throws Exception {
    Map<String, Future<?>> sends = new HashMap<>();
    for (int index = 0; index < 2 * PARTITIONS; index++) {
      String value = "idempotent/" + bursts.get() + "/" + index;
      sends.put(value, Writer.send(producer, ledger, value, value, index % PARTITIONS));
      Thread.sleep(index % 2); // several requests are in flight
    }
    for (var send : sends.entrySet()) {
      send.getValue().get();
      ledger.ended(send.getKey(), Outcome.COMMITTED);
    }
    return bursts.incrementAndGet();
  }

  /** Without a reset policy, a consumer fails if the log is truncated below its position. */
  private Consumer<String, String> reader(String isolation) {
    var consumer = clients.consumer("isolation.level=" + isolation, "auto.offset.reset=none",
        "fetch.max.wait.ms=200", "max.poll.records=100000");
    consumer.assign(ALL);
    ALL.forEach(partition -> consumer.seek(partition, 0));
    return consumer;
  }

  private int poll(Consumer<String, String> consumer, boolean isReadCommitted) {
    var records = consumer.poll(Duration.ofMillis(100));
    records.forEach(record -> ledger.read(Position.of(record), record.value(), isReadCommitted));
    return records.count();
  }

  private Map<Position, String> contents(String isolation) throws Exception {
    Map<Position, String> values = new HashMap<>();
    for (TopicPartition partition : ALL) {
      clients.read(partition, "isolation.level=" + isolation)
          .forEach(record -> values.put(Position.of(record), record.value()));
    }
    return values;
  }
}

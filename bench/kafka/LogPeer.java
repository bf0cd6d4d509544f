import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.FileRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

/**
 * Runs the workloads of {@code oncelog bench compare} on Kafka's log. The program embeds this file.
 *
 * <p>The argument is a file with a record value on each line. Prints Kafka's version, and then one
 * JSON object for each input line of the form
 * {@code WORKLOAD THREADS RECORDS MILLISECONDS LOG_BYTES DIRECTORY}.
 */
public final class LogPeer {
  private static final int FETCH_BYTES = 1 << 20;
  private static final int TIMED_FETCH_BYTES = 64 << 10;
  // Bounds the heap that tiny values take, so that they do not prolong garbage collections.
  private static final int VALUES_MAX = 1 << 16;
  private static final BrokerTopicStats STATS = new BrokerTopicStats();
  // Has room for a batch that is larger than the fetch size.
  private static final ByteBuffer PAGE = ByteBuffer.allocateDirect(2 * FETCH_BYTES);

  private final KafkaScheduler scheduler = new KafkaScheduler(1);
  private final String workload;
  private final int threads;
  private final SimpleRecord[][] batchRecords;
  private final byte[][] batches;
  private final AtomicLong batchesTaken = new AtomicLong();
  private final long runNanos;
  private final long logBytes;
  private final Path directory;

  private LogPeer(String request, byte[][] values) {
    String[] words = request.split(" ", 6);
    workload = words[0];
    threads = Integer.parseInt(words[1]);
    batchRecords = makeRecords(Integer.parseInt(words[2]), values);
    batches = Arrays.stream(batchRecords).map(LogPeer::encodeBatch).toArray(byte[][]::new);
    runNanos = Long.parseLong(words[3]) * 1_000_000;
    logBytes = Long.parseLong(words[4]);
    directory = Path.of(words[5], "bench-0");
  }

  public static void main(String[] arguments) throws Exception {
    PrintStream responses = System.out;
    System.setOut(System.err);
    byte[][] values;
    try (var lines = Files.lines(Path.of(arguments[0]))) {
      values = lines.limit(VALUES_MAX).map(String::getBytes).toArray(byte[][]::new);
    }
    var build = new Properties();
    try (var file = Time.class.getResourceAsStream("/kafka/kafka-version.properties")) {
      build.load(file);
    }
    responses.printf("{\"version\": \"%s\"}%n", build.getProperty("version"));
    var requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = requests.readLine(); line != null; line = requests.readLine()) {
      responses.println(new LogPeer(line, values).run());
    }
  }

  /** Divides the values into batches of {@code count} records. */
  private static SimpleRecord[][] makeRecords(int count, byte[][] values) {
    long now = System.currentTimeMillis();
    var all = new SimpleRecord[Math.ceilDiv(values.length, count)][count];
    for (int index = 0; index < all.length * count; index++) {
      all[index / count][index % count] = new SimpleRecord(now, values[index % values.length]);
    }
    return all;
  }

  private static byte[] encodeBatch(SimpleRecord[] records) {
    ByteBuffer encoded = MemoryRecords.withRecords(Compression.NONE, records).buffer();
    byte[] bytes = new byte[encoded.remaining()];
    encoded.get(bytes);
    return bytes;
  }

  private String run() throws Exception {
    scheduler.startup();
    try {
      return switch (workload) {
        case "append" -> append(Map.of("flush.messages", "1"));
        case "buffered-append" -> append(Map.of());
        case "fetch" -> fetch();
        case "tailing", "cached", "cold", "committed" -> fetchLatency();
        case "recovery" -> recover();
        default -> throw new IllegalArgumentException("unknown workload " + workload);
      };
    } finally {
      scheduler.shutdown();
    }
  }

  /** Opens the log as a broker does after an unclean shutdown, with recovery point 0. */
  private UnifiedLog open(Map<String, String> config) throws IOException {
    return UnifiedLog.create(directory.toFile(), new LogConfig(config), 0, 0, scheduler, STATS,
        Time.SYSTEM, Integer.MAX_VALUE, new ProducerStateManagerConfig(Integer.MAX_VALUE, false),
        Integer.MAX_VALUE, new LogDirFailureChannel(1), false, Optional.empty());
  }

  private MemoryRecords nextBatch() {
    byte[] batch = batches[(int) (batchesTaken.getAndIncrement() % batches.length)];
    return MemoryRecords.readableRecords(ByteBuffer.wrap(batch.clone()));
  }

  private String append(Map<String, String> config) throws Exception {
    try (UnifiedLog log = open(config);
        ExecutorService pool = Executors.newFixedThreadPool(threads)) {
      log.appendAsLeader(nextBatch(), 0); // creates the indexes and the leader epoch file
      long begin = System.nanoTime();
      Callable<LongStream> caller = () -> appendUntil(log, begin + runNanos);
      List<Future<LongStream>> callers = pool.invokeAll(Collections.nCopies(threads, caller));
      long elapsed = System.nanoTime() - begin;
      LongStream.Builder all = LongStream.builder();
      for (Future<LongStream> finished : callers) {
        finished.get().forEach(all);
      }
      if (workload.equals("append") && log.recoveryPoint() != log.logEndOffset()) {
        throw new IllegalStateException("flushed only up to offset " + log.recoveryPoint());
      }
      return "{" + latencyFigures(all.build().sorted().toArray(), elapsed) + "}";
    }
  }

  private LongStream appendUntil(UnifiedLog log, long deadline) throws IOException {
    LongStream.Builder latencies = LongStream.builder();
    long after;
    do {
      MemoryRecords records = nextBatch();
      long before = System.nanoTime();
      log.appendAsLeader(records, 0);
      after = System.nanoTime();
      latencies.add(after - before);
    } while (after - deadline < 0);
    return latencies.build();
  }

  private void fill(UnifiedLog log) throws IOException {
    for (long bytes = 0; bytes < logBytes; bytes += batches[0].length) {
      if (workload.equals("committed")) {
        appendTransaction(log, (int) (bytes / batches[0].length));
      } else {
        log.appendAsLeader(nextBatch(), 0);
      }
    }
    log.flush(false);
    log.updateHighWatermark(log.logEndOffsetMetadata());
  }

  /** Every tenth transaction is aborted. */
  private void appendTransaction(UnifiedLog log, int index) {
    SimpleRecord[] records = batchRecords[index % batchRecords.length];
    log.appendAsFollower(MemoryRecords.withTransactionalRecords(log.logEndOffset(),
        Compression.NONE, 1, (short) 0, index * records.length, 0, records), 0);
    var outcome = index % 10 == 0 ? ControlRecordType.ABORT : ControlRecordType.COMMIT;
    log.appendAsFollower(MemoryRecords.withEndTransactionMarker(log.logEndOffset(),
        System.currentTimeMillis(), 0, 1, (short) 0, new EndTransactionMarker(outcome, 0)), 0);
  }

  private record Page(int bytes, long nextOffset) {}

  /** Copies whole batches into memory, and verifies their CRCs. */
  private static Page read(UnifiedLog log, long offset, int bytesMax, FetchIsolation isolation)
      throws IOException {
    var slice = (FileRecords) log.read(offset, bytesMax, isolation, true).records;
    slice.readInto(PAGE.clear().limit(slice.sizeInBytes()), 0);
    int bytes = 0;
    long next = offset;
    for (RecordBatch fetched : MemoryRecords.readableRecords(PAGE).batches()) {
      fetched.ensureValid();
      bytes += fetched.sizeInBytes();
      next = fetched.nextOffset();
    }
    return new Page(bytes, next);
  }

  private String fetch() throws IOException {
    try (UnifiedLog log = open(Map.of())) {
      fill(log);
      long offset = 0;
      long bytes = 0;
      long begin = System.nanoTime();
      do {
        Page page = read(log, offset, FETCH_BYTES, FetchIsolation.HIGH_WATERMARK);
        bytes += page.bytes();
        offset = page.nextOffset() % log.logEndOffset();
      } while (System.nanoTime() - begin < runNanos);
      return throughput(bytes, begin);
    }
  }

  private String fetchLatency() throws Exception {
    boolean isTailing = workload.equals("tailing");
    var isolation =
        workload.equals("committed") ? FetchIsolation.TXN_COMMITTED : FetchIsolation.HIGH_WATERMARK;
    try (UnifiedLog log = open(isTailing ? Map.of("flush.messages", "1") : Map.of())) {
      if (!isTailing) {
        fill(log);
      }
      var random = new Random(1);
      LongStream.Builder latencies = LongStream.builder();
      long bytes = 0;
      long deviceBytes = deviceBytesRead();
      long begin = System.nanoTime();
      do {
        long offset = isTailing ? appendVisibly(log) : random.nextLong(log.logEndOffset());
        if (workload.equals("cold")) {
          evict(log);
        }
        long before = System.nanoTime();
        bytes += read(log, offset, TIMED_FETCH_BYTES, isolation).bytes();
        latencies.add(System.nanoTime() - before);
      } while (System.nanoTime() - begin < runNanos);
      long[] nanos = latencies.build().sorted().toArray();
      return String.format(Locale.ROOT, "{%s, \"read_bytes\": %d, \"read_device_bytes\": %d}",
          latencyFigures(nanos, runNanos), bytes / nanos.length,
          (deviceBytesRead() - deviceBytes) / nanos.length);
    }
  }

  /** Returns the offset of a new batch, which is below the high watermark. */
  private long appendVisibly(UnifiedLog log) throws IOException {
    long offset = log.appendAsLeader(nextBatch(), 0).firstOffset();
    log.maybeIncrementHighWatermark(log.logEndOffsetMetadata());
    return offset;
  }

  /** dd calls posix_fadvise, for which Java has no API. */
  private static void evict(UnifiedLog log) throws IOException, InterruptedException {
    String segment = log.activeSegment().log().file().getPath();
    var dd = new ProcessBuilder("dd", "if=" + segment, "iflag=nocache", "count=0", "status=none");
    if (dd.start().waitFor() != 0) {
      throw new IOException("dd cannot evict " + segment);
    }
  }

  private static long deviceBytesRead() throws IOException {
    String counters = Files.readString(Path.of("/proc/thread-self/io"));
    return Long.parseLong(counters.replaceAll("(?s).*read_bytes: (\\d+).*", "$1"));
  }

  private static String latencyFigures(long[] sortedNanos, long elapsed) {
    int count = sortedNanos.length;
    return String.format(Locale.ROOT, "\"per_second\": %f, \"p50_us\": %f, \"p99_us\": %f",
        count * 1e9 / elapsed, sortedNanos[count / 2] / 1e3,
        sortedNanos[(int) (count * 0.99)] / 1e3);
  }

  private String recover() throws IOException {
    long end;
    try (UnifiedLog log = open(Map.of())) {
      fill(log);
      end = log.logEndOffset();
    }
    // A killed broker leaves its index files, but not the snapshot that closing writes.
    try (DirectoryStream<Path> snapshots = Files.newDirectoryStream(directory, "*.snapshot")) {
      for (Path snapshot : snapshots) {
        Files.delete(snapshot);
      }
    }
    long begin = System.nanoTime();
    try (UnifiedLog log = open(Map.of())) {
      if (log.logEndOffset() != end) {
        throw new IllegalStateException("recovered " + log.logEndOffset() + " records of " + end);
      }
      return throughput(logBytes, begin);
    }
  }

  /** The rate since {@code begin}, in MB per second. */
  private static String throughput(long bytes, long begin) {
    return String.format(Locale.ROOT, "{\"per_second\": %f}",
        bytes * 1e3 / (System.nanoTime() - begin));
  }
}

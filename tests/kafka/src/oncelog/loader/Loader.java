package oncelog.loader;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.util.KafkaScheduler;
import org.apache.kafka.storage.internals.checkpoint.CleanShutdownFileHandler;
import org.apache.kafka.storage.internals.checkpoint.OffsetCheckpointFile;
import org.apache.kafka.storage.internals.log.FetchDataInfo;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.LogDirFailureChannel;
import org.apache.kafka.storage.internals.log.ProducerStateManagerConfig;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import org.apache.kafka.storage.log.metrics.BrokerTopicStats;

/** Loads a partition with the call that a broker makes at startup, and reads it to its end. */
final class Loader {
  static final String RECOVERY_POINTS = "recovery-point-offset-checkpoint";
  static final String LOG_STARTS = "log-start-offset-checkpoint";

  // Small, so that fetches start inside segments and transactions.
  private static final int FETCH_BYTES = 700;

  private final BrokerTopicStats stats = new BrokerTopicStats();
  // Never started: delayed deletions and producer expiry do not run.
  private final KafkaScheduler scheduler = new KafkaScheduler(1);

  record Batch(long baseOffset, long lastOffset, byte[] bytes) {}

  /** What the data directory says about the partition. */
  record Checkpoints(boolean clean, long recoveryPoint, long logStart) {}

  record Loaded(Checkpoints checkpoints, long logStart, long logEnd, List<Batch> batches,
      List<Long> committed, Map<String, byte[]> files) {}

  private record FixedTime(long milliseconds) implements Time {
    @Override
    public long nanoseconds() {
      return 0;
    }

    @Override
    public void sleep(long ms) {
      throw new UnsupportedOperationException();
    }
  }

  /** Writes the image into the empty directory {@code root} and loads it there. */
  Loaded load(Image image, Path root) throws IOException {
    Path directory = root.resolve(image.partitionDirectory());
    Image.write(image.rootFiles(), root);
    Image.write(image.files(), directory);
    TopicPartition partition = UnifiedLog.parseTopicPartitionName(directory.toFile());
    var checkpoints = new Checkpoints(new CleanShutdownFileHandler(root.toString()).exists(),
        entry(root.resolve(RECOVERY_POINTS), partition),
        entry(root.resolve(LOG_STARTS), partition));
    var config = new LogConfig(Map.of(
        "index.interval.bytes", Long.toString(image.indexIntervalBytes()),
        "segment.index.bytes", Long.toString(image.segmentIndexBytes())));
    var producers = new ProducerStateManagerConfig(
        (int) Math.min(image.producerExpirationMs(), Integer.MAX_VALUE), false);
    Loaded loaded;
    try (UnifiedLog log = UnifiedLog.create(directory.toFile(), config, checkpoints.logStart(),
        checkpoints.recoveryPoint(), scheduler, stats, new FixedTime(image.nowMs()),
        Integer.MAX_VALUE, producers, Integer.MAX_VALUE, new LogDirFailureChannel(1),
        checkpoints.clean(), Optional.empty())) {
      log.updateHighWatermark(log.logEndOffset());
      loaded = new Loaded(checkpoints, log.logStartOffset(), log.logEndOffset(), batches(log),
          committed(log), new TreeMap<>());
    }
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        loaded.files().put(file.getFileName().toString(), Files.readAllBytes(file));
      }
    }
    return loaded;
  }

  private static long entry(Path file, TopicPartition partition) throws IOException {
    return new OffsetCheckpointFile(file.toFile(), new LogDirFailureChannel(1))
        .read().getOrDefault(partition, 0L);
  }

  private static List<Batch> batches(UnifiedLog log) throws IOException {
    List<Batch> batches = new ArrayList<>();
    long next = log.logStartOffset();
    long from;
    do {
      from = next;
      FetchDataInfo fetched = log.read(from, FETCH_BYTES, FetchIsolation.LOG_END, true);
      for (RecordBatch batch : fetched.records.batches()) {
        ByteBuffer bytes = ByteBuffer.allocate(batch.sizeInBytes());
        batch.writeTo(bytes);
        batches.add(new Batch(batch.baseOffset(), batch.lastOffset(), bytes.array()));
        next = batch.nextOffset();
      }
    } while (next > from);
    return batches;
  }

  private static List<Long> committed(UnifiedLog log) throws IOException {
    List<Long> offsets = new ArrayList<>();
    long next = log.logStartOffset();
    long from;
    do {
      from = next;
      next = deliver(log.read(from, FETCH_BYTES, FetchIsolation.TXN_COMMITTED, true), from,
          offsets);
    } while (next > from);
    offsets.removeIf(offset -> offset < log.logStartOffset());
    return offsets;
  }

  /** Filters one response by its list of aborted transactions. Returns the next fetch offset. */
  private static long deliver(FetchDataInfo fetched, long from, List<Long> offsets) {
    var upcoming = new ArrayList<>(fetched.abortedTransactions.orElse(List.of()));
    Set<Long> aborting = new HashSet<>();
    long next = from;
    for (RecordBatch batch : fetched.records.batches()) {
      var begun = upcoming.stream().filter(txn -> txn.firstOffset() <= batch.lastOffset()).toList();
      begun.forEach(txn -> aborting.add(txn.producerId()));
      upcoming.removeAll(begun);
      for (var record : batch) {
        if (batch.isControlBatch()) {
          if (ControlRecordType.parse(record.key()) == ControlRecordType.ABORT) {
            aborting.remove(batch.producerId());
          }
        } else if (!batch.isTransactional() || !aborting.contains(batch.producerId())) {
          offsets.add(record.offset());
        }
      }
      next = batch.nextOffset();
    }
    return next;
  }
}

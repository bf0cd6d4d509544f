package oncelog.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** One partition of an {@link OddSource}: mixed codecs, sizes, transactions and gaps. */
final class OddLog {
  private static final List<Compression> CODECS = List.of(Compression.NONE,
      Compression.gzip().build(), Compression.snappy().build(), Compression.lz4().build(),
      Compression.zstd().build());
  private static final Header[] HEADERS = {new RecordHeader("h", null),
    new RecordHeader("h", new byte[0]), new RecordHeader("", new byte[] {0, -1}),
    new RecordHeader("\u00e9\0x", new byte[1])};

  /** By source offset. */
  final NavigableMap<Long, SimpleRecord> committed = new TreeMap<>();
  long start;
  long end;

  private final Random random;
  private final boolean extreme;
  private final boolean compacted;
  private final boolean mayCompress;
  private final int limit;
  private int keys;

  OddLog(Random random, Map<String, String> config, boolean extreme) {
    this.random = random;
    this.extreme = extreme;
    compacted = config.getOrDefault("cleanup.policy", "").contains("compact");
    mayCompress = !"uncompressed".equals(config.get("compression.type"));
    // The lowest limit that a target has by default.
    limit = Integer.parseInt(config.getOrDefault("max.message.bytes", "30000"));
  }

  void write(Path partition, int batches) throws Exception {
    Files.createFile(Files.createDirectories(partition).resolve("0".repeat(20) + ".log"));
    for (int batch = 0; batch < batches; batch++) {
      if (compacted && random.nextBoolean()) {
        end += random.nextInt(1000);
      }
      var records = new SimpleRecord[1 + random.nextInt(4)];
      Arrays.setAll(records, _ -> nextRecord());
      append(partition, CODECS.get(random.nextInt(CODECS.size())), records);
    }
    if (random.nextInt(4) == 0) {
      start = random.nextLong(end + 1);
      committed.headMap(start).clear();
    }
  }

  private void append(Path partition, Compression codec, SimpleRecord[] records) throws Exception {
    final long base = end;
    final short epoch = 0;
    boolean commits = true;
    end += records.length;
    if (random.nextInt(3) > 0) {
      Sources.append(partition, MemoryRecords.withRecords(base, codec, 0, records));
    } else {
      commits = random.nextBoolean();
      var type = commits ? ControlRecordType.COMMIT : ControlRecordType.ABORT;
      Sources.append(partition,
          MemoryRecords.withTransactionalRecords(base, codec, base, epoch, 0, 0, records));
      Sources.append(partition, MemoryRecords.withEndTransactionMarker(
          end++, System.currentTimeMillis(), 0, base, epoch, new EndTransactionMarker(type, 0)));
    }
    for (int index = 0; commits && index < records.length; index++) {
      committed.put(base + index, records[index]);
    }
  }

  private boolean takesRisk(int odds) {
    return extreme && random.nextInt(odds) == 0;
  }

  private SimpleRecord nextRecord() {
    // Distinct keys, so that compaction of the target removes nothing.
    byte[] key = ("k" + keys++).getBytes(UTF_8);
    if (random.nextBoolean() && (!compacted || takesRisk(20))) {
      key = random.nextBoolean() ? null : new byte[0];
    }
    Header[] headers = Arrays.copyOf(HEADERS, random.nextInt(HEADERS.length + 1));
    if (takesRisk(60)) {
      headers = new Header[100_000 + random.nextInt(2)];
      Arrays.fill(headers, HEADERS[0]);
    }
    return new SimpleRecord(nextTimestamp(), key, nextValue(), headers);
  }

  private long nextTimestamp() {
    long now = System.currentTimeMillis();
    if (takesRisk(60)) {
      return List.of(0L, 1L, now + Duration.ofDays(1).toMillis()).get(random.nextInt(3));
    }
    return random.nextInt(10) == 0 ? -1 : now + random.nextLong(-3_000_000, 3_000_000);
  }

  private byte[] nextValue() {
    if (takesRisk(6)) {
      return random.nextBoolean() ? noise(limit - 200 + random.nextInt(150))
          : prose(limit * (1 + random.nextInt(6)));
    }
    return switch (random.nextInt(12)) {
      case 0 -> null;
      case 1 -> new byte[0];
      case 2 -> noise(limit * 3 / 4);
      case 3 -> mayCompress ? new byte[2 * limit] : null;
      default -> prose(random.nextInt(300));
    };
  }

  private byte[] noise(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  /** Words of a small vocabulary, which gzip and zstd compress far better than snappy and lz4. */
  private byte[] prose(int length) {
    byte[] words = noise(7 * 40);
    byte[] bytes = new byte[length];
    for (int at = 0; at < length; at += 7) {
      System.arraycopy(words, 7 * random.nextInt(40), bytes, at, Math.min(7, length - at));
    }
    return bytes;
  }
}

package oncelog.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A data directory with unusual but valid topics and groups, generated from a seed. */
final class OddSource {
  private static final List<String> GROUP_IDS = List.of("plain", " plain", "plain ", "\tplain",
      "a,b=\"c\"", "line\nbreak", "gr\u00fc\u00df \ud83d\ude00", "^*[", "g".repeat(3000));

  final Map<TopicPartition, OddLog> logs = new LinkedHashMap<>();
  final Map<String, Map<TopicPartition, OffsetAndMetadata>> groups = new HashMap<>();
  final List<String> options = new ArrayList<>();

  private final Random random;
  private final Path directory;
  private final List<Map<String, Object>> topics = new ArrayList<>();
  /** Only such a source may exceed a limit of the target or of librdkafka. */
  private final boolean extreme;
  private long offsetRecords;

  OddSource(long seed, Path directory) throws Exception {
    random = new Random(new SplittableRandom(seed).nextLong());
    this.directory = directory;
    extreme = random.nextInt(3) == 0;
    for (int index = random.nextInt(3); index >= 0; index--) {
      addTopic(topicName("s" + seed + "t" + index));
    }
    if (extreme && random.nextInt(8) == 0) {
      addTopic("s" + seed + ".twin");
      addTopic("s" + seed + "_twin");
    }
    for (int index = random.nextInt(5); index > 0; index--) {
      addGroup(pick(extreme && random.nextInt(10) == 0 ? List.of("", "plain\0") : GROUP_IDS));
    }
    if (offsetRecords > 0) {
      topics.add(Map.of("name", "__consumer_offsets", "partitions", 1,
          "config", Map.of("cleanup.policy", "compact")));
    }
    writeMetadata();
    options.addAll(pick(List.of(List.of(), List.of(), List.of("--transactions"),
        List.of("--transactions", "--transaction-bytes=20000"))));
  }

  boolean mayBeRefused() {
    return extreme;
  }

  /** Broker settings for a target, which a source that is not extreme stays within. */
  List<String> targetSettings() {
    return pick(List.of(List.of(), List.of("transaction.max.timeout.ms=30000"),
        List.of("message.max.bytes=30000"), List.of("compression.type=snappy"),
        List.of("log.message.timestamp.type=LogAppendTime"),
        List.of("offset.metadata.max.bytes=" + (extreme ? pick(List.of(50, 1000)) : 4096))));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String topicName(String unique) {
    return pick(List.of(unique, "-" + unique + "-0", "__" + unique, "." + unique + ".",
        unique + "N".repeat(249 - unique.length())));
  }

  private void addTopic(String name) throws Exception {
    Map<String, String> config = new HashMap<>();
    int limit = pick(List.of(0, 0, 1000, 20_000, 300_000));
    if (limit > 0) {
      config.put("max.message.bytes", Integer.toString(limit));
    }
    for (int count = random.nextInt(3); count > 0; count--) {
      String[] setting = pick(List.of("cleanup.policy=compact", "cleanup.policy=compact,delete",
          "retention.ms=7200000", "retention.bytes=100000000", "segment.bytes=1048576",
          "message.timestamp.type=LogAppendTime", "message.timestamp.before.max.ms=7200000",
          "compression.type=" + pick(List.of("uncompressed", "gzip", "snappy", "lz4", "zstd"))))
          .split("=");
      config.put(setting[0], setting[1]);
    }
    int partitions = pick(List.of(1, 1, 2, 3, 12));
    topics.add(Map.of("name", name, "partitions", partitions, "config", config));
    for (int index = 0; index < partitions; index++) {
      var partition = new TopicPartition(name, index);
      var log = new OddLog(random, config, extreme && index == 0);
      log.write(directory.resolve(partition.toString()), random.nextInt(partitions > 3 ? 3 : 9));
      logs.put(partition, log);
    }
  }

  private void addGroup(String id) throws Exception {
    String metadata = pick(List.of("", "note", " \u00e9\n", "a\0b", "m".repeat(4096),
        extreme ? "m".repeat(4097) : ""));
    for (var entry : logs.entrySet()) {
      if (random.nextInt(4) == 0) {
        continue;
      }
      var committed = new OffsetAndMetadata(random.nextLong(entry.getValue().end + 3), metadata);
      groups.computeIfAbsent(id, _ -> new HashMap<>()).put(entry.getKey(), committed);
      Sources.append(directory.resolve("__consumer_offsets-0"), MemoryRecords.withRecords(
          offsetRecords++, Compression.NONE, 0, offsetRecord(id, entry.getKey(), committed)));
    }
  }

  /** Key version 1 and value version 3. */
  private static SimpleRecord offsetRecord(String group, TopicPartition partition,
      OffsetAndMetadata committed) throws IOException {
    var key = new ByteArrayOutputStream();
    var fields = new DataOutputStream(key);
    fields.writeShort(1);
    writeString(fields, group);
    writeString(fields, partition.topic());
    fields.writeInt(partition.partition());
    var value = new ByteArrayOutputStream();
    fields = new DataOutputStream(value);
    fields.writeShort(3);
    fields.writeLong(committed.offset());
    fields.writeInt(-1);
    writeString(fields, committed.metadata());
    fields.writeLong(System.currentTimeMillis());
    return new SimpleRecord(System.currentTimeMillis(), key.toByteArray(), value.toByteArray());
  }

  private static void writeString(DataOutputStream fields, String text) throws IOException {
    byte[] bytes = text.getBytes(UTF_8);
    fields.writeShort(bytes.length);
    fields.write(bytes);
  }

  private void writeMetadata() throws IOException {
    new ObjectMapper().writeValue(directory.resolve("oncelog.topics").toFile(),
        Map.of("version", 1, "retention_known", true, "topics", topics));
    var starts = new StringBuilder("0\n" + logs.size() + "\n");
    logs.forEach((partition, log) ->
        starts.append("%s %d %d\n".formatted(partition.topic(), partition.partition(), log.start)));
    Files.writeString(directory.resolve("log-start-offset-checkpoint"), starts);
  }
}

package oncelog.clients;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import oncelog.clients.ResponseDropper.Attempt;
import oncelog.support.FaultyProxy;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The broker compares a duplicate's records with the original's, and must not refuse a real retry.
 * Each test runs a {@link Sender} through a {@link ResponseDropper}, which includes a kill.
 */
class LostResponsesTest {
  private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");
  /** Far older than producer.id.expiration.ms, which must not expire the producer in a restart. */
  private static final long OLD_TIMESTAMP = 1_700_000_000_000L;

  @RegisterExtension final Sandbox box = new Sandbox();
  private final List<ConsumerRecord<String, String>> stored = new ArrayList<>();
  private Serve broker;
  private List<String> lines;
  private List<Attempt> attempts;
  private int dropCount;

  /** {@code topicCodec} is the topic's compression.type. */
  @ParameterizedTest
  @CsvSource({
    "JAVA, none, producer, false", "JAVA, gzip, zstd, true", "JAVA, snappy, producer, true",
    "JAVA, lz4, uncompressed, false", "JAVA, zstd, producer, false",
    "LIBRDKAFKA, none, lz4, true", "LIBRDKAFKA, gzip, producer, false",
    "LIBRDKAFKA, snappy, gzip, false", "LIBRDKAFKA, lz4, producer, true",
    "LIBRDKAFKA, zstd, snappy, true"})
  void storesEachRecordOnce(Sender sender, String codec, String topicCodec, boolean hasTimestamps)
      throws Exception {
    long firstTimestamp = hasTimestamps ? OLD_TIMESTAMP : 0;

    run(sender, codec, topicCodec, firstTimestamp);

    assertEquals(List.of(), attempts.stream().filter(one -> one.error() != Errors.NONE).toList());
    assertEquals(1, producerCount(), "producer ids and epochs");
    assertEquals(ResponseDropper.DROPS, dropCount);
    assertDroppedBatchesWereRetried();
    assertEquals(Sender.RECORDS, stored.size());
    for (int number = 0; number < Sender.RECORDS; number++) {
      assertStoredInOrder(number, firstTimestamp);
    }
    assertEquals(List.of(), lines.stream().filter(line -> line.startsWith("failed")).toList());
    assertEquals(stored.stream().map(LostResponsesTest::acknowledgment).sorted().toList(),
        lines.stream().sorted().toList());
    assertEquals(Set.of(codec), attempts.stream().map(Attempt::codec).collect(toSet()));
    assertEquals(Set.of(topicCodec.replace("producer", codec).replace("uncompressed", "none")),
        storedCodecs());
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("allCombinations")
  void storesEachRecordOnceInAllCombinations(Sender sender, String codec, String topicCodec,
      boolean hasTimestamps) throws Exception {
    storesEachRecordOnce(sender, codec, topicCodec, hasTimestamps);
  }

  /** These retry with other records under the same sequences, so they may fail or duplicate. */
  @Tag("long")
  @ParameterizedTest
  @EnumSource(names = {"SARAMA_CONCURRENT", "KAFKAJS_CONCURRENT", "KAFKAJS_PARTITIONER"})
  void rebuiltBatchesLoseNoAcknowledgedRecord(Sender sender) throws Exception {
    run(sender, "none", "producer", 0);

    Set<Integer> numbers = stored.stream().map(LostResponsesTest::numberOf).collect(toSet());
    List<Integer> acknowledged = lines.stream().filter(line -> line.startsWith("acknowledged"))
        .map(line -> Integer.valueOf(line.split(" ")[1])).toList();
    var errors = lines.stream().filter(line -> line.startsWith("failed"))
        .collect(groupingBy(line -> line.split(" ", 3)[2], counting()));
    System.out.printf(
        "%s: %d drops, %d acknowledged, %d stored, %d duplicates, %d epochs, errors %s%n",
        sender, dropCount, acknowledged.size(), numbers.size(), stored.size() - numbers.size(),
        producerCount(), errors);
    assertTrue(dropCount > 0, "no response was dropped");
    assertEquals(Sender.RECORDS, lines.size());
    assertEquals(List.of(), acknowledged.stream().filter(one -> !numbers.contains(one)).toList(),
        "acknowledged records that are missing");
  }

  static Stream<Arguments> allCombinations() {
    List<Arguments> all = new ArrayList<>();
    for (Sender sender :
        List.of(Sender.JAVA, Sender.LIBRDKAFKA, Sender.FRANZ_GO, Sender.SARAMA, Sender.KAFKAJS)) {
      for (String codec : CODECS.stream().filter(sender::supports).toList()) {
        String next = CODECS.get((CODECS.indexOf(codec) + 1) % CODECS.size());
        for (String topicCodec : List.of("producer", next.replace("none", "uncompressed"))) {
          all.add(Arguments.of(sender, codec, topicCodec, false));
          all.add(Arguments.of(sender, codec, topicCodec, true));
        }
      }
    }
    return all.stream();
  }

  private void run(Sender sender, String codec, String topicCodec, long firstTimestamp)
      throws Exception {
    int port = box.port();
    String address = "127.0.0.1:" + port;
    broker = new Serve(box, box.path("data"), "--advertise", address).start();
    var dropper = new ResponseDropper(broker);
    box.own(new FaultyProxy(port, broker.port())).filter(ApiKeys.PRODUCE, dropper);
    broker.clients().createTopic(Sender.TOPIC, Sender.PARTITIONS, "retention.ms=-1",
        "compression.type=" + topicCodec);

    lines = sender.run(box, address, codec, firstTimestamp);

    attempts = dropper.attempts();
    Files.write(box.path("logs/attempts"), attempts.stream().map(Attempt::toString).toList());
    dropCount = dropper.dropCount();
    for (int partition = 0; partition < Sender.PARTITIONS; partition++) {
      stored.addAll(broker.clients().read(new TopicPartition(Sender.TOPIC, partition)));
    }
  }

  private long producerCount() {
    return attempts.stream().map(attempt -> attempt.batch().producer()).distinct().count();
  }

  private void assertDroppedBatchesWereRetried() {
    boolean spansKill = false;
    for (Attempt lost : attempts.stream().filter(Attempt::isDropped).toList()) {
      Attempt retry = attempts.stream()
          .filter(other -> !other.isDropped() && other.batch().equals(lost.batch())).findFirst()
          .orElseThrow(() -> new AssertionError("no retry of " + lost));
      assertEquals(lost.offset(), retry.offset(), retry::toString);
      spansKill |= !lost.isAfterKill() && retry.isAfterKill();
    }
    assertTrue(spansKill, "no batch was stored before the kill and retried after it");
  }

  private void assertStoredInOrder(int number, long firstTimestamp) {
    var sent = Sender.record(number, firstTimestamp);
    var found = stored.get(
        sent.partition() * Sender.RECORDS / Sender.PARTITIONS + number / Sender.PARTITIONS);
    assertEquals(Arrays.asList(sent.partition(), sent.key(), sent.value(), sent.headers()),
        Arrays.asList(found.partition(), found.key(), found.value(), found.headers()));
    assertEquals(firstTimestamp != 0, found.timestamp() == OLD_TIMESTAMP + number, found::toString);
  }

  private Set<String> storedCodecs() throws Exception {
    broker.stop();
    byte[] segment =
        Files.readAllBytes(broker.directory().resolve(Sender.TOPIC + "-0/%020d.log".formatted(0)));
    Set<String> codecs = new HashSet<>();
    MemoryRecords.readableRecords(ByteBuffer.wrap(segment)).batches()
        .forEach(batch -> codecs.add(batch.compressionType().name));
    return codecs;
  }

  private static int numberOf(ConsumerRecord<String, String> record) {
    return Integer.parseInt(record.value().replace("x", ""));
  }

  private static String acknowledgment(ConsumerRecord<String, String> record) {
    return "acknowledged " + numberOf(record) + " " + record.partition() + " " + record.offset();
  }
}

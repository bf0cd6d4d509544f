package oncelog.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import oncelog.support.Clients;
import oncelog.support.Sandbox;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.record.internal.CompressionRatioEstimator;

/**
 * The program of {@link LostResponsesTest}, by client library and mode.
 *
 * <p>One idempotent producer sends {@link #record} for the numbers 0 to 299, in small batches. It
 * leaves retries to the library. For each record it prints "acknowledged NUMBER PARTITION OFFSET"
 * or "failed NUMBER ERROR".
 */
enum Sender {
  JAVA,
  LIBRDKAFKA("confluent-sender"),
  FRANZ_GO("franz-go-sender"),
  /** One record in flight. */
  SARAMA("sarama-sender"),
  SARAMA_CONCURRENT("sarama-sender", "concurrent"),
  /** Explicit partitions, and one send at a time. */
  KAFKAJS("kafkajs-sender"),
  KAFKAJS_CONCURRENT("kafkajs-sender", "concurrent"),
  KAFKAJS_PARTITIONER("kafkajs-sender", "partitioner");

  static final String TOPIC = "numbers";
  static final int PARTITIONS = 2;
  static final int RECORDS = 300;

  private final List<String> command;

  Sender(String... command) {
    this.command = List.of(command);
  }

  /** A {@code firstTimestamp} of 0 leaves the timestamp to the client. */
  static ProducerRecord<String, String> record(int number, long firstTimestamp) {
    String digits = String.valueOf(number);
    var record = new ProducerRecord<>(TOPIC, number % PARTITIONS,
        firstTimestamp == 0 ? null : firstTimestamp + number, number % 3 == 0 ? null : digits,
        digits + "x".repeat(200));
    record.headers().add("number", digits.getBytes(UTF_8));
    return record;
  }

  /** KafkaJS needs other packages for the other codecs. */
  boolean supports(String codec) {
    return !command.contains("kafkajs-sender") || List.of("none", "gzip").contains(codec);
  }

  /** Runs the program to its end, and returns its lines. */
  List<String> run(Sandbox box, String address, String codec, long firstTimestamp)
      throws Exception {
    if (this == JAVA) {
      return runInJava(box.own(new Clients(address)), codec, firstTimestamp);
    }
    return box.run(ClientProgramsTest.LAUNCHER, command.get(0), address, codec, firstTimestamp,
        command.subList(1, command.size())).ok().out().lines().toList();
  }

  private static List<String> runInJava(Clients clients, String codec, long firstTimestamp)
      throws InterruptedException {
    // The estimate is shared by all producers, and would let batches grow from test to test.
    CompressionRatioEstimator.resetEstimation(TOPIC);
    Queue<String> lines = new ConcurrentLinkedQueue<>();
    var producer = clients.producer("compression.type=" + codec, "batch.size=800", "linger.ms=0",
        "reconnect.backoff.ms=10");
    for (int index = 0; index < RECORDS; index++) {
      int number = index;
      producer.send(record(number, firstTimestamp), (stored, error) -> lines.add(error == null
          ? "acknowledged " + number + " " + stored.partition() + " " + stored.offset()
          : "failed " + number + " " + error));
      Thread.sleep(1);
    }
    producer.close();
    return List.copyOf(lines);
  }
}

package oncelog.clients;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The program of {@link ClientProgramsTest} for Kafka's Java client. */
public record JavaProgram(String address) {
  static final int RECORDS = 50;
  static final List<String> MANY = IntStream.range(0, 20).mapToObj(i -> "many-" + i).toList();
  static final List<String> PAIR = List.of("left", "right");

  public static void main(String[] arguments) throws Exception {
    var program = new JavaProgram(arguments[0]);
    program.produce();
    program.consume("readers", MANY, MANY.size() * RECORDS, "read_uncommitted");
    program.transact();
    program.consume("auditors", PAIR, 4, "read_committed");
  }

  private void produce() throws Exception {
    try (var producer = producer(Map.of("bootstrap.servers", address))) {
      List<Future<?>> sends = new ArrayList<>();
      for (String topic : MANY) {
        for (int number = 0; number < RECORDS; number++) {
          sends.add(producer.send(new ProducerRecord<>(topic, String.valueOf(number))));
        }
      }
      for (Future<?> send : sends) {
        send.get();
      }
    }
  }

  private void consume(String group, List<String> topics, int count, String isolation) {
    try (var consumer = consumer(group, isolation)) {
      consumer.subscribe(topics);
      for (int seen = 0; seen < count; ) {
        var records = consumer.poll(Duration.ofSeconds(1));
        records.forEach(record -> System.out.println(record.topic() + " " + record.value()));
        seen += records.count();
      }
    }
  }

  private void transact() {
    try (var producer = producer(Map.of("bootstrap.servers", address, "transactional.id", "copy"));
        var source = consumer("copiers", "read_committed")) {
      producer.initTransactions();
      for (int number = 0; number < 3; number++) {
        producer.beginTransaction();
        for (String topic : PAIR) {
          producer.send(new ProducerRecord<>(topic, "t" + number));
        }
        producer.flush();
        producer.sendOffsetsToTransaction(
            Map.of(new TopicPartition("many-0", 0), new OffsetAndMetadata(number + 1)),
            source.groupMetadata());
        if (number == 1) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
        }
      }
    }
  }

  private static KafkaProducer<String, String> producer(Map<String, Object> config) {
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  private KafkaConsumer<String, String> consumer(String group, String isolation) {
    Map<String, Object> config = Map.of("bootstrap.servers", address, "group.id", group,
        "auto.offset.reset", "earliest", "isolation.level", isolation);
    return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
  }
}

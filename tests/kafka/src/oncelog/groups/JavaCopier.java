package oncelog.groups;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import oncelog.support.Clients;
import oncelog.support.Settings;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;

/** The program of {@link ExactlyOnceTest}: ADDRESS TRANSACTIONAL-ID [CONSUMER-SETTING...]. */
public final class JavaCopier {
  private JavaCopier() {}

  /** After an error it starts over, as a restart would. */
  public static void main(String[] arguments) throws Exception {
    String[] settings = Settings.join(new String[] {"group.id=copiers", "max.poll.records=10"},
        Arrays.copyOfRange(arguments, 2, arguments.length));
    while (true) {
      try (Clients clients = new Clients(arguments[0]); var consumer = clients.consumer(settings)) {
        var producer = clients.transactionalProducer(arguments[1]);
        consumer.subscribe(List.of("input"));
        while (true) {
          copy(consumer, producer);
        }
      } catch (KafkaException failure) {
        failure.printStackTrace();
      }
    }
  }

  private static void copy(KafkaConsumer<String, String> consumer,
      KafkaProducer<String, String> producer) throws InterruptedException {
    var records = consumer.poll(Duration.ofMillis(100));
    if (records.isEmpty()) {
      return;
    }
    // The background thread can rejoin after the member was fenced. Its new epoch must not be used.
    var membership = consumer.groupMetadata();
    producer.beginTransaction();
    records.forEach(record -> producer.send(new ProducerRecord<>("output", record.value())));
    Thread.sleep(10);
    producer.sendOffsetsToTransaction(records.nextOffsets(), membership);
    producer.commitTransaction();
    System.out.println("committed");
  }
}

package oncelog.groups;

import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import oncelog.support.Clients;
import oncelog.support.Settings;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** The program of {@link ExactlyOnceTest}: ADDRESS TRANSACTIONAL-ID [CONSUMER-SETTING...]. */
public final class JavaCopier {
  /**
   * Without a listener, the background thread of a fenced consumer drops its partitions and rejoins
   * at any moment. A running {@code poll} then throws IllegalStateException, or its records are
   * committed with the new member epoch although another member has copied them. With any listener,
   * that thread waits until {@code poll} has called it.
   */
  private static final class RejoinInPoll implements ConsumerRebalanceListener {
    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
  }

  private JavaCopier() {}

  /** After an error it starts over, as a restart would. */
  public static void main(String[] arguments) throws Exception {
    String[] settings = Settings.join(new String[] {"group.id=copiers", "max.poll.records=10"},
        Arrays.copyOfRange(arguments, 2, arguments.length));
    while (true) {
      try (Clients clients = new Clients(arguments[0]); var consumer = clients.consumer(settings)) {
        var producer = clients.transactionalProducer(arguments[1]);
        consumer.subscribe(List.of("input"), new RejoinInPoll());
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
    var membership = consumer.groupMetadata();
    producer.beginTransaction();
    records.forEach(record -> producer.send(new ProducerRecord<>("output", record.value())));
    Thread.sleep(10);
    producer.sendOffsetsToTransaction(records.nextOffsets(), membership);
    producer.commitTransaction();
    System.out.println("committed");
  }
}

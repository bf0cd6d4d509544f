package oncelog.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.concurrent.ExecutionException;
import oncelog.support.Clients;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The Java producer negotiates transactions version 2 with {@code oncelog serve}. */
class TransactionVersionTest {
  @RegisterExtension final Sandbox box = new Sandbox();
  private Clients clients;

  @BeforeEach
  void startBroker() throws Exception {
    clients = new Serve(box, box.path("data")).start().clients();
    clients.createTopic("orders", 1);
  }

  @Test
  void everyTransactionHasItsOwnEpoch() throws Exception {
    var producer = clients.transactionalProducer("tx");
    for (int epoch = 1; epoch <= 3; epoch++) {
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", "value"));
      producer.commitTransaction();
      assertEquals(epoch, describe().producerEpoch());
    }
  }

  @Test
  @Tag("long")
  void producerAbortsAndContinuesAfterATimeout() throws Exception {
    var producer = clients.transactionalProducer("tx", "transaction.timeout.ms=5000");
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("orders", "timed out")).get();
    Wait.until("the timeout", () -> describe().state() == TransactionState.COMPLETE_ABORT);

    var late = producer.send(new ProducerRecord<>("orders", "late"));
    assertThrows(ExecutionException.class, late::get);
    producer.abortTransaction();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("orders", "next"));
    producer.commitTransaction();

    Wait.until("the marker", () -> describe().state() == TransactionState.COMPLETE_COMMIT);
    assertEquals(List.of("next"), clients.values("orders"));
  }

  private TransactionDescription describe() throws Exception {
    return clients.admin().describeTransactions(List.of("tx")).description("tx").get();
  }
}

package oncelog.protocol;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import oncelog.support.Broker;
import oncelog.support.Kafka;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** AddPartitionsToTxn with {@code verify_only} returns Kafka's error for each partition. */
@Tag("long")
class VerifyOnlyTest {
  @RegisterExtension final Sandbox box = new Sandbox();
  private Broker broker;
  private Connection connection;
  private Map<String, Object> errors;

  @Test
  void errorsAgreeWithKafka() throws Exception {
    var expected = run(new Kafka(box, box.path("kafka")));
    var actual = run(new Serve(box, box.path("data")));
    assertEquals((short) 0, expected.get("ONGOING, current producer, v5, orders-0 of [0, 1]"));
    assertEquals(expected.keySet(), actual.keySet());
    assertAll(expected.keySet().stream()
        .map(name -> () -> assertEquals(expected.get(name), actual.get(name), name)));
    System.out.println(expected.size() + " equal error codes");
  }

  private Map<String, Object> run(Broker target) throws Exception {
    broker = target.start();
    connection = box.own(new Connection(broker.port()));
    errors = new TreeMap<>();
    broker.clients().createTopic("orders", 2);
    broker.clients().groupOffsets("group"); // Kafka creates the offsets topic on first use.
    var producer = broker.clients().transactionalProducer("tx", "transaction.timeout.ms=600000");
    verifyIn(TransactionState.EMPTY);

    producer.beginTransaction();
    producer.send(new ProducerRecord<>("orders", 0, null, "aborted")).get();
    producer.abortTransaction();
    verifyIn(TransactionState.COMPLETE_ABORT);

    producer.beginTransaction();
    producer.send(new ProducerRecord<>("orders", 0, null, "committed")).get();
    // The hash of this group id is 0, so its offsets partition is 0 on both brokers.
    connection.call("ADD_OFFSETS_TO_TXN", (short) 3, Map.of("transactional_id", "tx",
        "producer_id", describe().producerId(), "producer_epoch", describe().producerEpoch(),
        "group_id", "f5a5a608"));
    verifyIn(TransactionState.ONGOING);
    producer.commitTransaction();
    verifyIn(TransactionState.COMPLETE_COMMIT);
    return errors;
  }

  private void verifyIn(TransactionState state) throws Exception {
    Wait.until("state " + state, () -> describe().state() == state);
    TransactionDescription before = describe();
    long id = before.producerId();
    int epoch = before.producerEpoch();
    verify(state.name() + ", current producer", "tx", id, epoch);
    verify(state.name() + ", older epoch", "tx", id, epoch - 1);
    verify(state.name() + ", newer epoch", "tx", id, epoch + 1);
    verify(state.name() + ", other producer id", "tx", id + 1, epoch);
    verify(state.name() + ", unknown transactional id", "absent", id, epoch);
    verify(state.name() + ", empty transactional id", "", id, epoch);
    assertEquals(before, describe(), "verification changed the transaction");
  }

  private void verify(String name, String transactionalId, long id, int epoch) throws Exception {
    var topics = List.of(Map.of("name", "orders", "partitions", List.of(0, 1)),
        Map.of("name", "orders", "partitions", List.of(0, 9)),
        Map.of("name", "__consumer_offsets", "partitions", List.of(0)));
    for (short version = 4; version <= 5; version++) {
      for (var topic : topics) {
        var transaction = Map.of("transactional_id", transactionalId, "producer_id", id,
            "producer_epoch", epoch, "verify_only", true, "topics", List.of(topic));
        Object response = connection.call(
            "ADD_PARTITIONS_TO_TXN", version, Map.of("transactions", List.of(transaction)));
        Object result = list(response, "results_by_transaction").get(0);
        for (Object entry : list(list(result, "topic_results").get(0), "results_by_partition")) {
          Map<?, ?> partition = (Map<?, ?>) entry;
          String key = "%s, v%d, %s-%s of %s".formatted(name, version, topic.get("name"),
              partition.get("partition_index"), topic.get("partitions"));
          errors.put(key, partition.get("partition_error_code"));
        }
      }
    }
  }

  private static List<?> list(Object message, String field) {
    return (List<?>) ((Map<?, ?>) message).get(field);
  }

  private TransactionDescription describe() throws Exception {
    return broker.clients().admin().describeTransactions(List.of("tx")).description("tx").get();
  }
}

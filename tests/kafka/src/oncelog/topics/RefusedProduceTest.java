package oncelog.topics;

import static org.apache.kafka.common.protocol.Errors.CORRUPT_MESSAGE;
import static org.apache.kafka.common.protocol.Errors.INVALID_PRODUCER_EPOCH;
import static org.apache.kafka.common.protocol.Errors.INVALID_PRODUCER_ID_MAPPING;
import static org.apache.kafka.common.protocol.Errors.INVALID_TXN_STATE;
import static org.apache.kafka.common.protocol.Errors.NONE;
import static org.apache.kafka.common.protocol.Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
import static org.apache.kafka.common.protocol.Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
import static org.apache.kafka.common.protocol.Errors.UNKNOWN_SERVER_ERROR;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import oncelog.support.Broker;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.RawClient;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.topics.RefusedProduce.Fault;
import oncelog.topics.RefusedProduce.Sender;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Compares the errors of refused batches, and of the requests that follow them, with Kafka's. */
class RefusedProduceTest {
  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  void drawnBatchesGetKafkasErrors() throws Exception {
    List<RefusedProduce> all = RefusedProduce.all();
    Collections.shuffle(all, new Random(Env.seed(1)));
    compare(all.subList(0, 300));
  }

  @Test
  @Tag("long")
  void allBatchesGetKafkasErrors() throws Exception {
    compare(RefusedProduce.all());
  }

  /** Applies the differences that tools/broker/handlers/records/handlers.h lists. */
  private static List<Errors> withListedDifferences(RefusedProduce one, List<Errors> ofKafka) {
    List<Errors> expected = new ArrayList<>(ofKafka);
    Errors first = ofKafka.get(0);
    if (first == UNKNOWN_SERVER_ERROR || first == TRANSACTIONAL_ID_AUTHORIZATION_FAILED) {
      expected.set(0, errorOfBatch(one));
    }
    boolean isOvertaken = expected.get(0) == CORRUPT_MESSAGE && ofKafka.get(1) == NONE;
    boolean isLockedOut = one.fault() == Fault.NEGATIVE_SEQUENCE
        && ofKafka.get(3) == OUT_OF_ORDER_SEQUENCE_NUMBER;
    if (isOvertaken || isLockedOut) {
      setAfterFirst(expected, OUT_OF_ORDER_SEQUENCE_NUMBER, NONE, NONE);
    }
    if (one.sender() == Sender.OTHER_TRANSACTIONAL_ID && first == INVALID_PRODUCER_ID_MAPPING
        && one.version() < 12 && (one.fault() != Fault.CRC || one.isCompressed())) {
      setAfterFirst(expected, NONE, OUT_OF_ORDER_SEQUENCE_NUMBER, NONE);
    }
    if (one.sender() == Sender.FUTURE_EPOCH && first == INVALID_PRODUCER_EPOCH) {
      setAfterFirst(expected, first, first, first, one.version() < 12 ? NONE : INVALID_TXN_STATE);
    }
    return expected;
  }

  private static Errors errorOfBatch(RefusedProduce one) {
    return switch (one.fault()) {
      case NONE -> INVALID_TXN_STATE;
      case ZSTD -> one.version() < 7 ? Errors.UNSUPPORTED_COMPRESSION_TYPE : INVALID_TXN_STATE;
      case UNKNOWN_CODEC -> Errors.UNSUPPORTED_COMPRESSION_TYPE;
      case CRC -> CORRUPT_MESSAGE;
      case RECORD_BYTES -> one.isCompressed() ? CORRUPT_MESSAGE : Errors.INVALID_RECORD;
      case TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
      case TIMESTAMP -> Errors.INVALID_TIMESTAMP;
      default -> Errors.INVALID_RECORD;
    };
  }

  private static void setAfterFirst(List<Errors> errors, Errors... following) {
    for (int i = 0; i < following.length; i++) {
      errors.set(i + 1, following[i]);
    }
  }

  private RawClient connect(Broker broker) throws Exception {
    broker.clients().createTopic(RefusedProduce.TOPIC, 1,
        "max.message.bytes=" + RefusedProduce.MESSAGE_BYTES_MAX);
    broker.clients().transactionalProducer("first"); // Kafka creates its topic on first use.
    return box.own(new RawClient(broker));
  }

  private void compare(List<RefusedProduce> drawn) throws Exception {
    RawClient kafka = connect(new Kafka(box, box.path("kafka")).start());
    RawClient oncelog = connect(new Serve(box, box.path("oncelog")).start());
    List<String> differences = new ArrayList<>();
    for (int i = 0; i < drawn.size(); i++) {
      RefusedProduce one = drawn.get(i);
      List<Errors> ofKafka = one.run(kafka, "tx" + i);
      List<Errors> own = one.run(oncelog, "tx" + i);
      if (!own.equals(withListedDifferences(one, ofKafka))) {
        differences.add(one + "\n  Kafka:   " + ofKafka + "\n  oncelog: " + own);
      }
    }
    assertTrue(differences.isEmpty(), () -> "\n" + String.join("\n", differences));
  }
}

package oncelog.alternation;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Random;
import oncelog.support.Clients;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The checker reports each kind of difference between a broker and the history. */
@Tag("long")
class CheckerTest {
  @RegisterExtension final Sandbox box = new Sandbox();
  private final History history = new History();
  private Clients clients;

  @BeforeEach
  void runWorkload() throws Exception {
    Serve serve = new Serve(box, box.path("data")).start();
    clients = serve.clients();
    for (TopicPartition partition : History.PARTITIONS) {
      clients.createTopic(partition.topic(), 1);
    }
    new Workload(history, new Random(1), serve).run(10);
    for (var entry : history.transactions.entrySet()) {
      clients.transactionalProducer(entry.getKey());
      if (entry.getValue().state == History.State.OPEN) {
        entry.getValue().state = History.State.ABORTED;
      }
    }
    new Checker(history, clients).check(false);
  }

  @Test
  void lostRecord() {
    history.log(History.RETAINED)
        .acknowledge(1000, new History.Write("key", "value", 1, History.Transaction.none()));
    assertReports("lost records");
  }

  @Test
  void visibleAbortedRecord() throws Exception {
    write(History.RETAINED, History.State.ABORTED).commitTransaction();
    assertReports("read_committed: unexpected");
  }

  @Test
  void lostValueOfACompactedKey() throws Exception {
    write(History.COMPACTED, History.State.COMMITTED).abortTransaction();
    assertReports("values after compaction");
  }

  @Test
  void hangingTransaction() throws Exception {
    write(History.RETAINED, History.State.COMMITTED);
    assertReports("last stable offset");
  }

  @Test
  void changedGroupOffset() throws Exception {
    clients.commitOffset("group-1", History.RETAINED, 1000);
    assertReports("offsets of group-1");
  }

  @Test
  void revertedDeleteRecords() {
    history.log(History.TRIMMED).start++;
    assertReports("log start offset");
  }

  /** Writes a record in an open transaction, which the history lists as {@code claimed}. */
  private Producer<String, String> write(TopicPartition partition, History.State claimed)
      throws Exception {
    var producer = clients.transactionalProducer("planted");
    producer.beginTransaction();
    var sent = producer.send(new ProducerRecord<>(partition.topic(), "key", "value")).get();
    history.log(partition).acknowledge(sent.offset(),
        new History.Write("key", "value", sent.timestamp(), new History.Transaction(claimed)));
    history.transactions.put("planted", new History.Transaction(History.State.COMMITTING));
    return producer;
  }

  private void assertReports(String text) {
    Checker checker = new Checker(history, clients);
    String message = assertThrows(AssertionError.class, () -> checker.check(false)).getMessage();
    assertTrue(message.contains(text), message);
  }
}

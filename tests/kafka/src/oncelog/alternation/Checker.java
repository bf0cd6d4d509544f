package oncelog.alternation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import oncelog.support.Clients;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** Compares a restarted broker with the history, and records the outcome of lost responses. */
final class Checker {
  private static final Set<TransactionState> COMPLETING = Set.of(TransactionState.PREPARE_COMMIT,
      TransactionState.PREPARE_ABORT, TransactionState.PREPARE_EPOCH_FENCE);

  private final History history;
  private final Clients clients;

  Checker(History history, Clients clients) {
    this.history = history;
    this.clients = clients;
  }

  /** Kafka stores log start offsets only periodically, so killing it can undo DeleteRecords. */
  void check(boolean kafkaWasKilled) throws Exception {
    for (var entry : history.transactions.entrySet()) {
      checkTransaction(entry.getKey(), entry.getValue());
    }
    for (TopicPartition partition : History.PARTITIONS) {
      checkLogStart(partition, kafkaWasKilled);
      checkRecords(partition);
    }
    for (String group : History.GROUPS) {
      assertEquals(history.groupOffsets(group), clients.groupOffsets(group), "offsets of " + group);
    }
  }

  private void checkTransaction(String id, History.Transaction transaction) throws Exception {
    Wait.until("the markers of " + id, () -> !COMPLETING.contains(stateOf(id)));
    TransactionState state = stateOf(id);
    boolean open = state == TransactionState.ONGOING;
    if (transaction.state == History.State.COMMITTING) {
      transaction.state = open ? History.State.OPEN : History.State.COMMITTED;
    }
    assertEquals(transaction.state == History.State.OPEN, open,
        "transaction of " + id + " is " + transaction + ", but the coordinator reports " + state);
  }

  private TransactionState stateOf(String id) throws Exception {
    return clients.admin().describeTransactions(List.of(id)).description(id).get().state();
  }

  private void checkLogStart(TopicPartition partition, boolean mayRevert) throws Exception {
    History.Log log = history.log(partition);
    long start = clients.logStartOffset(partition);
    if (mayRevert && log.previousStart <= start && start < log.start) {
      log.start = start;
    }
    assertEquals(log.start, start, "log start offset of " + partition);
    log.previousStart = start;
  }

  private void checkRecords(TopicPartition partition) throws Exception {
    History.Log log = history.log(partition);
    var stored = clients.read(partition, "isolation.level=read_uncommitted");
    for (History.Write write : log.unacknowledged) {
      stored.stream().filter(write::matches).findFirst()
          .ifPresent(record -> log.acknowledge(record.offset(), write));
    }
    log.unacknowledged.clear();

    // If the log starts inside a batch of an open transaction, Kafka reports its base offset.
    long stable = Math.max(clients.lastStableOffset(partition), log.start);
    assertEquals(log.firstUnstableOffset().orElse(clients.highWatermark(partition)), stable,
        "last stable offset of " + partition);
    var committed = new TreeMap<>(log.writes.subMap(log.start, stable));
    committed.values().removeIf(write -> !write.committed());
    long cleanableEnd = partition.equals(History.COMPACTED) ? stable : 0;
    compare(partition + ", read_uncommitted", log.writes.tailMap(log.start), stored, cleanableEnd);
    long limit = stable;
    if (cleanableEnd > 0 && log.firstUnstableOffset().isPresent()) {
      // A consumer's position cannot cross a compaction gap that ends at an open transaction.
      limit = 1 + stored.stream().mapToLong(ConsumerRecord::offset).filter(committed::containsKey)
          .max().orElse(-1);
    }
    var visible = clients.read(partition, limit);
    compare(partition + ", read_committed", committed, visible, cleanableEnd);
  }

  /** Below {@code cleanableEnd}, records may be missing if that changes no key's final value. */
  private static void compare(String reader, Map<Long, History.Write> expected,
      List<ConsumerRecord<String, String>> records, long cleanableEnd) {
    var unread = new TreeMap<>(expected);
    Map<String, String> values = new TreeMap<>();
    for (var record : records) {
      History.Write write = unread.remove(record.offset());
      assertTrue(write != null && write.matches(record),
          () -> reader + ": unexpected " + record + " in place of " + write);
      if (write.committed() && record.offset() < cleanableEnd) {
        values.compute(record.key(), (key, old) -> record.value());
      }
    }
    assertEquals(Map.of(), unread.tailMap(cleanableEnd), reader + ": lost records");
    Map<String, String> expectedValues = new TreeMap<>();
    expected.forEach((offset, write) -> {
      if (write.committed() && offset < cleanableEnd) {
        expectedValues.compute(write.key(), (key, old) -> write.value());
      }
    });
    assertEquals(expectedValues, values, reader + ": values after compaction");
  }
}

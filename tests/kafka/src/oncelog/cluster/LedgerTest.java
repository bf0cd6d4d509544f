package oncelog.cluster;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.Map;
import oncelog.cluster.Ledger.Outcome;
import oncelog.cluster.Ledger.Position;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The ledger accepts a correct history, and reports each kind of planted fault. */
class LedgerTest {
  private final Ledger ledger = new Ledger();
  private final Map<Position, String> stored = new HashMap<>();
  private final Map<Position, String> committed = new HashMap<>();

  @BeforeEach
  void writeACommittedAndAnAbortedTransaction() {
    write("first", "a", 0);
    write("first", "b", 1);
    ledger.ended("first", Outcome.COMMITTED);
    deliver("a", 0);
    deliver("b", 1);
    write("second", "c", 3);
    write("second", "d", 4);
    ledger.ended("second", Outcome.ABORTED);
    ledger.check(stored, committed);
  }

  @Test
  void aLostRecord() {
    stored.remove(at(3));
    expect("c was acknowledged");
  }

  @Test
  void aRepeatedRecord() {
    stored.put(at(5), "a");
    expect("is also at");
  }

  @Test
  void aVisibleAbortedRecord() {
    deliver("c", 3);
    deliver("d", 4);
    expect("second is ABORTED");
  }

  @Test
  void halfOfATransactionWhoseOutcomeIsUnknown() {
    ledger.ended("second", Outcome.UNKNOWN);
    deliver("c", 3);
    expect("second is UNKNOWN");
  }

  @Test
  void aRecordThatWasReadAndThenTruncated() {
    ledger.read(at(5), "e", false);
    expect("one consumer read e");
  }

  private void write(String unit, String value, long offset) {
    ledger.sent(unit, value);
    ledger.acknowledged(value, at(offset));
    stored.put(at(offset), value);
  }

  private void deliver(String value, long offset) {
    ledger.read(at(offset), value, true);
    committed.put(at(offset), value);
  }

  private void expect(String problem) {
    String message =
        assertThrows(AssertionError.class, () -> ledger.check(stored, committed)).getMessage();
    assertTrue(message.contains(problem), message);
  }

  private static Position at(long offset) {
    return new Position(new TopicPartition(Load.TOPIC, 0), offset);
  }
}

package oncelog.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** What clients have sent, been acknowledged and read. Every record has a unique value. */
final class Ledger {
  /** What a producer knows about a transaction, or about one write outside transactions. */
  enum Outcome { UNKNOWN, COMMITTED, ABORTED }

  /** A record's place in a topic. */
  record Position(TopicPartition partition, long offset) {
    static Position of(ConsumerRecord<?, ?> record) {
      return new Position(new TopicPartition(record.topic(), record.partition()), record.offset());
    }
  }

  private static final int PROBLEMS_SHOWN = 20;

  private final Map<String, String> unitOfValue = new HashMap<>();
  private final Map<String, Outcome> outcomes = new HashMap<>();
  private final Map<String, Position> acknowledged = new HashMap<>();
  private final Map<Position, String> exposed = new HashMap<>();
  private final Map<Position, String> delivered = new HashMap<>();
  private final List<String> problems = new ArrayList<>();

  /** A unit is a transaction, or a single write outside transactions. */
  synchronized void sent(String unit, String value) {
    unitOfValue.put(value, unit);
    outcomes.putIfAbsent(unit, Outcome.UNKNOWN);
  }

  synchronized void acknowledged(String value, Position position) {
    acknowledged.put(value, position);
  }

  synchronized void ended(String unit, Outcome outcome) {
    outcomes.put(unit, outcome);
  }

  /** Notes a record that a consumer received during the faults. */
  synchronized void read(Position position, String value, boolean isReadCommitted) {
    String earlier = (isReadCommitted ? delivered : exposed).put(position, value);
    if (earlier != null) {
      problem("a consumer received %s twice: %s and %s", position, earlier, value);
    }
  }

  synchronized void problem(String format, Object... arguments) {
    problems.add(format.formatted(arguments));
  }

  synchronized long count(Outcome outcome) {
    return outcomes.values().stream().filter(outcome::equals).count();
  }

  /** Fails if a problem has been noted. */
  synchronized void check() {
    assertEquals(List.of(), problems.subList(0, Math.min(PROBLEMS_SHOWN, problems.size())),
        problems.size() + " violations");
  }

  /** Compares with the topic's final contents, read with both isolation levels. */
  synchronized void check(Map<Position, String> stored, Map<Position, String> committed) {
    Map<String, Position> positions = new HashMap<>();
    stored.forEach((position, value) -> {
      Position other = positions.put(value, position);
      if (other != null || !unitOfValue.containsKey(value)) {
        problem("%s at %s was not sent, or is also at %s", value, position, other);
      }
    });
    acknowledged.forEach((value, position) -> {
      if (!value.equals(stored.get(position))) {
        problem("%s was acknowledged at %s, which has %s", value, position, stored.get(position));
      }
    });
    checkUnchanged(exposed, stored);
    checkUnchanged(delivered, committed);
    checkUnchanged(committed, delivered);
    checkAtomicity(committed, positions);
    check();
  }

  private void checkUnchanged(Map<Position, String> one, Map<Position, String> other) {
    one.forEach((position, value) -> {
      if (!value.equals(other.get(position))) {
        problem("one consumer read %s at %s, and another %s", value, position, other.get(position));
      }
    });
  }

  private void checkAtomicity(Map<Position, String> committed, Map<String, Position> positions) {
    Map<String, List<Boolean>> visibility = new TreeMap<>();
    unitOfValue.forEach((value, unit) -> visibility.computeIfAbsent(unit, key -> new ArrayList<>())
        .add(committed.containsKey(positions.get(value))));
    visibility.forEach((unit, visible) -> {
      Outcome outcome = outcomes.get(unit);
      boolean expected = outcome == Outcome.UNKNOWN ? visible.get(0) : outcome == Outcome.COMMITTED;
      if (visible.contains(!expected)) {
        problem("%s is %s, but the visibility of its records is %s", unit, outcome, visible);
      }
    });
  }
}

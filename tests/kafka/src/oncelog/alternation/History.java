package oncelog.alternation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** Everything that brokers have acknowledged to the clients of a {@link Workload}. */
final class History {
  static final TopicPartition RETAINED = new TopicPartition("retained", 0);
  static final TopicPartition TRIMMED = new TopicPartition("trimmed", 0);
  static final TopicPartition COMPACTED = new TopicPartition("compacted", 0);
  static final List<TopicPartition> PARTITIONS = List.of(RETAINED, TRIMMED, COMPACTED);
  static final List<String> GROUPS = List.of("group-0", "group-1");

  /** The clients' knowledge of a transaction. COMMITTING means that the response was lost. */
  enum State { OPEN, COMMITTING, COMMITTED, ABORTED }

  static final class Transaction {
    State state;

    Transaction(State state) {
      this.state = state;
    }

    /** Stands for a write outside any transaction. */
    static Transaction none() {
      return new Transaction(State.COMMITTED);
    }

    @Override
    public String toString() {
      return state.toString();
    }
  }

  record Write(String key, String value, long timestamp, Transaction transaction) {
    boolean committed() {
      return transaction.state == State.COMMITTED;
    }

    boolean matches(ConsumerRecord<String, String> record) {
      return key.equals(record.key()) && Objects.equals(value, record.value())
          && timestamp == record.timestamp();
    }
  }

  record OffsetCommit(String group, TopicPartition partition, long offset, Transaction owner) {}

  static final class Log {
    final NavigableMap<Long, Write> writes = new TreeMap<>();
    /** Sent to a broker that stopped before it responded. Each may be stored at most once. */
    final List<Write> unacknowledged = new ArrayList<>();
    long start;
    /** The start offset at the last switch. */
    long previousStart;

    long end() {
      return writes.isEmpty() ? 0 : writes.lastKey() + 1;
    }

    void acknowledge(long offset, Write write) {
      assertTrue(offset >= end(), "offset " + offset + " for " + write + " is below " + end());
      writes.put(offset, write);
    }

    Optional<Long> firstUnstableOffset() {
      return writes.keySet().stream().filter(at -> writes.get(at).transaction.state == State.OPEN)
          .findFirst().map(offset -> Math.max(offset, start));
    }
  }

  /** The latest transaction of each transactional id. */
  final Map<String, Transaction> transactions = new TreeMap<>();
  final List<OffsetCommit> offsetCommits = new ArrayList<>();
  private final Map<TopicPartition, Log> logs = new HashMap<>();

  Log log(TopicPartition partition) {
    return logs.computeIfAbsent(partition, absent -> new Log());
  }

  /** Of several committed offsets, the last one written counts, whenever its transaction ended. */
  Map<TopicPartition, Long> groupOffsets(String group) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (OffsetCommit commit : offsetCommits) {
      if (commit.group.equals(group) && commit.owner.state == State.COMMITTED) {
        offsets.put(commit.partition, commit.offset);
      }
    }
    return offsets;
  }
}

package oncelog.alternation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import oncelog.support.Broker;
import oncelog.support.Clients;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;

/** Random client operations between one start of a broker and its stop. */
final class Workload {
  private static final int TRANSACTIONAL_IDS = 3;
  private static final int KEYS = 12;

  private final History history;
  private final Random random;
  private final Broker broker;
  private final Clients clients;
  private final Producer<String, String> idempotent;
  private final Map<String, Producer<String, String>> producers = new TreeMap<>();
  private final Map<String, ConsumerGroupMetadata> groups = new HashMap<>();

  Workload(History history, Random random, Broker broker) {
    this.history = history;
    this.random = random;
    this.broker = broker;
    clients = broker.clients();
    idempotent = clients.producer("linger.ms=0",
        "compression.type=" + pick(List.of("none", "gzip", "lz4", "snappy", "zstd")));
  }

  void run(int operations) throws Exception {
    for (int i = 0; i < operations; i++) {
      int choice = random.nextInt(20);
      if (choice < 13) {
        advanceTransaction("txn-" + random.nextInt(TRANSACTIONAL_IDS));
      } else if (choice < 17) {
        produce(idempotent, History.Transaction.none());
      } else if (choice < 19) {
        History.OffsetCommit commit = newOffsetCommit(History.Transaction.none());
        clients.commitOffset(commit.group(), commit.partition(), commit.offset());
      } else {
        deleteRecords();
      }
    }
  }

  /** Stops the broker while records and commits are in flight, and closes the clients. */
  void interrupt(boolean kill) throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    Map<History.Transaction, Future<?>> commits = new HashMap<>();
    producers.forEach((id, producer) -> {
      if (isOpen(id) && random.nextBoolean()) {
        commits.put(history.transactions.get(id), threads.submit(producer::commitTransaction));
      }
    });
    Map<History.Write, Future<RecordMetadata>> sends = new LinkedHashMap<>();
    for (int count = 1 + random.nextInt(8); count > 0; count--) {
      History.Write write = newWrite(History.RETAINED, History.Transaction.none());
      sends.put(write, send(idempotent, History.RETAINED, write));
      Thread.sleep(random.nextInt(2)); // varies the point of the crash
    }
    if (kill) {
      broker.kill();
    } else {
      broker.stop();
    }
    clients.close();
    threads.shutdownNow();
    for (var commit : commits.entrySet()) {
      commit.getKey().state =
          succeeded(commit.getValue()) ? History.State.COMMITTED : History.State.COMMITTING;
    }
    History.Log log = history.log(History.RETAINED);
    for (var send : sends.entrySet()) {
      if (succeeded(send.getValue())) {
        log.acknowledge(send.getValue().get().offset(), send.getKey());
      } else {
        log.unacknowledged.add(send.getKey());
      }
    }
  }

  private void advanceTransaction(String id) throws Exception {
    Producer<String, String> producer = producers.get(id);
    History.Transaction transaction = history.transactions.get(id);
    int choice = random.nextInt(12);
    if (producer == null && isOpen(id) && choice < 6) {
      ResumedTransaction.commit(broker, id);
      transaction.state = History.State.COMMITTED;
    } else if (producer == null || choice == 0) {
      producers.put(id,
          clients.transactionalProducer(id, "linger.ms=0", "transaction.timeout.ms=900000"));
      if (isOpen(id)) {
        transaction.state = History.State.ABORTED;
      }
    } else if (!isOpen(id)) {
      producer.beginTransaction();
      history.transactions.put(id, new History.Transaction(History.State.OPEN));
      produce(producer, history.transactions.get(id));
    } else if (choice < 5) {
      produce(producer, transaction);
    } else if (choice < 8) {
      History.OffsetCommit commit = newOffsetCommit(transaction);
      var group = groups.computeIfAbsent(commit.group(),
          name -> clients.consumer("group.id=" + name).groupMetadata());
      producer.sendOffsetsToTransaction(
          Map.of(commit.partition(), new OffsetAndMetadata(commit.offset())), group);
    } else if (choice < 11) {
      producer.commitTransaction();
      transaction.state = History.State.COMMITTED;
    } else {
      producer.abortTransaction();
      transaction.state = History.State.ABORTED;
    }
  }

  private void produce(Producer<String, String> producer, History.Transaction transaction)
      throws Exception {
    TopicPartition partition = pick(History.PARTITIONS);
    List<Map.Entry<History.Write, Future<RecordMetadata>>> sends = new ArrayList<>();
    for (int count = 1 + random.nextInt(4); count > 0; count--) {
      History.Write write = newWrite(partition, transaction);
      sends.add(Map.entry(write, send(producer, partition, write)));
    }
    for (var send : sends) {
      history.log(partition).acknowledge(send.getValue().get().offset(), send.getKey());
    }
  }

  private void deleteRecords() throws Exception {
    History.Log log = history.log(History.TRIMMED);
    log.start += Math.round(random.nextDouble() * (log.end() - log.start));
    clients.admin().deleteRecords(Map.of(History.TRIMMED, RecordsToDelete.beforeOffset(log.start)))
        .all().get();
  }

  private History.Write newWrite(TopicPartition partition, History.Transaction transaction) {
    boolean tombstone = partition.equals(History.COMPACTED) && random.nextInt(5) == 0;
    String value = tombstone ? null : Long.toHexString(random.nextLong());
    return new History.Write(
        "key-" + random.nextInt(KEYS), value, System.currentTimeMillis(), transaction);
  }

  private History.OffsetCommit newOffsetCommit(History.Transaction transaction) {
    var commit = new History.OffsetCommit(
        pick(History.GROUPS), pick(History.PARTITIONS), history.offsetCommits.size(), transaction);
    history.offsetCommits.add(commit);
    return commit;
  }

  private boolean isOpen(String id) {
    History.Transaction transaction = history.transactions.get(id);
    return transaction != null && transaction.state == History.State.OPEN;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static Future<RecordMetadata> send(Producer<String, String> producer,
      TopicPartition partition, History.Write write) {
    return producer.send(new ProducerRecord<>(
        partition.topic(), partition.partition(), write.timestamp(), write.key(), write.value()));
  }

  private static boolean succeeded(Future<?> request) throws InterruptedException {
    try {
      request.get();
      return true;
    } catch (ExecutionException noResponse) {
      return false;
    }
  }
}

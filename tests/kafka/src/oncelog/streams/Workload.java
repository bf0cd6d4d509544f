package oncelog.streams;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import oncelog.support.Clients;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** Feeds {@link OrdersApplication} and compares its committed output with the expected results. */
final class Workload {
  private static final int CUSTOMERS = 7;
  // A payment follows its order this many orders later, so that joins depend on restored state.
  private static final int PAYMENT_DELAY = 20;
  private static final long EVENT_INTERVAL_MS = 100;
  private static final List<TopicPartition> RESULTS =
      List.of(new TopicPartition("results", 0), new TopicPartition("results", 1));

  private final KafkaProducer<String, String> producer;
  private final KafkaConsumer<String, String> consumer;
  private final long startMs = System.currentTimeMillis() - Duration.ofHours(6).toMillis();
  private final Map<String, Integer> counts = new HashMap<>();
  private final Set<String> missing = new HashSet<>();
  private final List<String> unexpected = new ArrayList<>();
  private final AtomicReference<Exception> sendFailure = new AtomicReference<>();
  private int orders;
  private volatile int received;

  Workload(Clients clients, int replicas) throws Exception {
    for (String topic : List.of("orders", "payments", "results")) {
      clients.createTopic(new NewTopic(topic, RESULTS.size(), (short) replicas));
    }
    producer = clients.producer();
    consumer = clients.consumer("fetch.max.wait.ms=500");
    consumer.assign(RESULTS);
  }

  /** Keeps sending orders and checking results until the condition holds. */
  void runUntil(String description, Callable<Boolean> condition) throws Exception {
    Wait.until(description, () -> {
      step();
      return condition.call();
    });
  }

  /** Sends an order, and checks the results that have arrived. */
  void step() throws Exception {
    sendOrder();
    receive();
  }

  /** Sends an order of each customer, and waits for all results that are due up to them. */
  void awaitProgress() throws Exception {
    for (int index = 0; index < CUSTOMERS; index++) {
      sendOrder();
    }
    Set<String> due = new HashSet<>(missing);
    try {
      runUntil("the results of the first " + orders + " orders", () -> {
        due.retainAll(missing);
        return due.isEmpty() || !unexpected.isEmpty();
      });
    } catch (AssertionError timeout) {
      throw new AssertionError("missing results: " + due, timeout);
    }
  }

  /** Waits for all remaining results without sending more orders. */
  void drain() throws Exception {
    Wait.until("the remaining results", () -> {
      receive();
      return missing.isEmpty() && consumer.endOffsets(RESULTS).entrySet().stream()
          .allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
    });
  }

  /** The results that were duplicates or wrong. */
  List<String> unexpected() {
    return unexpected;
  }

  /** The number of results so far. Any thread may call this. */
  int received() {
    return received;
  }

  void sendOrder() {
    int order = orders++;
    long timestamp = startMs + order * EVENT_INTERVAL_MS;
    long windowStart = timestamp - timestamp % OrdersApplication.WINDOW.toMillis();
    String window = customer(order) + "@" + windowStart;
    send("orders", timestamp, order, customer(order));
    missing.add(window + ": " + counts.merge(window, 1, Integer::sum));
    int paid = order - PAYMENT_DELAY;
    if (paid >= 0) {
      send("payments", timestamp, paid, "$" + paid);
      missing.add(paid + ": " + customer(paid) + " paid $" + paid);
    }
  }

  private void send(String topic, long timestamp, int order, String value) {
    producer.send(new ProducerRecord<>(topic, null, timestamp, "" + order, value),
        (metadata, failure) -> sendFailure.compareAndSet(null, failure));
  }

  private void receive() throws Exception {
    if (sendFailure.get() != null) {
      throw sendFailure.get();
    }
    for (var record : consumer.poll(Duration.ofMillis(10))) {
      String result = record.key() + ": " + record.value();
      received++;
      if (!missing.remove(result)) {
        unexpected.add(result);
      }
    }
  }

  private static String customer(int order) {
    return "customer-" + order % CUSTOMERS;
  }
}

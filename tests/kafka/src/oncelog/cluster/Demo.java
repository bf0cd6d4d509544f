package oncelog.cluster;

import static oncelog.cluster.Node.Kind.ONCELOG;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import oncelog.support.Clients;
import oncelog.support.Sandbox;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;

/** {@code ./run cluster}: a transaction survives the death of its coordinator during the commit. */
public final class Demo {
  private static final String ID = "billing";
  private static final int PARTITIONS = 3;
  private static final int ORDERS = 3000;
  private static final int ORDERS_PER_TRANSACTION = 60;

  private final Cluster cluster;
  private final Clients clients;
  private Consumer<String, String> consumer;
  private Producer<String, String> producer;
  private int processed;

  private Demo(Sandbox box) throws Exception {
    // A session long enough for a busy laptop.
    cluster = new Cluster(box, Cluster.Mode.FULL, ONCELOG, ONCELOG, ONCELOG)
        .set("broker.session.timeout.ms=3000", "replica.lag.time.max.ms=10000");
    cluster.controllers().get(0).useJvm(List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx256m",
        "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp",
        System.getProperty("java.class.path")));
    clients = cluster.clients();
  }

  public static void main(String[] arguments) throws Exception {
    boolean keep = List.of(arguments).equals(List.of("--keep"));
    if (!keep && arguments.length > 0) {
      System.err.println("usage: ./run cluster [--keep]");
      System.exit(2);
    }
    Sandbox box = new Sandbox();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> Utils.closeQuietly(box, "the cluster")));
    try {
      new Demo(box).run(keep);
    } catch (Exception | AssertionError failure) {
      box.keep();
      failure.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  private void run(boolean keep) throws Exception {
    say("1. Starting one Kafka controller and three oncelog brokers in %s", cluster.box().path(""));
    cluster.start();
    say("2. Writing %,d orders. Each topic has %d partitions with 3 replicas", ORDERS, PARTITIONS);
    writeOrders();
    say("3. Turning orders into invoices, up to %d per transaction", ORDERS_PER_TRANSACTION);
    consumer = clients.consumer("group.id=" + ID, "max.poll.records=" + ORDERS_PER_TRANSACTION);
    consumer.subscribe(List.of("orders"));
    producer = clients.transactionalProducer(ID);
    processUntil(ORDERS / 2);
    Node coordinator = killCoordinatorDuringCommit();
    processUntil(ORDERS);
    say("5. Restarting broker %d, which catches up", coordinator.id());
    coordinator.start();
    cluster.settle();
    say("6. Reading the invoices with isolation.level=read_committed");
    checkInvoices();
    clients.close();
    if (keep) {
      say("%nThe cluster is running. Ctrl-C stops it and deletes its data.%nbootstrap.servers=%s",
          cluster.bootstrapServers());
      Thread.currentThread().join();
    }
    System.out.print("7. Stopping the brokers and running `oncelog compare`\n   ");
    Audit.equalReplicas(cluster);
  }

  private void writeOrders() throws Exception {
    cluster.createTopic("orders", cluster.spread(PARTITIONS));
    cluster.createTopic("invoices", cluster.spread(PARTITIONS));
    var orders = clients.producer();
    for (int order = 0; order < ORDERS; order++) {
      orders.send(new ProducerRecord<>("orders", "order-" + order, "" + order));
    }
    orders.flush();
  }

  private void processUntil(int count) throws Exception {
    while (processed < count) {
      writeInvoices();
      producer.commitTransaction();
    }
  }

  /** Begins a transaction with the next orders' invoices and the consumer's new offsets. */
  private void writeInvoices() {
    ConsumerRecords<String, String> orders = consumer.poll(Wait.LIMIT);
    if (orders.isEmpty()) {
      throw new AssertionError("no more orders after " + processed);
    }
    producer.beginTransaction();
    for (var order : orders) {
      producer.send(
          new ProducerRecord<>("invoices", processed++ % PARTITIONS, order.key(), order.value()));
    }
    producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata());
    producer.flush();
  }

  /** Holds back the coordinator's markers, so that it dies between the two phases of the commit. */
  private Node killCoordinatorDuringCommit() throws Exception {
    TopicPartition state = Cluster.partitionOf(Cluster.TRANSACTIONS, ID);
    writeInvoices();
    Node coordinator = cluster.leaderOf(state);
    say("4. After %,d orders, killing the coordinator in the middle of a commit", processed);
    cluster.network().holdRequests(coordinator, cluster.brokers());
    producer.commitTransaction();
    TransactionState stored = transactionState();
    if (stored != TransactionState.PREPARE_COMMIT) {
      throw new AssertionError("the transaction is " + stored + " before the kill");
    }
    say("   broker %d has stored %s, and its markers have not reached the other brokers",
        coordinator.id(), stored);
    coordinator.kill();
    long killed = System.nanoTime();
    cluster.network().healAndDrop();
    say("   kill -9 %d", coordinator.process().pid());
    Wait.until("the end of the commit",
        () -> transactionState() == TransactionState.COMPLETE_COMMIT);
    say("   %.1f s later, broker %d has read %s and completed the commit",
        (System.nanoTime() - killed) / 1e9, cluster.leaderOf(state).id(), state);
    return coordinator;
  }

  private TransactionState transactionState() throws Exception {
    return Cluster.retry(() -> cluster.admin().describeTransactions(List.of(ID)).description(ID))
        .state();
  }

  private void checkInvoices() throws Exception {
    Wait.until("the last markers", () -> transactionState() == TransactionState.COMPLETE_COMMIT);
    Map<String, Integer> copies = new HashMap<>();
    for (int index = 0; index < PARTITIONS; index++) {
      clients.read(new TopicPartition("invoices", index))
          .forEach(invoice -> copies.merge(invoice.key(), 1, Integer::sum));
    }
    int invoices = copies.values().stream().mapToInt(Integer::intValue).sum();
    long missing =
        IntStream.range(0, ORDERS).filter(n -> !copies.containsKey("order-" + n)).count();
    say("   %,d invoices for %,d orders: %d missing, %d repeated", invoices, ORDERS, missing,
        invoices - copies.size());
    if (missing > 0 || invoices != ORDERS) {
      throw new AssertionError("the invoices do not match the orders");
    }
    say("   every result appears exactly once");
  }

  private static void say(String format, Object... arguments) {
    System.out.println(format.formatted(arguments));
  }
}

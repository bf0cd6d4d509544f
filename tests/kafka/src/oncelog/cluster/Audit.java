package oncelog.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import oncelog.support.Child;
import oncelog.support.Clients;
import oncelog.support.Wait;
import org.apache.kafka.common.TopicPartition;

/** The checks of a cluster whose clients have finished. */
public final class Audit {
  private Audit() {}

  /** Runs both checks, which leaves the brokers stopped. */
  public static void all(Cluster cluster) throws Exception {
    cluster.settle();
    noHangingTransaction(cluster);
    equalReplicas(cluster);
  }

  /** No partition has an open transaction, and kafka-transactions.sh find-hanging agrees. */
  static void noHangingTransaction(Cluster cluster) throws Exception {
    Clients clients = cluster.clients();
    for (TopicPartition partition : cluster.view().partitions().keySet()) {
      Wait.until("the end of all transactions in " + partition, () -> Cluster.retry(
          () -> cluster.admin().describeProducers(List.of(partition)).partitionResult(partition))
          .activeProducers().stream()
          .allMatch(producer -> producer.currentTransactionStartOffset().isEmpty()));
      assertEquals(clients.highWatermark(partition), clients.lastStableOffset(partition),
          "last stable offset of " + partition);
    }
    List<Child> searches = new ArrayList<>();
    for (Node broker : cluster.brokers()) {
      searches.add(cluster.box().java("org.apache.kafka.tools.TransactionsCommand",
          "--bootstrap-server", broker.address(),
          "--command-config", broker.clients().writeProperties(cluster.box()),
          "find-hanging", "--broker-id", broker.id(), "--max-transaction-timeout", 0));
    }
    for (Child search : searches) {
      String table = search.await().ok().out();
      assertTrue(table.startsWith("Topic") && table.lines().count() == 1, table);
    }
  }

  /** Stops the brokers. Every two replicas must be identical up to the high watermark. */
  static void equalReplicas(Cluster cluster) throws Exception {
    View view = cluster.view();
    Map<TopicPartition, Long> ends = new HashMap<>();
    for (TopicPartition partition : view.partitions().keySet()) {
      ends.put(partition, cluster.clients().highWatermark(partition));
    }
    cluster.clients().close();
    for (Node broker : cluster.brokers()) {
      broker.stop();
    }
    long batches = 0;
    for (Node broker : cluster.brokers()) {
      cluster.box().oncelog("verify", "--deep", broker.directory()).ok();
      for (Node other : cluster.brokers().subList(broker.id(), cluster.brokers().size())) {
        var shared = new HashMap<>(ends);
        shared.keySet().removeIf(partition ->
            !view.placement(partition).replicas().containsAll(Set.of(broker.id(), other.id())));
        batches += shared.isEmpty() ? 0 : compare(cluster, broker, other, shared);
      }
    }
    System.out.printf("%d partitions have equal replicas: %,d batches%n", ends.size(), batches);
  }

  private static long compare(Cluster cluster, Node broker, Node other,
      Map<TopicPartition, Long> ends) throws Exception {
    String output = cluster.box()
        .oncelog("compare", "--json", broker.directory(), other.directory()).ok().out();
    Map<String, JsonNode> results = new HashMap<>();
    for (String line : output.lines().toList()) {
      JsonNode result = new ObjectMapper().readTree(line);
      if (result.has("sameUntilOffset")) {
        results.put(Path.of(result.get("first").asText()).getFileName().toString(), result);
      }
    }
    long batches = 0;
    for (var end : ends.entrySet()) {
      JsonNode result = results.get(end.getKey().toString());
      assertTrue(result != null && result.get("sameUntilOffset").asLong() >= end.getValue(),
          "%s on %s and %s, up to %d: %s"
              .formatted(end.getKey(), broker, other, end.getValue(), result));
      batches += result.get("batches").asLong();
    }
    return batches;
  }
}

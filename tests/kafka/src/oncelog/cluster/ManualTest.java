package oncelog.cluster;

import static oncelog.cluster.Node.Kind.JAVA;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import oncelog.support.Child;
import oncelog.support.Clients;
import oncelog.support.Kafka;
import oncelog.support.Manual;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs the commands of docs/guides/cluster.md, and the program behind {@code ./run cluster}. */
class ManualTest {
  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  void theDemoGivesEveryResultOnce() throws Exception {
    String output = box.java(Demo.class.getName()).await().ok().out();
    assertTrue(output.contains("3,000 invoices for 3,000 orders: 0 missing, 0 repeated"), output);
  }

  @Test
  @Tag("long")
  void aSingleNodeGrowsIntoANewCluster() throws Exception {
    Serve single = new Serve(box, box.path("data")).start();
    TopicPartition payments = new TopicPartition("payments", 0);
    single.clients().createTopic(payments.topic(), 1);
    single.clients().produce(payments.topic(), "a", "b");
    single.clients().commitOffset("billing", payments, 1);
    single.stop();

    List<String> addresses = List.of(address(), address(), address());
    Manual manual = new Manual(box, "guides/cluster.md", "CONTROLLER=" + address(),
        "BOOTSTRAP=" + String.join(",", addresses));
    String clusterId = "CLUSTER_ID=" + manual.run("1. Choose a cluster id").out().strip();
    manual.start("2. Start a controller", clusterId, "DATA=" + box.path("controller"));
    List<Child> brokers = new ArrayList<>();
    for (String address : addresses) {
      brokers.add(startBroker(manual, clusterId, brokers.size() + 1, address));
    }
    for (Child broker : brokers) {
      broker.awaitOutput("event=serving");
    }
    String description = manual.run("4. Create a topic").out();
    assertEquals(6, description.lines().filter(line -> line.matches(".*Isr: .,.,.\\s.*")).count(),
        description);
    manual.run("Growing from a single node");

    brokers.get(0).stop().ok();
    Clients clients = box.own(new Clients(addresses.get(1)));
    assertEquals(List.of("a", "b"), clients.values(payments.topic()));
    assertEquals(Map.of(payments, 1L), clients.groupOffsets("billing"));
  }

  @Test
  @Tag("long")
  void aBrokerJoinsAndLeavesADefaultJavaCluster() throws Exception {
    Cluster cluster = new Cluster(box, Cluster.Mode.DATA_ONLY, JAVA, JAVA, JAVA);
    Cluster.startAll(cluster.withoutProxies().nodes());
    cluster.createTopic("orders", cluster.spread(1));
    cluster.clients().produce("orders", "a");
    Manual manual = new Manual(box, "guides/cluster.md", "BOOTSTRAP=" + cluster.broker(2).address(),
        "CONTROLLER=" + cluster.controllers().get(0).address());
    Child broker = startBroker(manual, "CLUSTER_ID=" + Kafka.CLUSTER_ID, 4, address());
    broker.awaitOutput("event=serving");
    assertTrue(broker.err().contains("data-only mode"), broker.err());

    TopicPartition orders = new TopicPartition("orders", 0);
    manual.run("Moving partitions", "REPLICAS=4,2,3");
    cluster.await("the move", view -> view.placement(orders).leader() == 4);
    assertEquals(List.of("a"), cluster.clients().values("orders"));
    manual.run("Moving partitions", "REPLICAS=1,2,3");
    Wait.until("the move back", () -> !Files.exists(box.path("broker-4/orders-0")));
    broker.stop().ok();
    manual.run("Removing a broker", "ID=4");
    assertFalse(cluster.admin().describeCluster(new DescribeClusterOptions()
        .includeFencedBrokers(true)).nodes().get().stream().anyMatch(node -> node.id() == 4));
  }

  private Child startBroker(Manual manual, String clusterId, int id, String address)
      throws Exception {
    return manual.start("3. Start the brokers", clusterId, "ID=" + id, "ADDRESS=" + address,
        "DATA=" + box.path("broker-" + id));
  }

  private String address() throws Exception {
    return "127.0.0.1:" + box.port();
  }
}

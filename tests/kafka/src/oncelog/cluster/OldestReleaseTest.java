package oncelog.cluster;

import static oncelog.cluster.Node.Kind.JAVA;

import java.util.List;
import oncelog.support.Release;
import oncelog.support.Wait;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** TLS, SASL, ACLs and faults under three controllers of the oldest supported release. */
@Tag("long")
class OldestReleaseTest extends SecuredClusterTest {
  @Override
  Cluster newCluster(Node.Kind member) throws Exception {
    return new Cluster(BOX, Cluster.Mode.FULL, 3, JAVA, member, member).use(Release.oldest());
  }

  @Test
  void transactionsContinueAfterTheLossOfEachController() throws Exception {
    for (Node controller : cluster.controllers()) {
      controller.kill();
      String topic = "without-" + controller.id();
      cluster.createTopic(topic, List.of(List.of(2, 3, 1)));
      var producer = cluster.clients().transactionalProducer(topic);
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, "a"));
      producer.commitTransaction();
      Wait.until("the marker", () -> cluster.clients().values(topic).equals(List.of("a")));
      controller.start();
      cluster.settle();
    }
  }
}

package oncelog.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import oncelog.support.Clients;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.Manual;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The manual's MirrorMaker 2 procedure. */
@Tag("long")
class MirrorMakerTest {
  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  void copiesCommittedRecordsAndGroupOffsetsFromARunningBroker() throws Exception {
    box.run("mvn", "-q", "-B", "-f", Env.source().resolve("tests/kafka/mirror-maker.xml"),
        "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies",
        "-DoutputDirectory=" + box.path("libs")).ok();
    var orders = new TopicPartition("orders", 0);
    Serve source = new Serve(box, box.path("data")).start();
    source.clients().createTopic("orders", 1);
    var producer = source.clients().transactionalProducer("shop");
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("orders", "aborted")).get();
    producer.abortTransaction();
    source.clients().produce("orders", "a", "b");
    source.clients().commitOffset("billing", orders, source.clients().highWatermark(orders));
    Kafka kafka = new Kafka(box, box.path("kafka1"), "broker.session.timeout.ms=20000");
    Kafka.startAll(kafka, kafka.addBroker(2, box.path("kafka2")));
    Clients cluster = kafka.clients();

    Manual manual = new Manual(box, "guides/migration.md",
        "SOURCE=" + source.address(), "BOOTSTRAP=" + kafka.address());
    manual.addScript("connect-mirror-maker.sh",
        List.of("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", "libs/*"),
        "org.apache.kafka.connect.mirror.MirrorMaker");
    manual.start("MirrorMaker 2");
    Wait.until("the group's offset", () -> cluster.groupOffsets("billing").containsKey(orders));
    source.clients().produce("orders", "c");
    Wait.until("the new record", () -> cluster.highWatermark(orders) >= 3);

    assertEquals(List.of("a", "b", "c"), cluster.values("orders"));
    assertTrue(cluster.groupOffsets("billing").get(orders) <= 2);
  }
}

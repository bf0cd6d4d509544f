package oncelog.alternation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import oncelog.support.Kafka;
import oncelog.support.Outcome;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Kafka must not open a directory whose journal has records that the segments lack. */
class JournalGuardTest {
  private static final String GUARD = "run_oncelog_recover_first";

  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  void kafkaStartsOnlyAfterRecoverAndThenHasEveryAcknowledgedRecord() throws Exception {
    Kafka kafka = new Kafka(box, box.path("data")).start();
    Path data = kafka.directory();
    kafka.clients().createTopic("orders", 1, "segment.ms=100");
    kafka.clients().produce("orders", "from Kafka");
    kafka.stop();
    List<String> acknowledged = new ArrayList<>(List.of("from Kafka"));

    Serve serve = new Serve(box, data, "--commit", "journal").start();
    Wait.until("a journal", () -> Files.exists(data.resolve("oncelog.journal")));
    var producer = serve.clients().producer("linger.ms=0");
    for (int index = 0; index < 300; index++) {
      String value = "record " + index;
      producer.send(new ProducerRecord<>("orders", 0, null, value)).get();
      acknowledged.add(value);
    }
    serve.kill();
    serve.clients().close();

    // Kafka's checkpointed high watermark may be older than the records.
    Outcome consumed =
        box.oncelog("consume", data.resolve("orders-0"), "--high-watermark", 1000).ok();
    assertEquals(acknowledged, consumed.out().lines().toList());
    Outcome refused = kafka.startAndAwaitExit();
    assertNotEquals(0, refused.status());
    assertTrue(refused.err().contains(GUARD), refused.err());

    box.oncelog("recover", data).ok();

    assertFalse(Files.exists(data.resolve(GUARD)));
    assertEquals(acknowledged, kafka.start().clients().values("orders"));
  }
}

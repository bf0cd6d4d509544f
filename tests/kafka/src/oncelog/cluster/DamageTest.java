package oncelog.cluster;

import static oncelog.cluster.Node.Kind.JAVA;
import static oncelog.cluster.Node.Kind.ONCELOG;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import oncelog.cluster.Cluster.Mode;
import oncelog.support.Env;
import oncelog.support.Sandbox;
import oncelog.support.Wait;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Produces the table of docs/guides/cluster.md#results-by-kind-of-damage. Each kind of damage has
 * a topic, which broker 1 leads.
 */
class DamageTest {
  private static final List<String> KEYS = IntStream.range(0, 25).mapToObj(i -> "k" + i).toList();

  @RegisterExtension final Sandbox box = new Sandbox();
  private Cluster cluster;

  @Test
  void oncelogRepairsEveryKind() throws Exception {
    assertEquals(documented(2), outcomes(ONCELOG, Wait.LIMIT));
  }

  @Test
  @Tag("long")
  void kafkaBehavesAsDocumented() throws Exception {
    assertEquals(documented(3), outcomes(JAVA, Duration.ofSeconds(10)));
  }

  /** With a minimum ISR of 1, the controller knows no other replica that it could elect. */
  @Test
  @Tag("long")
  void anEmptyLastLeaderPassesItsLeadershipOn() throws Exception {
    cluster = new Cluster(box, Mode.FULL, ONCELOG, ONCELOG, JAVA).start();
    cluster.createTopic("t", List.of(List.of(1, 2, 3)), "min.insync.replicas=1");
    cluster.broker(2).stop();
    cluster.clients().produce("t", "kept");
    cluster.broker(3).stop();
    cluster.broker(1).kill();
    cluster.broker(1).wipe();
    Cluster.startAll(cluster.brokers());
    cluster.settle();
    assertEquals(List.of("kept"), cluster.clients().values("t"));
  }

  private static Map<String, String> documented(int column) throws IOException {
    List<String> lines = Files.readAllLines(Env.source().resolve("docs/guides/cluster.md"));
    Map<String, String> cells = new LinkedHashMap<>();
    for (Damage damage : Damage.ALL) {
      lines.stream().filter(line -> line.startsWith("| " + damage.name() + " |"))
          .forEach(line -> cells.put(damage.name(), line.split("\\|")[column].trim()));
    }
    return cells;
  }

  private Map<String, String> outcomes(Node.Kind kind, Duration patience) throws Exception {
    cluster = new Cluster(box, Mode.FULL, kind, kind, kind)
        .set("log.scrub.interval.ms=3000", "broker.session.timeout.ms=6000").start();
    fill();
    cluster.settle();
    cluster.broker(1).stop();
    for (Damage damage : Damage.ALL) {
      damage.action().apply(directory(1, damage));
    }
    cluster.broker(1).start();
    Wait.within(patience, () -> {
      Cluster.retry(() -> cluster.admin().electLeaders(ElectionType.PREFERRED, null).partitions());
      View view = cluster.view();
      return Damage.ALL.stream().allMatch(it -> view.placement(partition(it)).leader() == 1);
    });
    Map<String, String> outcomes = new LinkedHashMap<>();
    for (Damage damage : Damage.ALL) {
      outcomes.put(damage.name(), outcome(damage, patience));
    }
    cluster.broker(1).stop();
    for (Damage damage : Damage.ALL) {
      if (!KEYS.equals(consume(damage, patience))) {
        outcomes.put(damage.name(), "the other replicas lose records");
      }
    }
    return outcomes;
  }

  /** An aborted record, and then committed ones in three segments. */
  private void fill() throws Exception {
    for (Damage damage : Damage.ALL) {
      cluster.createTopic(damage.topic(), List.of(List.of(1, 2, 3)), "segment.bytes=1048576");
    }
    try (var producer = cluster.clients().transactionalProducer("filler")) {
      producer.beginTransaction();
      Damage.ALL.forEach(it -> producer.send(new ProducerRecord<>(it.topic(), "aborted", "")));
      producer.flush();
      producer.abortTransaction();
      producer.beginTransaction();
      String value = "x".repeat(100_000);
      for (String key : KEYS) {
        Damage.ALL.forEach(it -> producer.send(new ProducerRecord<>(it.topic(), key, value)));
        producer.flush();
      }
      producer.commitTransaction();
    }
    for (Damage damage : Damage.ALL) {
      Wait.until("the commit marker",
          () -> cluster.clients().lastStableOffset(partition(damage)) > KEYS.size());
    }
  }

  private String outcome(Damage damage, Duration patience) throws Exception {
    List<String> keys = consume(damage, patience);
    if (!KEYS.equals(keys)) {
      return keys == null ? "consumers are stuck"
          : keys.contains("aborted") ? "consumers get aborted records" : "consumers skip records";
    }
    return Wait.within(patience, () -> isRestored(damage)) ? "no harm" : "the replica stays bad";
  }

  private boolean isRestored(Damage damage) throws Exception {
    try {
      return cluster.view().placement(partition(damage)).isComplete()
          && Arrays.equals(batches(1, damage), batches(2, damage));
    } catch (IOException beingReplaced) {
      return false;
    }
  }

  /** Null if the consumer fails, or does not reach the last record. */
  private List<String> consume(Damage damage, Duration patience) throws Exception {
    List<String> keys = new ArrayList<>();
    try (var consumer = cluster.clients().consumer("isolation.level=read_committed",
        "auto.offset.reset=earliest", "fetch.max.wait.ms=10")) {
      consumer.assign(List.of(partition(damage)));
      return Wait.within(patience, () -> {
        consumer.poll(Duration.ofMillis(100)).forEach(record -> keys.add(record.key()));
        return keys.contains(KEYS.getLast());
      }) ? keys : null;
    } catch (KafkaException | IllegalStateException failure) {
      return null;
    }
  }

  private byte[] batches(int broker, Damage damage) throws IOException {
    var bytes = new ByteArrayOutputStream();
    for (Path segment : Damage.segments(directory(broker, damage))) {
      Files.copy(segment, bytes);
    }
    return bytes.toByteArray();
  }

  private Path directory(int broker, Damage damage) {
    return cluster.broker(broker).directory().resolve(partition(damage).toString());
  }

  private static TopicPartition partition(Damage damage) {
    return new TopicPartition(damage.topic(), 0);
  }
}

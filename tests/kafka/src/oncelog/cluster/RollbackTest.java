package oncelog.cluster;

import static oncelog.cluster.Node.Kind.ONCELOG;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import oncelog.support.Broker;
import oncelog.support.Clients;
import oncelog.support.Env;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Settings;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Aged brokers go to the program {@code ONCELOG_PREVIOUS} and back, under load. */
@Tag("long")
@EnabledIfEnvironmentVariable(named = "ONCELOG_PREVIOUS", matches = ".+")
class RollbackTest {
  private static final Pattern TROUBLE = Pattern.compile("event=(damaged|replica_damaged|repair_"
      + "|remote_diverged|remote_failed|retention_disabled)|corrupt|unknown version");
  private static final String[] QUICK = {
    "log.retention.check.interval.ms=500", "log.cleaner.backoff.ms=500",
    "remote.log.manager.task.interval.ms=500", "remote.log.storage.system.enable=true"};
  private static final Map<String, List<String>> AGED = Map.of(
      "expiring", List.of("retention.ms=" + Duration.ofDays(20).toMillis()),
      "compacted", List.of("cleanup.policy=compact", "min.cleanable.dirty.ratio=0"),
      "tiered", List.of("retention.ms=-1", "remote.storage.enable=true", "local.retention.ms=1"));

  @RegisterExtension
  final Sandbox box = new Sandbox();

  private final List<Path> programs =
      List.of(Env.source().resolve(System.getenv("ONCELOG_PREVIOUS")), Env.program());
  private final List<String> kept = new ArrayList<>();
  private Clients clients;
  private Load load;

  @Test
  void singleNodeKeepsEveryRecord() throws Exception {
    List<String> options = new ArrayList<>();
    for (String setting : settings()) {
      options.addAll(List.of("--override", setting));
    }
    Serve node = new Serve(box, box.path("data"), options.toArray(String[]::new)).start();
    clients = node.clients();
    age(1);
    clients.createTopic(Load.TOPIC, Load.PARTITIONS);
    load = new Load(box, clients, new Random(Env.seed(1)));
    work();

    for (boolean kills : List.of(false, true)) {
      for (Path program : programs) {
        end(node, kills);
        node.useProgram(program);
        node.start();
        work();
      }
    }

    load.finish();
    end(node, false);
    box.oncelog("verify", "--deep", node.directory()).ok();
  }

  @Test
  void clusterKeepsEveryRecordWithoutRepair() throws Exception {
    Cluster cluster = new Cluster(box, Cluster.Mode.FULL, ONCELOG, ONCELOG, ONCELOG)
        .withoutProxies().set(settings())
        .set("broker.session.timeout.ms=6000", "replica.lag.time.max.ms=10000").start();
    clients = cluster.clients();
    age(3);
    load = new Load(cluster, new Random(Env.seed(1)));
    work();

    for (Path program : programs) {
      for (Node broker : cluster.brokers()) {
        replace(cluster, List.of(broker), program, broker.id() == 2);
      }
    }
    for (Path program : programs) {
      replace(cluster, cluster.brokers(), program, false);
    }

    load.finish();
    Audit.equalReplicas(cluster);
    for (Node broker : cluster.brokers()) {
      assertNoTrouble(broker);
    }
  }

  private String[] settings() throws Exception {
    return Settings.join(
        QUICK, "remote.storage.url=file://" + Files.createDirectory(box.path("bucket")));
  }

  /** Each topic loses local records, and keeps some that the default retention would delete. */
  private void age(int replicas) throws Exception {
    for (var topic : AGED.entrySet()) {
      var config = Settings.parse(topic.getValue().toArray(String[]::new));
      config.put("segment.ms", "" + Duration.ofHours(1).toMillis());
      clients.createTopic(new NewTopic(topic.getKey(), 1, (short) replicas).configs(config));
    }
    send("first", 30, "expiring", "compacted");
    sendKept("first", 12);
    send("second", 12, "compacted");
    sendKept("second", 11);
    sendKept("third", 10);
    for (String topic : AGED.keySet()) {
      Wait.until("the cleanup of " + topic, () -> clients.values(topic).equals(kept));
    }
  }

  private void send(String value, int ageDays, String... topics) throws Exception {
    long time = System.currentTimeMillis() - Duration.ofDays(ageDays).toMillis();
    try (var producer = clients.producer()) {
      for (String topic : topics) {
        producer.send(new ProducerRecord<>(topic, 0, time, value, value)).get();
      }
    }
  }

  private void sendKept(String value, int ageDays) throws Exception {
    send(value, ageDays, AGED.keySet().toArray(String[]::new));
    kept.add(value);
  }

  /** Waits for every client, an upload and its local deletion, and reads the aged topics. */
  private void work() throws Exception {
    long goal = load.progress() + 2;
    sendKept("record-" + kept.size(), 10);
    Wait.until("progress of all clients", () -> load.progress() >= goal);
    var tiered = new TopicPartition("tiered", 0);
    Wait.until("local retention", () -> kept.size() == Cluster.retry(() -> clients.admin()
        .listOffsets(Map.of(tiered, OffsetSpec.earliestLocal())).partitionResult(tiered)).offset());
    for (String topic : AGED.keySet()) {
      assertEquals(kept, clients.values(topic), topic);
    }
  }

  private void replace(Cluster cluster, List<Node> brokers, Path program, boolean kills)
      throws Exception {
    for (Node broker : brokers) {
      end(broker, kills);
      broker.useProgram(program);
    }
    Cluster.startAll(brokers);
    cluster.settle();
    work();
  }

  private static void end(Broker broker, boolean kills) throws Exception {
    if (kills) {
      broker.kill();
    } else {
      broker.stop();
    }
    assertNoTrouble(broker);
  }

  private static void assertNoTrouble(Broker broker) throws Exception {
    assertEquals(List.of(), broker.log().lines().filter(TROUBLE.asPredicate()).toList());
  }
}

package oncelog.topics;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.RawClient;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Sends the same requests to Kafka and to oncelog and compares the responses field by field. */
class RequestComparisonTest {
  @RegisterExtension static final Sandbox BOX = new Sandbox();

  /** Background deletion is off, because its timing would show in the responses. */
  private static final String[] SETTINGS = {"node.id=1", "log.cleaner.enable=false",
    "log.retention.check.interval.ms=86400000", "offsets.retention.check.interval.ms=86400000",
    "log.retention.ms=3600000000", "offset.metadata.max.bytes=20"};
  private static final Set<ApiKeys> METADATA_CHANGES = Set.of(ApiKeys.CREATE_TOPICS,
      ApiKeys.DELETE_TOPICS, ApiKeys.CREATE_PARTITIONS, ApiKeys.ALTER_CONFIGS,
      ApiKeys.INCREMENTAL_ALTER_CONFIGS);
  private static final String BARRIER = "barrier";

  private static Kafka kafka;
  private static RawClient expected;
  private static RawClient actual;
  private static int barriers;

  private final List<String> differences = new ArrayList<>();

  @BeforeAll
  static void startBrokers() throws Exception {
    kafka = new Kafka(BOX, BOX.path("kafka"), SETTINGS).set("log.initial.task.delay.ms=86400000",
        "offsets.topic.num.partitions=1", "group.coordinator.append.linger.ms=0",
        "broker.session.timeout.ms=600000");
    // This feature would add a dynamic default for min.insync.replicas.
    kafka.format("--feature", "eligible.leader.replicas.version=0").start();
    kafka.clients().createTopic(BARRIER, 1);
    kafka.clients().commitOffset(BARRIER, new TopicPartition(BARRIER, 0), 0);
    Path file = Files.write(BOX.path("server.properties"), List.of(SETTINGS));
    Serve serve = new Serve(BOX, BOX.path("oncelog"), "--config", file.toString()).start();
    expected = BOX.own(new RawClient(kafka));
    actual = BOX.own(new RawClient(serve));
  }

  @AfterEach
  void reportDifferences() {
    assertTrue(differences.isEmpty(), () -> "\n" + String.join("\n", differences));
  }

  @Test
  void everyTopicSettingAcceptsTheSameValues() throws Exception {
    List<String> values = List.of("", " ", "-3", "-2", "-1", "0", "1", " 4 ", "+9", "010", "18",
        "23", "0.25", "1e0", "0x10", "1048575", "1048576", "2147483647", "2147483648",
        "9223372036854775807", "9223372036854775808", "true", " FALSE", "yes", "compact",
        "Compact", "delete , compact", "delete,delete", "delete,", "zstd", " gzip ", "none",
        "LogAppendTime", "createtime", "*", "0:1, 1:1", "0:", "*,0:1");
    List<String> names = new ArrayList<>(LogConfig.nonInternalConfigNames());
    names.addAll(List.of("message.format.version", "producer.id.expiration.ms"));
    for (String name : names) {
      var request = new CreateTopicsRequestData().setValidateOnly(true);
      for (String value : values) {
        var topic = new CreatableTopic().setName("value" + values.indexOf(value))
            .setNumPartitions(1).setReplicationFactor((short) 1);
        topic.configs().add(new CreatableTopicConfig().setName(name).setValue(value));
        request.topics().add(topic);
      }
      var ofKafka = ((CreateTopicsResponseData) expected.call(request, 6)).topics();
      var ofOncelog = ((CreateTopicsResponseData) actual.call(request, 6)).topics();
      for (String value : values) {
        String topic = "value" + values.indexOf(value);
        for (var results : List.of(ofKafka, ofOncelog)) {
          results.find(topic).configs().removeIf(config -> !config.name().equals(name));
        }
        compare(name + "='" + value + "'", ofKafka.find(topic), ofOncelog.find(topic));
      }
    }
  }

  @Test
  void seededRequestsGetTheSameResponses() throws Exception {
    runSeeds(Env.seed(1), Env.number("ONCELOG_SEEDS", 5));
  }

  @Test
  @Tag("long")
  void manySeededRequestsGetTheSameResponses() throws Exception {
    runSeeds(Env.seed(1) + 1_000_000, 30);
  }

  private void runSeeds(long first, long count) throws Exception {
    long now = System.currentTimeMillis();
    for (long seed = first; seed < first + count; seed++) {
      var forKafka = new RandomRequests(seed, now, expected);
      var forOncelog = new RandomRequests(seed, now, actual);
      for (int step = 0; step < 300; step++) {
        RandomRequests.Request request = forKafka.next();
        ApiMessage response = expected.call(request.body(), request.version());
        boolean isDryRun =
            request.body() instanceof CreateTopicsRequestData create && create.validateOnly();
        if (isDryRun) {
          // Kafka returns ids that no topic will have.
          ((CreateTopicsResponseData) response).topics().forEach(t -> t.setTopicId(Uuid.ZERO_UUID));
        }
        ApiMessage own = actual.call(forOncelog.next().body(), request.version());
        if (!findsDeletedRecord(request.body(), response)) {
          compare("seed " + seed + " step " + step + ": " + request, response, own);
        }
        if (METADATA_CHANGES.contains(ApiKeys.forId(response.apiKey()))
            && response.toString().contains("errorCode=0")) {
          awaitMetadata();
        }
      }
    }
  }

  /** Whether Kafka answered a max-timestamp lookup with an offset below the log start. */
  private static boolean findsDeletedRecord(ApiMessage request, ApiMessage response)
      throws Exception {
    if (!(request instanceof ListOffsetsRequestData lookup)) {
      return false;
    }
    long timestamp = lookup.topics().get(0).partitions().get(0).timestamp();
    var topic = ((ListOffsetsResponseData) response).topics().get(0);
    var found = topic.partitions().get(0);
    var partition = new TopicPartition(topic.name(), found.partitionIndex());
    return timestamp == ListOffsetsRequest.MAX_TIMESTAMP && found.offset() >= 0
        && found.offset() < kafka.clients().logStartOffset(partition);
  }

  private void compare(String request, Message ofKafka, Message ofOncelog) throws Exception {
    List<String> onlyKafka = Responses.facts(ofKafka);
    List<String> onlyOncelog = new ArrayList<>();
    for (String fact : Responses.facts(ofOncelog)) {
      if (!onlyKafka.remove(fact)) {
        onlyOncelog.add(fact);
      }
    }
    if (!onlyKafka.isEmpty() || !onlyOncelog.isEmpty()) {
      differences.add(request + "\n  Kafka:   " + onlyKafka + "\n  oncelog: " + onlyOncelog);
    }
  }

  /**
   * Kafka applies a change after it responds. A change becomes visible when the broker starts to
   * apply it, so earlier ones are complete once two later ones have become visible in turn.
   */
  private static void awaitMetadata() throws Exception {
    Admin admin = kafka.clients().admin();
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, BARRIER);
    for (int i = 0; i < 2; i++) {
      var entry = new ConfigEntry("retention.ms", Integer.toString(++barriers));
      admin.incrementalAlterConfigs(
          Map.of(topic, List.of(new AlterConfigOp(entry, AlterConfigOp.OpType.SET)))).all().get();
      Wait.until("Kafka applies its metadata", () -> entry.value().equals(
          admin.describeConfigs(List.of(topic)).all().get().get(topic).get(entry.name()).value()));
    }
  }
}

package oncelog.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import oncelog.support.Acls;
import oncelog.support.Broker;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;

/**
 * Runs the scenario of each API in protocol.yaml in every version that the broker offers.
 *
 * <p>{@code ONCELOG_WRITE_CORPUS=1} saves the requests as the fuzzer's seeds. The C++ tests check
 * that the broker decodes and re-encodes those to the same bytes.
 */
class ProtocolVersionsTest {
  private record Versions(short lowest, short highest) {}

  // tests/tools/broker/fuzz_placeholders.h replaces these ids with the fuzzed broker's own.
  private static final long CORPUS_PRODUCER = 0x70726f6475636572L; // "producer"
  private static final Map<String, Object> CORPUS_VALUES = Map.of("name", "orders",
      "topicId", "b3JkZXJzLXRvcGljLWlkIQ", "producer", CORPUS_PRODUCER);
  private static final String CORPUS_MEMBER = "one-00000000-00000000-00000000-00000000";

  @RegisterExtension final Sandbox box = new Sandbox();
  private final Map<String, Versions> offered = new TreeMap<>();
  private final Set<Object> fieldsReceived = new HashSet<>();
  private final ByteArrayOutputStream requests = new ByteArrayOutputStream();
  private Map<String, List<Map<String, Object>>> scenarios;
  private Broker broker;
  private Connection connection;

  private void readScenariosAndOfferedVersions(boolean hasAuthorizer) throws Exception {
    LoaderOptions options = new LoaderOptions();
    options.setMaxAliasesForCollections(1000);
    try (InputStream text = getClass().getResourceAsStream("/protocol.yaml")) {
      scenarios = new Yaml(options).load(text);
    }
    scenarios.values().forEach(steps ->
        steps.removeIf(step -> step.get("authorizer") instanceof Boolean needed
            && needed != hasAuthorizer));
    connect(new Serve(box, box.path("data"), Stream.of(settings(hasAuthorizer))
        .map(setting -> "--override=" + setting).toArray(String[]::new)));
    Map<?, ?> response = connection.call("API_VERSIONS", (short) 0, Map.of());
    for (Object entry : (List<?>) response.get("api_keys")) {
      Map<?, ?> api = (Map<?, ?>) entry;
      offered.put(ApiMessageType.fromApiKey((Short) api.get("api_key")).name(),
          new Versions((Short) api.get("min_version"), (Short) api.get("max_version")));
    }
  }

  private static String[] settings(boolean hasAuthorizer) {
    return hasAuthorizer
        ? new String[] {Acls.AUTHORIZER, "super.users=User:ANONYMOUS"} : new String[0];
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyOfferedVersionAgreesWithKafkaClients(boolean hasAuthorizer) throws Exception {
    readScenariosAndOfferedVersions(hasAuthorizer);
    assertAll(offered.keySet().stream().map(api -> () -> {
      fieldsReceived.clear();
      requests.reset();
      runInEveryVersion(api);
      Set<Object> unchecked = new HashSet<>();
      scenarios.get(api).stream().filter(step -> api.equals(step.getOrDefault("api", api)))
          .forEach(step -> collectNames(step.get("expect"), unchecked));
      unchecked.removeAll(fieldsReceived);
      assertEquals(Set.of(), unchecked, "expected fields that no version of " + api + " returned");
      if (hasAuthorizer && Env.number("ONCELOG_WRITE_CORPUS", 0) == 1) {
        if (api.equals("PRODUCE")) {
          addTransactionalSeeds();
        }
        String file = "fuzz/corpus/fuzz_broker/java_" + api.toLowerCase(Locale.ROOT);
        Files.write(Env.source().resolve(file), requests.toByteArray());
      }
    }));
    assertEquals(scenarios.keySet(), offered.keySet());
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void kafkaMeetsTheSameExpectations(boolean hasAuthorizer) throws Exception {
    readScenariosAndOfferedVersions(hasAuthorizer);
    connect(new Kafka(box, box.path("kafka"), "log.retention.ms=-1").set(settings(hasAuthorizer)));
    // Kafka creates its internal topics on first use.
    broker.clients().transactionalProducer("first");
    broker.clients().groupOffsets("first");
    assertAll(offered.keySet().stream().map(api -> () -> runInEveryVersion(api)));
  }

  /** The latest version comes first, because it adds the partition to the transaction. */
  private void addTransactionalSeeds() throws Exception {
    int sequence = 0;
    for (short version = offered.get("PRODUCE").highest(); version >= 10; version--) {
      var batch = MemoryRecords.withTransactionalRecords(Compression.NONE, CORPUS_PRODUCER,
          (short) 0, sequence++, new SimpleRecord(0, new byte[] {'k'}, new byte[] {'v'}));
      var partition = Map.of("index", 0, "records", ISO_8859_1.decode(batch.buffer()).toString());
      requests.write(connection.encode("PRODUCE", version,
          Map.of("transactional_id", "orders", "acks", -1, "timeout_ms", 60_000, "topic_data",
              List.of(Map.of("name", "orders", "partition_data", List.of(partition))))));
    }
  }

  private void connect(Broker target) throws Exception {
    broker = target.start();
    connection = box.own(new Connection(broker.port()));
  }

  private void runInEveryVersion(String api) throws Exception {
    var record = new SimpleRecord(1_700_000_000_000L, new byte[] {'k'}, new byte[] {'v'});
    var keyless = new SimpleRecord(1_700_000_000_009L, new byte[] {'w'});
    var batch = MemoryRecords.withRecords(0L, Compression.NONE, 0, record, keyless, record);
    var idempotent = MemoryRecords.withIdempotentRecords(Compression.NONE, 9, (short) 4, 0, record);
    Variables common = new Variables(Map.of("port", broker.port(), "directory", broker.directory(),
        "node", broker instanceof Kafka ? 1 : 0, "batchSize", batch.sizeInBytes(),
        "batch", ISO_8859_1.decode(batch.buffer()).toString(),
        "idempotentBatch", ISO_8859_1.decode(idempotent.buffer()).toString()));
    Versions versions = offered.get(api);
    for (short version = versions.lowest(); version <= versions.highest(); version++) {
      if (broker instanceof Kafka && Connection.isLegacy(api, version)) {
        continue;
      }
      Variables variables = common.with(Map.of("name", api + "-" + version, "member", ""));
      for (Map<String, Object> step : scenarios.get(api)) {
        boolean applies = broker instanceof Serve || !step.containsKey("differs");
        if (applies && version >= (int) step.getOrDefault("from", 0)) {
          runStep(api, version, step, variables);
        }
      }
    }
  }

  private void runStep(String testedApi, short testedVersion, Map<String, Object> step,
      Variables variables) throws Exception {
    String api = (String) step.getOrDefault("api", testedApi);
    short version = api.equals(testedApi) ? testedVersion : offered.get(api).highest();
    if (api.equals(testedApi)) {
      String member = variables.substitute("$member").equals("") ? "" : CORPUS_MEMBER;
      Variables placeholders = variables.with(CORPUS_VALUES).with(Map.of("member", member));
      requests.write(connection.encode(api, version, placeholders.substitute(step.get("send"))));
    }
    Object request = variables.substitute(step.get("send"));
    AtomicReference<Object> response = new AtomicReference<>();
    // Kafka applies metadata changes after it has acknowledged them.
    boolean matches = Wait.within(broker instanceof Kafka ? Wait.LIMIT : Duration.ZERO, () -> {
      response.set(connection.call(api, version, request));
      return variables.match(step.get("expect"), response.get());
    });
    assertTrue(matches, () -> "%s v%d, step %s: expected %s, got %s".formatted(
        testedApi, testedVersion, api, step.get("expect"), response).replaceAll("\\P{Print}", "."));
    collectNames(response.get(), fieldsReceived);
  }

  private static void collectNames(Object value, Set<Object> names) {
    if (value instanceof Map<?, ?> fields) {
      names.addAll(fields.keySet());
      fields.values().forEach(item -> collectNames(item, names));
    } else if (value instanceof List<?> items) {
      items.forEach(item -> collectNames(item, names));
    }
  }
}

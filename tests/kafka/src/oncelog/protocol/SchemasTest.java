package oncelog.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.zip.ZipFile;
import oncelog.support.Env;
import oncelog.support.Release;
import oncelog.support.Sandbox;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares oncelog's tables of APIs and records with the schemas in Kafka's jars. */
class SchemasTest {
  private static final ObjectMapper JSON =
      new ObjectMapper().enable(JsonParser.Feature.ALLOW_COMMENTS);
  private static final Pattern API = Pattern.compile(
      "Api(Range \\w+)?\\{ *(\\d+), *(?:\"(\\w+)\", *)?(\\d+), *(\\d+), *(\\w+)");
  /** Java brokers send these to other brokers. Followers use their latest version unasked. */
  private static final Set<String> FROM_BROKERS = Set.of("Fetch", "ListOffsets",
      "OffsetForLeaderEpoch", "WriteTxnMarkers", "AddPartitionsToTxn", "FindCoordinator");

  @RegisterExtension final Sandbox box = new Sandbox();
  private final List<JsonNode> schemas = new ArrayList<>();

  @Test
  void theCurrentRelease() throws Exception {
    compare(List.of(System.getProperty("java.class.path").split(File.pathSeparator)));
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("oncelog.support.Release#supported")
  void everyRelease(Release release) throws Exception {
    compare(release.jars());
  }

  private void compare(List<String> jars) throws Exception {
    for (String jar : jars) {
      if (jar.matches(".*/kafka-(clients|metadata|group-coordinator)-[0-9.]+jar")) {
        try (ZipFile zip = new ZipFile(jar)) {
          for (var entry : zip.stream().filter(it -> it.getName().endsWith(".json")).toList()) {
            schemas.add(JSON.readTree(zip.getInputStream(entry)));
          }
        }
      }
    }
    compareApis();
    compareMetadataRecords();
    compareGroupRecords();
  }

  private List<JsonNode> ofType(String type) {
    return schemas.stream().filter(schema -> schema.path("type").asText().equals(type)).toList();
  }

  private static List<Integer> stableVersions(JsonNode schema) {
    List<Integer> all = IntStream.range(0, 100)
        .filter(version -> SchemaSample.includes(schema.get("validVersions"), version))
        .boxed().toList();
    return schema.path("latestVersionUnstable").asBoolean() ? all.subList(0, all.size() - 1) : all;
  }

  /** The versions that the broker sends are visible only in its source. */
  private void compareApis() throws IOException {
    StringBuilder source = new StringBuilder();
    try (var files = Files.walk(Env.source().resolve("tools/broker"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        source.append(Files.readString(file));
      }
    }
    Map<Integer, JsonNode> requests = new HashMap<>();
    ofType("request").forEach(schema -> requests.put(schema.get("apiKey").asInt(), schema));
    var rows = API.matcher(source).results().toList();
    assertTrue(rows.size() > 75, "found only " + rows.size() + " APIs");
    for (var row : rows) {
      JsonNode schema = requests.get(Integer.valueOf(row.group(2)));
      List<Integer> theirs = stableVersions(schema);
      List<Integer> common = theirs.stream().filter(version -> Integer.parseInt(row.group(4))
          <= version && version <= Integer.parseInt(row.group(5))).toList();
      for (int version : common) {
        assertEquals(SchemaSample.includes(schema.get("flexibleVersions"), version),
            row.group(6).matches("\\d+") && version >= Integer.parseInt(row.group(6)), row.group());
      }
      if (row.group(1) != null) {
        assertNotEquals(List.of(), common, row.group());
      } else {
        assertEquals(schema.get("name").asText(), row.group(3) + "Request");
        assertTrue(!FROM_BROKERS.contains(row.group(3))
            || common.contains(Collections.max(theirs)), row.group());
      }
    }
  }

  private void compareMetadataRecords() throws Exception {
    List<SimpleRecord> records = new ArrayList<>();
    List<Object> expected = new ArrayList<>();
    for (JsonNode schema : ofType("metadata")) {
      for (int version : stableVersions(schema)) {
        ByteBuffer value = ByteBuffer.allocate(1000)
            .put(new byte[] {1, (byte) schema.get("apiKey").asInt(), (byte) version});
        expected.add(new SchemaSample(schema, version).write(value));
        records.add(new SimpleRecord(0, null, value.flip()));
      }
    }
    assertTrue(records.size() > 30, "found only " + records.size() + " metadata records");
    assertDumped("__cluster_metadata", records, expected);
  }

  /** Kafka 3.9 has no such schemas, and does not write these records. */
  private void compareGroupRecords() throws Exception {
    List<SimpleRecord> records = new ArrayList<>();
    List<Object> expected = new ArrayList<>();
    for (JsonNode schema : ofType("coordinator-value")) {
      if (schema.get("name").asText().startsWith("ConsumerGroup")) {
        assertEquals(List.of(0), stableVersions(schema));
        int type = schema.get("apiKey").asInt();
        ByteBuffer key = ByteBuffer.wrap(new byte[] {0, (byte) type, 0, 1, 'g', 0, 1, 'm'}, 0,
            Set.of(3, 4, 6).contains(type) ? 5 : 8);
        ByteBuffer value = ByteBuffer.allocate(1000).putShort((short) 0);
        expected.add(new SchemaSample(schema, 0).write(value));
        records.add(new SimpleRecord(0, key, value.flip()));
      }
    }
    if (!ofType("coordinator-value").isEmpty()) {
      assertEquals(7, records.size());
      assertDumped("__consumer_offsets", records, expected);
    }
  }

  private void assertDumped(String topic, List<SimpleRecord> records, List<Object> expected)
      throws Exception {
    Path segment = Files.createDirectory(box.path(topic + "-0")).resolve("0".repeat(20) + ".log");
    Files.write(segment, Utils.toArray(MemoryRecords
        .withRecords(Compression.NONE, records.toArray(SimpleRecord[]::new)).buffer()));
    String json = box.oncelog("dump", "--json", "--records", segment).ok().out();
    List<JsonNode> dumped = JSON.readTree(json).findValues("valueFields");
    assertEquals(expected.size(), dumped.size());
    for (int index = 0; index < expected.size(); index++) {
      JsonNode value = dumped.get(index);
      assertFields(JSON.valueToTree(expected.get(index)), value, value.toString());
    }
  }

  private static void assertFields(JsonNode expected, JsonNode actual, String where) {
    assertFalse(actual.isMissingNode(), where);
    if (expected.isArray()) {
      assertFields(expected.get(0), actual.path(0), where);
    } else if (expected.isObject()) {
      expected.fieldNames().forEachRemaining(
          name -> assertFields(expected.get(name), actual.path(name), name + " in " + where));
    } else if (!expected.asText().equals("=bytes")) {
      assertEquals(expected.asText(), actual.asText(), where);
    }
  }
}

package oncelog.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import oncelog.support.Sandbox;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs Kafka's log as a peer of {@code oncelog bench compare}, at a tiny size. */
class LogPeerTest {
  @RegisterExtension final Sandbox box = new Sandbox();

  /** This workload also appends, to fill the log. */
  @Test
  void kafkasFetchIsMeasured() throws Exception {
    kafkaIsMeasured("fetch");
  }

  @Test
  void kafkasTimedFetchesReturnAsMuchAsOncelogs() throws Exception {
    JsonNode summary = box.oncelog("bench", "compare", "--workload", "fetch-latency",
        "--dir", Files.createDirectories(box.path("with space")), "--log-mib", 2, "--ms", 20,
        "--kafka-classpath", System.getProperty("java.class.path"), "--rounds", 1, "--warm-up", 0,
        "--json").ok().json();

    Map<String, Double> bytes = new HashMap<>();
    for (JsonNode row : summary.get("engines")) {
      bytes.put(row.get("name").asText() + " " + row.get("fetch").asText(),
          row.get("read_bytes").asDouble());
    }
    assertEquals(bytes.get("oncelog tailing"), bytes.get("Kafka tailing"));
    for (String fetch : List.of("cached", "cold", "committed")) {
      // A fetch near the log end is shorter.
      assertEquals(bytes.get("oncelog " + fetch), bytes.get("Kafka " + fetch), 32_768, fetch);
    }
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"buffered-append", "recovery"})
  void kafkaIsMeasured(String workload) throws Exception {
    Path directory = Files.createDirectories(box.path("with space"));

    JsonNode summary = box.oncelog("bench", "compare", "--workload", workload, "--dir", directory,
        "--kafka-classpath", System.getProperty("java.class.path"), "--log-mib", 3, "--ms", 50,
        "--records", 2, "--rounds", 2, "--warm-up", 0, "--json").ok().json();

    JsonNode kafka = summary.get("engines").get(1);
    assertEquals("Kafka", kafka.get("name").asText());
    String rate = workload.endsWith("append") ? "per_second" : "mb_per_second";
    assertTrue(kafka.get(rate).asDouble() > 0, summary::toString);
    assertEquals(0, summary.get("missing").size());
    assertEquals(0, directory.toFile().list().length);
  }
}

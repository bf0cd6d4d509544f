package oncelog.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import oncelog.support.Clients;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.Outcome;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import oncelog.support.Wait;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs every writing command on a broker's directory, and then starts that broker again. */
class WritingCommandsTest {
  private static final String SEGMENT = "00000000000000000000";

  @RegisterExtension final Sandbox box = new Sandbox();
  private Path data;

  @Test
  void commandsChangeOnlyTheirTargetAndKafkaContinues() throws Exception {
    data = box.path("data");
    Kafka kafka = new Kafka(box, data, "log.segment.delete.delay.ms=3600000",
        "log.initial.task.delay.ms=3600000").start();
    Clients clients = kafka.clients();
    fill(clients);
    var live = clients.transactionalProducer("live", "transaction.timeout.ms=900000");
    live.beginTransaction();
    live.send(new ProducerRecord<>("running", "pending")).get();
    kafka.stop();
    assertTrue(hasDeletedTopic());
    assertFalse(Files.readString(data.resolve(".kafka_cleanshutdown")).contains("-1"));

    refused("abort-txn", "running", 0);
    refused("compact", "plain");
    refused("recover", "__cluster_metadata");
    Files.delete(data.resolve("plain-0/" + SEGMENT + ".index"));
    edit(Set.of("oncelog.format"), "repair", "plain");
    edit(Set.of(), "recover", "running");
    edit(Set.of(), "produce", "plain", "--transaction");
    edit(Set.of(), "delete-records", "plain", 1);
    edit(Set.of(), "compact", "keyed");
    edit(Set.of("oncelog.catalog"), "move", "moved", box.path("disk2"));
    Path segment = data.resolve("truncated-0/" + SEGMENT + ".log");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[bytes.length - 2] ^= 1; // in the COMMIT marker
    Files.write(segment, bytes);
    edit(Set.of(".kafka_cleanshutdown"), "repair", "truncated", "--cut");
    edit(Set.of(), "abort-txn", "truncated", 0, "--commit");

    kafka.set("log.dirs=" + data + "," + box.path("disk2")).start();
    assertFalse(kafka.log().contains("no clean shutdown file was found"));
    live.commitTransaction();
    Wait.until("the commit", () -> clients.values("running").equals(List.of("pending")));
    clients.produce("plain", "later");
    clients.produce("moved", "later");
    assertEquals(List.of("b", "offline", "later"), clients.values("plain"));
    assertEquals(List.of("m", "later"), clients.values("moved"));
    assertEquals(List.of("new"), clients.values("keyed"));
    assertEquals(List.of("committed"), clients.values("truncated"));

    clients.close();
    kafka.stop();
    String marker = Files.readString(data.resolve(".kafka_cleanshutdown"));
    new Serve(box, data).start().stop();
    assertEquals(marker, Files.readString(data.resolve(".kafka_cleanshutdown")));
  }

  private void fill(Clients clients) throws Exception {
    for (String topic : List.of("plain", "moved", "running", "truncated", "dropped")) {
      clients.createTopic(topic, 1);
    }
    clients.createTopic("keyed", 1, "cleanup.policy=compact");
    clients.produce("plain", "a", "b");
    clients.produce("moved", "m");
    clients.produce("dropped", "d");
    var producer = clients.transactionalProducer("finished");
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("keyed", "key", "old"));
    producer.send(new ProducerRecord<>("keyed", "key", "new"));
    producer.send(new ProducerRecord<>("truncated", "committed"));
    producer.commitTransaction();
    clients.transactionalProducer("finished"); // waits until the commit is complete
    clients.admin().deleteTopics(List.of("dropped")).all().get();
    Wait.until("the -delete directory", this::hasDeletedTopic);
  }

  private boolean hasDeletedTopic() throws IOException {
    try (var entries = Files.list(data)) {
      return entries.anyMatch(path -> path.toString().endsWith("-delete"));
    }
  }

  private void refused(String command, String topic, Object... rest) throws Exception {
    Map<String, String> before = snapshot(null);
    assertEquals(2, run(true, command, topic, rest).status(), command);
    assertEquals(2, run(false, command, topic, rest).status(), command);
    assertEquals(Set.of(), differences(before, snapshot(null)), command);
  }

  private void edit(Set<String> changedOutside, String command, String topic, Object... rest)
      throws Exception {
    Map<String, String> all = snapshot(null);
    Map<String, String> outside = snapshot(topic);
    run(true, command, topic, rest).ok();
    assertEquals(Set.of(), differences(all, snapshot(null)), command + " --dry-run");
    run(false, command, topic, rest).ok();
    assertNotEquals(Set.of(), differences(all, snapshot(null)), command);
    assertEquals(changedOutside, differences(outside, snapshot(topic)), command);
  }

  private Outcome run(boolean dryRun, String command, String topic, Object... rest)
      throws Exception {
    List<Object> words = new ArrayList<>(List.of(Env.program(), command));
    words.add(data.resolve(topic + "-0"));
    words.addAll(List.of(rest));
    if (dryRun) {
      words.add("--dry-run");
    }
    return box.spawn(words.toArray()).input(command.equals("produce") ? "offline\n" : "").await();
  }

  /** Owner, mode and bytes of each file, except the target's files and checkpoint entries. */
  private Map<String, String> snapshot(String target) throws IOException {
    Map<String, String> files = new TreeMap<>();
    try (var paths = Files.walk(data)) {
      for (Path path : paths.toList()) {
        String name = data.relativize(path).toString();
        if (target != null && name.startsWith(target + "-0")) {
          continue;
        }
        String bytes =
            Files.isDirectory(path) ? "" : Files.readString(path, StandardCharsets.ISO_8859_1);
        if (target != null && name.endsWith("-offset-checkpoint")) {
          bytes = bytes.lines().skip(2).filter(line -> !line.startsWith(target + " 0 "))
              .sorted().toList().toString();
        }
        files.put(name, new TreeMap<>(Files.readAttributes(path, "unix:uid,gid,mode")) + bytes);
      }
    }
    return files;
  }

  private static Set<String> differences(Map<String, String> before, Map<String, String> after) {
    Set<String> names = new TreeSet<>(before.keySet());
    names.addAll(after.keySet());
    names.removeIf(name -> Objects.equals(before.get(name), after.get(name)));
    return names;
  }
}

package oncelog.migration;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import oncelog.support.Child;
import oncelog.support.Env;
import oncelog.support.Jvm;
import oncelog.support.Outcome;
import oncelog.support.Sandbox;

/** Runs the commands of docs/migration.md, with oncelog and Kafka's scripts on the path. */
final class Manual {
  private static final Map<String, String> SCRIPTS = Map.of(
      "kafka-topics.sh", "tools.TopicCommand",
      "kafka-reassign-partitions.sh", "tools.reassign.ReassignPartitionsCommand",
      "kafka-consumer-groups.sh", "tools.consumer.group.ConsumerGroupCommand");

  private final Sandbox box;
  private final List<String> environment;

  Manual(Sandbox box, String... variables) throws Exception {
    this.box = box;
    Path bin = Files.createDirectory(box.path("bin"));
    Files.createSymbolicLink(bin.resolve("oncelog"), Env.program());
    for (var script : SCRIPTS.entrySet()) {
      addScript(script.getKey(), Jvm.command(), script.getValue());
    }
    environment = new ArrayList<>(List.of(variables));
    environment.add("PATH=" + bin + ":" + System.getenv("PATH"));
  }

  void addScript(String name, List<String> jvm, String kafkaClass) throws Exception {
    String text = "#!/bin/sh\nexec '%s' org.apache.kafka.%s \"$@\"\n"
        .formatted(String.join("' '", jvm), kafkaClass);
    assertTrue(Files.writeString(box.path("bin").resolve(name), text).toFile().setExecutable(true));
  }

  /** The first code block after a heading. */
  static String block(String heading) throws Exception {
    Matcher match = Pattern.compile("(?s)# " + Pattern.quote(heading) + "\n.*?```\\w+\n(.*?)```")
        .matcher(Files.readString(Env.source().resolve("docs/migration.md")));
    assertTrue(match.find(), heading);
    return match.group(1);
  }

  Child start(String heading) throws Exception {
    return box.spawn("env", environment, "bash", "-euo", "pipefail", "-c", block(heading));
  }

  Outcome run(String heading) throws Exception {
    return start(heading).await().ok();
  }
}

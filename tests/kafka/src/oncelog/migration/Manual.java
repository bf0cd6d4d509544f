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
      "kafka-consumer-groups.sh", "tools.consumer.group.ConsumerGroupCommand",
      "connect-mirror-maker.sh", "connect.mirror.MirrorMaker");

  private final Sandbox box;
  private final List<String> environment;

  Manual(Sandbox box, String... variables) throws Exception {
    this.box = box;
    Path bin = Files.createDirectory(box.path("bin"));
    Files.createSymbolicLink(bin.resolve("oncelog"), Env.program());
    for (var script : SCRIPTS.entrySet()) {
      String text = "#!/bin/sh\nexec '%s' org.apache.kafka.%s \"$@\"\n"
          .formatted(String.join("' '", Jvm.command()), script.getValue());
      Path file = Files.writeString(bin.resolve(script.getKey()), text);
      assertTrue(file.toFile().setExecutable(true));
    }
    environment = new ArrayList<>(List.of(variables));
    environment.add("PATH=" + bin + ":" + System.getenv("PATH"));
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

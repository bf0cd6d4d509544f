package oncelog.support;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs the commands of a page in docs/, with oncelog and Kafka's scripts on the path. */
public final class Manual {
  private static final Map<String, String> SCRIPTS = Map.of(
      "kafka-acls.sh", "org.apache.kafka.tools.AclCommand",
      "kafka-configs.sh", "org.apache.kafka.tools.ConfigCommand",
      "kafka-cluster.sh", "org.apache.kafka.tools.ClusterTool",
      "kafka-consumer-groups.sh", "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
      "kafka-features.sh", "org.apache.kafka.tools.FeatureCommand",
      "kafka-reassign-partitions.sh", "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
      "kafka-server-start.sh", "kafka.Kafka",
      "kafka-storage.sh", "kafka.tools.StorageTool",
      "kafka-topics.sh", "org.apache.kafka.tools.TopicCommand",
      "kafka-transactions.sh", "org.apache.kafka.tools.TransactionsCommand");

  private final Sandbox box;
  private final String page;
  private final List<String> environment;

  public Manual(Sandbox box, String page, String... variables) throws Exception {
    this.box = box;
    this.page = page;
    Path bin = Files.createDirectory(box.path("bin"));
    Files.createSymbolicLink(bin.resolve("oncelog"), Env.program());
    for (var script : SCRIPTS.entrySet()) {
      addScript(script.getKey(), Jvm.command(), script.getValue());
    }
    environment = new ArrayList<>(List.of(variables));
    environment.add("PATH=" + bin + ":" + System.getenv("PATH"));
  }

  public void addScript(String name, List<String> jvm, String mainClass) throws Exception {
    String text = "#!/bin/sh\nexec '%s' %s \"$@\"\n"
        .formatted(String.join("' '", jvm), mainClass);
    assertTrue(Files.writeString(box.path("bin").resolve(name), text).toFile().setExecutable(true));
  }

  /** The first code block after a heading. */
  public static String block(String page, String heading) throws Exception {
    Matcher match = Pattern.compile("(?s)# " + Pattern.quote(heading) + "\n.*?```\\w+\n(.*?)```")
        .matcher(Files.readString(Env.source().resolve("docs/" + page)));
    assertTrue(match.find(), heading);
    return match.group(1);
  }

  /** Starts the first code block after a heading, with further variables. */
  public Child start(String heading, String... variables) throws Exception {
    return shell(block(page, heading), variables);
  }

  public Outcome run(String heading, String... variables) throws Exception {
    return start(heading, variables).await().ok();
  }

  public Child shell(String commands, String... variables) throws Exception {
    return box.spawn("env", environment, variables, "bash", "-euo", "pipefail", "-c", commands);
  }
}

package oncelog.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A release of Apache Kafka, with its row of the table in docs/guides/cluster.md. */
public record Release(String version, Map<String, String> row) {
  /** Oldest first. */
  public static List<Release> supported() throws IOException {
    List<String[]> table = Files.readAllLines(Env.source().resolve("docs/guides/cluster.md"))
        .stream()
        .dropWhile(line -> !line.startsWith("| Kafka release |"))
        .takeWhile(line -> line.startsWith("|"))
        .map(line -> line.replace("`", "").substring(2).split(" \\| ?")).toList();
    List<Release> releases = new ArrayList<>();
    for (String[] cells : table.subList(2, table.size())) {
      Map<String, String> row = new HashMap<>();
      for (int column = 1; column < cells.length; column++) {
        row.put(table.get(0)[column], cells[column]);
      }
      releases.add(new Release(cells[0], row));
    }
    return releases;
  }

  public static Release oldest() throws IOException {
    return supported().getFirst();
  }

  public static Release newest() throws IOException {
    return supported().getLast();
  }

  /** The broker's jars. The first call in a build directory downloads them. */
  public List<String> jars() throws Exception {
    Path directory = Env.cache().resolve("release-" + version);
    if (!Files.exists(directory)) {
      try (Sandbox box = new Sandbox()) {
        box.run("mvn", "-q", "-B", "-f", Env.source().resolve("tests/kafka/release.xml"),
            "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies",
            "-Dkafka.version=" + version, "-DoutputDirectory=" + directory + ".partial").ok();
      }
      Files.move(Path.of(directory + ".partial"), directory);
    }
    try (var files = Files.list(directory)) {
      return files.map(Path::toString).sorted().toList();
    }
  }

  /** The command up to the main class. */
  public List<String> jvm() throws Exception {
    return Jvm.command(jars());
  }

  @Override
  public String toString() {
    return version;
  }
}

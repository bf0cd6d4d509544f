package oncelog.support;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Command lines for child JVMs that start quickly, with a class-data-sharing archive of Kafka. */
public final class Jvm {
  private Jvm() {}

  /** The command up to the main class. The first call in a build directory creates the archive. */
  public static synchronized List<String> command() throws Exception {
    List<String> entries =
        List.of(System.getProperty("java.class.path").split(File.pathSeparator));
    List<String> jars = entries.stream().filter(entry -> entry.endsWith(".jar")).toList();
    Path archive = Env.cache().resolve(
        "kafka-%08x.jsa".formatted(Objects.hash(jars, Runtime.version().toString())));
    if (!Files.exists(archive)) {
      createArchive(jars, archive);
    }
    // The archive's class path may contain only jars, and must be a prefix of this one.
    List<String> jarsFirst = Stream.concat(jars.stream(), entries.stream()).distinct().toList();
    return command(jarsFirst, "-XX:SharedArchiveFile=" + archive);
  }

  static List<String> command(List<String> classPath, String... options) {
    List<String> command = new ArrayList<>(List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-Xms256m", "-Xmx768m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData",
        "-cp", String.join(File.pathSeparator, classPath)));
    command.addAll(List.of(options));
    return command;
  }

  /** Archives the classes that a broker loads while it serves a transaction. */
  private static void createArchive(List<String> jars, Path archive) throws Exception {
    try (Sandbox box = new Sandbox()) {
      Path classes = box.path("classes.txt");
      Kafka kafka = new Kafka(box, box.path("data"));
      kafka.launch(command(jars, "-XX:DumpLoadedClassList=" + classes));
      kafka.awaitStartup();
      Clients clients = kafka.clients();
      clients.createTopic("warm-up", 1);
      var producer = clients.transactionalProducer("warm-up");
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("warm-up", "value"));
      producer.commitTransaction();
      clients.values("warm-up");
      clients.groupOffsets("warm-up");
      kafka.stop();
      Path partial = Path.of(archive + "." + ProcessHandle.current().pid());
      box.run(command(jars, "-Xshare:dump", "-XX:SharedClassListFile=" + classes,
          "-XX:SharedArchiveFile=" + partial)).ok();
      Files.move(partial, archive, StandardCopyOption.ATOMIC_MOVE);
    }
  }
}

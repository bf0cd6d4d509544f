package oncelog.loader;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.Sandbox;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.checkpoint.OffsetCheckpointFile;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Kafka loads what oncelog leaves after a crash, and the C++ checks judge what it serves. */
class CrashStateTest {
  private static final int SAMPLE_INTERVAL = 17;
  private static final int MAX_SAMPLES = 40;

  @RegisterExtension final Sandbox box = new Sandbox();
  private final AtomicInteger loads = new AtomicInteger();
  private final List<Sample> samples = new CopyOnWriteArrayList<>();

  static {
    // It logs an error for each index that it rebuilds.
    System.setProperty(
        "org.slf4j.simpleLogger.log.org.apache.kafka.storage.internals.log.LogLoader", "off");
  }

  private record Sample(Image image, Loader.Loaded loaded) {}

  @BeforeEach
  void startLoader() throws Exception {
    box.own(new LoaderServer(box.path("loader"), (image, loaded) -> {
      if (loads.incrementAndGet() % SAMPLE_INTERVAL == 0 && samples.size() < MAX_SAMPLES
          && !loaded.checkpoints().clean() && !loaded.committed().isEmpty()) {
        samples.add(new Sample(image, loaded));
      }
    }));
  }

  @Test
  void simulatedCrashesLoseNothingAndAWholeBrokerAgrees() throws Exception {
    run("oncelog", "torture", "sim", "--seeds", "1..8", "--threads", 1);
    assertTrue(samples.size() >= 10, samples.size() + " samples");

    Kafka kafka = new Kafka(box, box.path("data")).start();
    kafka.clients().createTopic("crashed", samples.size(), "retention.ms=-1");
    for (int i = 0; i < samples.size(); i++) {
      assertEquals(0, kafka.clients().highWatermark(new TopicPartition("crashed", i)));
    }
    kafka.stop();
    placeSamples(box.path("data"));
    kafka.start();

    for (int i = 0; i < samples.size(); i++) {
      var partition = new TopicPartition("crashed", i);
      Loader.Loaded expected = samples.get(i).loaded();
      assertEquals(expected.logEnd(), kafka.clients().highWatermark(partition));
      assertEquals(expected.committed(),
          kafka.clients().read(partition).stream().map(ConsumerRecord::offset).toList(),
          partition.toString());
    }
  }

  @Test
  @Tag("long")
  void theChecksFindPlantedFaults() throws Exception {
    run("oncelog_torture_tests", "--gtest_filter=BrokerCheck.*:OracleFinds.*");
  }

  @Test
  void repairedLogsLoadWhole() throws Exception {
    run("oncelog_tools_tests", "--gtest_filter=Repair.WithCutLeavesNoError*");
  }

  @Test
  @Tag("long")
  void randomSeeds() throws Exception {
    run("oncelog", "torture", "sim", "--workload", "log",
        "--states", Env.number("ONCELOG_STATES", 100_000));
    run("oncelog", "torture", "kill", "--seeds", "1..6");
  }

  @Test
  @Tag("long")
  void crashAtEveryOperation() throws Exception {
    run("oncelog_txn_tests", "--gtest_filter=*LogCompactionCrash.*");
    run("oncelog_sweep_tests", "--gtest_filter=*CrashSweep*");
  }

  private void run(String program, Object... arguments) throws Exception {
    loads.set(0);
    box.run("env", "ONCELOG_KAFKA_LOADER=" + box.path("loader"),
        Env.program().resolveSibling(program), arguments).ok();
    assertTrue(loads.get() > 0, program + " did not use the loader");
    System.out.println(program + ": Kafka loaded " + loads + " partition directories");
  }

  /** Replaces the topic's partitions with the samples, as if this broker had crashed. */
  private void placeSamples(Path data) throws Exception {
    Map<TopicPartition, Long> recoveryPoints = new HashMap<>();
    Map<TopicPartition, Long> logStarts = new HashMap<>();
    for (int i = 0; i < samples.size(); i++) {
      var partition = new TopicPartition("crashed", i);
      Path directory = data.resolve(partition.toString());
      Map<String, byte[]> files = new HashMap<>(samples.get(i).image().files());
      files.put("partition.metadata", Files.readAllBytes(directory.resolve("partition.metadata")));
      Utils.delete(directory.toFile());
      Image.write(files, directory);
      recoveryPoints.put(partition, samples.get(i).loaded().checkpoints().recoveryPoint());
      logStarts.put(partition, samples.get(i).loaded().checkpoints().logStart());
    }
    new OffsetCheckpointFile(data.resolve(Loader.RECOVERY_POINTS).toFile(), null)
        .write(recoveryPoints);
    new OffsetCheckpointFile(data.resolve(Loader.LOG_STARTS).toFile(), null).write(logStarts);
    Files.delete(data.resolve(".kafka_cleanshutdown"));
  }
}

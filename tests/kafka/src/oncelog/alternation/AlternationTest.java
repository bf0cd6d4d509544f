package oncelog.alternation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import oncelog.support.Broker;
import oncelog.support.Clients;
import oncelog.support.Env;
import oncelog.support.Kafka;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Kafka and oncelog take turns serving one data directory under a random workload. The seed
 * determines the operations until the first stop; the fate of requests in flight depends on timing.
 */
@Timeout(value = 2, unit = TimeUnit.HOURS)
class AlternationTest {
  private static final int OPERATIONS_PER_TURN = 60;
  private static final String SMALL_SEGMENTS = "segment.ms=100";
  private static final String[] EAGER_COMPACTION = {
    "cleanup.policy=compact", SMALL_SEGMENTS, "min.cleanable.dirty.ratio=0.01",
    "delete.retention.ms=10000"};

  @RegisterExtension final Sandbox box = new Sandbox();
  private final History history = new History();

  @Test
  void eachBrokerContinuesAfterACleanStopAndAKillOfTheOther() throws Exception {
    Kafka kafka = startKafka();
    alternate(kafka, oncelogOn(kafka), new Random(Env.seed(1)), List.of(false, true, true, false));
  }

  @Test
  @Tag("long")
  void manySwitches() throws Exception {
    Kafka kafka = startKafka();
    alternateRandomly(kafka, oncelogOn(kafka), 100);
  }

  /** The control: a failure here is a fault of the test or of Kafka. */
  @Test
  @Tag("long")
  void kafkaAlone() throws Exception {
    Kafka kafka = startKafka();
    alternateRandomly(kafka, kafka, 20);
  }

  private Kafka startKafka() throws Exception {
    Kafka kafka = new Kafka(box, box.path("data"), "log.cleaner.backoff.ms=200",
        "log.initial.task.delay.ms=500", "log.retention.check.interval.ms=500",
        "log.segment.delete.delay.ms=2000", "log.index.size.max.bytes=4096").start();
    Clients clients = kafka.clients();
    clients.createTopic(History.RETAINED.topic(), 1);
    clients.createTopic(History.TRIMMED.topic(), 1, SMALL_SEGMENTS);
    clients.createTopic(History.COMPACTED.topic(), 1, EAGER_COMPACTION);
    clients.createTopic("__consumer_offsets", 2, EAGER_COMPACTION);
    clients.createTopic("__transaction_state", 2, EAGER_COMPACTION);
    return kafka;
  }

  private Serve oncelogOn(Kafka kafka) throws IOException {
    return new Serve(box, kafka.directory(), "--override", "log.cleaner.backoff.ms=100",
        "--override", "log.retention.check.interval.ms=200");
  }

  private void alternateRandomly(Kafka kafka, Broker other, int switches) throws Exception {
    Random random = new Random(Env.seed(System.currentTimeMillis()));
    long count = Env.number("ONCELOG_SWITCHES", switches);
    alternate(kafka, other, random, Stream.generate(random::nextBoolean).limit(count).toList());
  }

  private void alternate(Kafka kafka, Broker other, Random random, List<Boolean> kills)
      throws Exception {
    Broker broker = kafka;
    boolean kafkaHasSession = false;
    for (int turn = 1; turn <= kills.size(); turn++) {
      boolean kill = kills.get(turn - 1);
      Workload workload = new Workload(history, random, broker);
      workload.run(OPERATIONS_PER_TURN);
      workload.interrupt(kill);
      System.out.printf("switch %d: %s %s, transactions %s%n", turn,
          broker == kafka ? "Kafka" : "oncelog", kill ? "killed" : "stopped", history.transactions);
      box.run("cp", "-a", kafka.directory(), "before-switch-" + turn).ok();
      if (!kill) {
        box.oncelog("verify", "--deep", kafka.directory()).ok();
      } else if (broker != kafka) {
        box.oncelog("recover", kafka.directory()).ok();
      }
      boolean kafkaWasKilled = kill && broker == kafka;
      if (broker == kafka) {
        kafkaHasSession = kill;
      }
      broker = broker == kafka ? other : kafka;
      if (broker == kafka && kafkaHasSession && kill) {
        kafka.expireSession();
      }
      broker.start();
      new Checker(history, broker.clients()).check(kafkaWasKilled);
    }
    var stored = broker.clients().read(History.COMPACTED, "isolation.level=read_uncommitted");
    assertTrue(stored.size() < history.log(History.COMPACTED).writes.size(), "no compaction");
  }
}

package oncelog.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import oncelog.support.Env;
import oncelog.support.Sandbox;
import oncelog.support.Serve;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Two Kafka Streams instances on {@code oncelog serve} give every result once despite faults. */
class StreamsTest {
  private enum Fault { KILL_INSTANCE, PAUSE_INSTANCE, WIPE_STATE, KILL_BROKER, KILL_ALL }

  private static final int COMMIT_INTERVAL_MS = 300;

  @RegisterExtension final Sandbox box = new Sandbox();
  private final Random random = new Random(Env.seed(1));
  private Serve broker;
  private Workload workload;
  private List<Instance> instances;

  @Test
  void resultsAreExactAfterKills() throws Exception {
    expectExactResults(List.of(Fault.KILL_BROKER, Fault.KILL_ALL));
  }

  @Test
  @Tag("long")
  @Timeout(value = 3, unit = TimeUnit.HOURS)
  void resultsAreExactAfterManyFaults() throws Exception {
    List<Fault> faults = new ArrayList<>();
    for (int index = 0; index < Env.number("ONCELOG_FAULTS", 15); index++) {
      faults.add(Fault.values()[index % Fault.values().length]);
    }
    Collections.shuffle(faults, random);
    expectExactResults(faults);
  }

  /** The control. With Streams' default commit interval, a kill almost always repeats work. */
  @Test
  @Tag("long")
  void atLeastOnceFailsTheSameCheck() throws Exception {
    start("at_least_once", 30_000);
    assertEquals(List.of(), workload.unexpected(), "before any fault");
    for (int attempt = 0; attempt < 5 && workload.unexpected().isEmpty(); attempt++) {
      inject(Fault.KILL_ALL);
    }
    assertNotEquals(List.of(), workload.unexpected());
    System.out.println(workload.unexpected().size() + " duplicate or wrong results");
  }

  private void expectExactResults(List<Fault> faults) throws Exception {
    start("exactly_once_v2", COMMIT_INTERVAL_MS);
    for (Fault fault : faults) {
      inject(fault);
      assertEquals(List.of(), workload.unexpected(), "after " + fault);
    }
    workload.drain();
    assertEquals(List.of(), workload.unexpected());
    System.out.println(workload.received() + " exact results over " + faults.size() + " faults");
    killInstances();
    broker.stop();
    box.oncelog("verify", broker.directory()).ok();
  }

  private void start(String guarantee, int commitIntervalMs) throws Exception {
    broker = new Serve(box, box.path("data")).start();
    workload = new Workload(broker.clients(), 1);
    List<String> settings = List.of("bootstrap.servers=" + broker.address(),
        "processing.guarantee=" + guarantee, "commit.interval.ms=" + commitIntervalMs,
        "session.timeout.ms=6000", "heartbeat.interval.ms=500", "transaction.timeout.ms=5000",
        "linger.ms=10", "reconnect.backoff.max.ms=300", "enable.metrics.push=false",
        "metric.reporters=");
    instances = List.of(new Instance(box, "dynamic", settings),
        new Instance(box, "static", settings, "group.instance.id=static"));
    startInstances();
    awaitRecovery();
  }

  private void inject(Fault fault) throws Exception {
    // Vary the point of the commit cycle at which the fault occurs.
    for (int left = 1 + random.nextInt(10); left > 0; left--) {
      workload.sendOrder();
      Thread.sleep(random.nextInt(COMMIT_INTERVAL_MS / 5));
    }
    long start = System.nanoTime();
    Instance victim = instances.get(random.nextInt(instances.size()));
    switch (fault) {
      case KILL_INSTANCE -> {
        victim.kill();
        victim.start();
      }
      case PAUSE_INSTANCE -> {
        victim.signal("STOP");
        workload.awaitProgress(); // the other instance takes over, so this one wakes as a zombie
        victim.signal("CONT");
      }
      case WIPE_STATE -> {
        victim.kill();
        victim.wipeState();
        victim.start();
      }
      case KILL_BROKER -> {
        broker.kill();
        broker.start();
      }
      case KILL_ALL -> {
        broker.kill();
        killInstances();
        broker.start();
        startInstances();
      }
      default -> throw new AssertionError(fault);
    }
    awaitRecovery();
    System.out.printf("%s: recovered in %.1f s%n", fault, (System.nanoTime() - start) / 1e9);
  }

  private void killInstances() throws Exception {
    for (Instance instance : instances) {
      instance.kill();
    }
  }

  private void startInstances() throws Exception {
    for (Instance instance : instances) {
      instance.start();
    }
  }

  private void awaitRecovery() throws Exception {
    workload.runUntil("two running instances",
        () -> instances.get(0).isRunning() && instances.get(1).isRunning() && memberCount() == 2);
    workload.awaitProgress();
  }

  private int memberCount() throws Exception {
    String group = OrdersApplication.GROUP;
    return broker.clients().admin().describeClassicGroups(List.of(group)).all().get()
        .get(group).members().size();
  }
}

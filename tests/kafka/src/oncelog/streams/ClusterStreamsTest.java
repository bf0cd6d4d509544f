package oncelog.streams;

import static oncelog.cluster.Node.Kind.JAVA;
import static oncelog.cluster.Node.Kind.ONCELOG;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import oncelog.cluster.Audit;
import oncelog.cluster.Cluster;
import oncelog.cluster.Cluster.Mode;
import oncelog.cluster.Faults;
import oncelog.cluster.Faults.Fault;
import oncelog.support.Env;
import oncelog.support.Sandbox;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Two Kafka Streams instances give every result once while the brokers of a cluster fail. */
@Timeout(value = 3, unit = TimeUnit.HOURS)
class ClusterStreamsTest {
  @RegisterExtension final Sandbox box = new Sandbox();
  private Workload workload;
  private List<Instance> instances;

  @Test
  @Tag("long")
  void resultsAreExactAfterEachBrokerHasFailed() throws Exception {
    Cluster cluster = new Cluster(box, Mode.FULL, ONCELOG, ONCELOG, ONCELOG);
    Faults faults = start(cluster, Env.seed(1));
    runDuring(() -> faults.inject(Fault.KILL, cluster.broker(1)));
    runDuring(() -> faults.inject(Fault.SPLIT, cluster.broker(2)));
    runDuring(() -> faults.inject(Fault.WIPE, cluster.broker(3)));
    finish(cluster);
  }

  @Test
  @Tag("long")
  void threeOncelogBrokers() throws Exception {
    runManyFaults(new Cluster(box, Mode.FULL, ONCELOG, ONCELOG, ONCELOG));
  }

  @Test
  @Tag("long")
  void mixedCluster() throws Exception {
    runManyFaults(new Cluster(box, Mode.FULL, JAVA, ONCELOG, JAVA, ONCELOG));
  }

  private interface Injection {
    void run() throws Exception;
  }

  private void runManyFaults(Cluster cluster) throws Exception {
    Faults faults = start(cluster, Env.seed(System.currentTimeMillis()));
    for (Fault fault : faults.choose(Env.number("ONCELOG_FAULTS", 100))) {
      runDuring(() -> faults.inject(fault));
    }
    finish(cluster);
  }

  private Faults start(Cluster cluster, long seed) throws Exception {
    workload = new Workload(cluster.start().clients(), 3);
    List<String> settings = List.of("bootstrap.servers=" + cluster.bootstrapServers(),
        "processing.guarantee=exactly_once_v2", "commit.interval.ms=200", "replication.factor=3",
        "session.timeout.ms=10000", "heartbeat.interval.ms=500", "transaction.timeout.ms=20000",
        "request.timeout.ms=2000", "metadata.max.age.ms=1000", "linger.ms=10",
        "socket.connection.setup.timeout.ms=1000", "socket.connection.setup.timeout.max.ms=2000",
        "retry.backoff.max.ms=300", "reconnect.backoff.max.ms=300", "enable.metrics.push=false",
        "metric.reporters=");
    instances = List.of(new Instance(box, "dynamic", settings),
        new Instance(box, "static", settings, "group.instance.id=static"));
    for (Instance instance : instances) {
      instance.start();
    }
    awaitAllResults();
    return new Faults(cluster, new Random(seed), workload::received);
  }

  /** Sends orders and checks results while another thread injects the fault. */
  private void runDuring(Injection injection) throws Exception {
    FutureTask<Void> fault = new FutureTask<>(() -> {
      injection.run();
      return null;
    });
    Thread thread = new Thread(fault, "fault");
    thread.start();
    try {
      while (!fault.isDone()) {
        workload.step();
        Thread.sleep(20);
      }
    } finally {
      thread.interrupt();
    }
    fault.get();
    awaitAllResults();
  }

  private void awaitAllResults() throws Exception {
    workload.runUntil("two running instances",
        () -> instances.get(0).isRunning() && instances.get(1).isRunning());
    workload.awaitProgress();
    assertEquals(List.of(), workload.unexpected());
  }

  private void finish(Cluster cluster) throws Exception {
    workload.drain();
    assertEquals(List.of(), workload.unexpected());
    System.out.println(workload.received() + " exact results");
    for (Instance instance : instances) {
      instance.kill();
    }
    Audit.all(cluster);
  }
}

package oncelog.cluster;

import static oncelog.cluster.Node.Kind.JAVA;
import static oncelog.cluster.Node.Kind.ONCELOG;

import java.util.Random;
import java.util.concurrent.TimeUnit;
import oncelog.cluster.Cluster.Mode;
import oncelog.cluster.Faults.Fault;
import oncelog.support.Env;
import oncelog.support.Sandbox;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A cluster under transactional load loses and repeats nothing, and ends with equal replicas.
 *
 * <p>ONCELOG_SEED determines the faults and their victims, but not their timing. ONCELOG_FAULTS
 * sets their number in the long tests. Those also cut Java brokers off, whose coordinator can then
 * fail a commit with INVALID_TXN_STATE, as {@link ReplicationTest} shows. That error is accepted
 * only as often as a Java broker has logged it.
 */
@Timeout(value = 3, unit = TimeUnit.HOURS)
class FaultsTest {
  @RegisterExtension final Sandbox box = new Sandbox();

  @Test
  void dataOnlyModeSurvivesEachKindOfFault() throws Exception {
    Cluster cluster = new Cluster(box, Mode.DATA_ONLY, JAVA, ONCELOG, JAVA, ONCELOG).start();
    Random random = new Random(Env.seed(1));
    Load load = new Load(cluster, random);
    Faults faults = new Faults(cluster, random, load::progress);
    faults.inject(Fault.KILL, cluster.broker(2));
    faults.inject(Fault.PAUSE, cluster.broker(1));
    faults.inject(Fault.SPLIT, cluster.broker(4));
    faults.inject(Fault.WIPE, cluster.broker(2));
    faults.inject(Fault.REASSIGN, cluster.broker(4));
    load.finish();
    Audit.all(cluster);
  }

  @Test
  @Tag("long")
  void dataOnlyMode() throws Exception {
    run(new Cluster(box, Mode.DATA_ONLY, JAVA, ONCELOG, JAVA, ONCELOG), 100);
  }

  @Test
  @Tag("long")
  void fullMode() throws Exception {
    run(new Cluster(box, Mode.FULL, JAVA, ONCELOG, ONCELOG, ONCELOG), 20);
  }

  @Test
  @Tag("long")
  void threeControllers() throws Exception {
    run(new Cluster(box, Mode.FULL, 3, ONCELOG, ONCELOG, ONCELOG), 20);
  }

  /** The CI step tsan_broker runs this with ThreadSanitizer. */
  @Test
  @Tag("long")
  void severalLoopsAndFetchers() throws Exception {
    Cluster cluster = new Cluster(box, Mode.FULL, ONCELOG, ONCELOG, ONCELOG);
    for (int id = 1; id <= 3; id++) {
      cluster.broker(id).set("num.replica.fetchers=2");
    }
    Random random = new Random(Env.seed(1));
    Load load = new Load(cluster.start(), random);
    Faults faults = new Faults(cluster, random, load::progress);
    faults.inject(Fault.KILL, cluster.broker(2));
    faults.inject(Fault.PAUSE, cluster.broker(1));
    load.finish();
    Audit.all(cluster);
  }

  /** The control: a failure here is a fault of the test or of Kafka. */
  @Test
  @Tag("long")
  void javaAlone() throws Exception {
    run(new Cluster(box, Mode.FULL, JAVA, JAVA, JAVA, JAVA), 10);
  }

  private static void run(Cluster cluster, int defaultCount) throws Exception {
    Random random = new Random(Env.seed(System.currentTimeMillis()));
    Load load = new Load(cluster.start(), random);
    Faults faults = new Faults(cluster, random, load::progress);
    for (Fault fault : faults.choose(Env.number("ONCELOG_FAULTS", defaultCount))) {
      faults.inject(fault);
    }
    load.finish();
    Audit.all(cluster);
  }
}

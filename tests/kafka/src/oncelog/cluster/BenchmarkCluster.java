package oncelog.cluster;

import java.util.List;
import oncelog.support.Sandbox;

/** Three brokers of one kind, with the settings and the JVM options of the benchmarks. */
public final class BenchmarkCluster {
  public static final int SESSION_TIMEOUT_MS = 6000;
  // Kafka's defaults in place of the tests' small values, and the same failure detection for both.
  private static final String[] COMMON = {
    "broker.session.timeout.ms=" + SESSION_TIMEOUT_MS, "broker.heartbeat.interval.ms=500",
    "replica.lag.time.max.ms=30000", "replica.socket.timeout.ms=30000", "request.timeout.ms=30000",
    "log.index.size.max.bytes=10485760", "log.segment.delete.delay.ms=100",
    "metadata.log.max.record.bytes.between.snapshots=20971520"};
  // Fetcher threads flush concurrently. The default backoff of 20 ms would limit transactions.
  private static final String[] JAVA_TUNING = {
    "num.network.threads=3", "num.io.threads=8", "background.threads=10", "num.replica.fetchers=4",
    "add.partitions.to.txn.retry.backoff.ms=1", "log.initial.task.delay.ms=0"};
  private static final List<String> KAFKA_JVM = List.of("java", "-Xms1g", "-Xmx1g", "-XX:+UseG1GC",
      "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35", "-XX:MaxInlineLevel=15",
      "-cp", System.getProperty("java.class.path"));

  private BenchmarkCluster() {}

  public static Cluster start(Sandbox box, Node.Kind kind, String... settings) throws Exception {
    Cluster cluster = new Cluster(box, Cluster.Mode.FULL, kind, kind, kind);
    cluster.nodes().forEach(node -> node.useJvm(KAFKA_JVM));
    cluster.withoutProxies().set(COMMON);
    if (kind == Node.Kind.JAVA) {
      cluster.set(JAVA_TUNING);
    }
    return cluster.set(settings).start();
  }
}

package oncelog.cluster;

import static oncelog.cluster.Node.Kind.JAVA;
import static oncelog.cluster.Node.Kind.ONCELOG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import oncelog.cluster.Cluster.Mode;
import oncelog.support.Clients;
import oncelog.support.Env;
import oncelog.support.RawClient;
import oncelog.support.Sandbox;
import oncelog.support.Wait;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.WriteTxnMarkersResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Kafka and oncelog in each role of one cluster in full mode. A test's parameter is the kind of the
 * first leader or coordinator, and the other kind takes over.
 */
class ReplicationTest {
  @RegisterExtension static final Sandbox BOX = new Sandbox();
  private static Cluster cluster;
  private static Clients clients;

  @BeforeAll
  static void startCluster() throws Exception {
    cluster = new Cluster(BOX, Mode.FULL, JAVA, ONCELOG, ONCELOG).set("log.cleaner.backoff.ms=200",
        "log.initial.task.delay.ms=500", "log.retention.check.interval.ms=300").start();
    clients = cluster.clients();
  }

  @BeforeEach
  void recover() throws Exception {
    cluster.network().heal();
    cluster.settle();
  }

  @AfterAll
  static void compareReplicas() throws Exception {
    cluster.network().heal();
    Audit.all(cluster);
  }

  @ParameterizedTest
  @EnumSource
  void belowTheMinimumIsrNothingIsExposedAndAnEligibleReplicaTakesOver(Node.Kind kind)
      throws Exception {
    Node leader = one(kind);
    Node follower = opposite(kind);
    TopicPartition partition = create("minimum-" + kind, List.of(leader, follower));
    clients.produce(partition.topic(), "replicated");
    cluster.network().holdResponses(follower, List.of(leader));
    assertEquals(1, clients.producer("acks=1").send(record(partition)).get().offset());
    cluster.await("an ISR of one", view -> view.placement(partition).isr().size() == 1);

    var refused = clients.producer("enable.idempotence=false", "retries=0").send(record(partition));
    assertInstanceOf(NotEnoughReplicasException.class,
        assertThrows(ExecutionException.class, refused::get).getCause());
    assertEquals(2, clients.producer("acks=1").send(record(partition)).get().offset());
    assertEquals(1, clients.highWatermark(partition));
    var eligible = Cluster.retry(() -> cluster.admin().describeTopics(List.of(partition.topic()))
        .allTopicNames()).get(partition.topic()).partitions().get(0).elr();
    assertEquals(List.of(follower.id()), eligible.stream().map(node -> node.id()).toList());

    leader.pause();
    cluster.await("a new leader", view -> view.placement(partition).leader() == follower.id());
    cluster.network().healAndDrop();
    leader.resume();
    cluster.settle(); // the first leader truncates its unreplicated records, and leads again
    clients.produce(partition.topic(), "next");
    assertEquals(List.of("replicated", "next"), clients.values(partition.topic()));
  }

  @ParameterizedTest
  @EnumSource
  void followersAndNewReplicasAdoptTheLogStart(Node.Kind kind) throws Exception {
    TopicPartition partition = create("trimmed-" + kind, List.of(one(kind), cluster.broker(3)));
    var producer = clients.producer("linger.ms=1000");
    List.of("a", "b", "c").forEach(value -> producer.send(record(partition, value)));
    producer.flush();
    Cluster.retry(() -> cluster.admin()
        .deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(2))).all());

    cluster.moveLeader(partition, cluster.broker(3));
    assertEquals(2, clients.logStartOffset(partition));
    cluster.moveLeader(partition, one(kind));
    cluster.moveLeader(partition, opposite(kind)); // its first batch begins below the log start
    clients.produce(partition.topic(), "d");
    assertEquals(List.of("c", "d"), clients.values(partition.topic()));
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aNewReplicaContinuesAfterRetentionHasEmptiedTheLog(Node.Kind kind) throws Exception {
    TopicPartition partition =
        create("expired-" + kind, List.of(one(kind), cluster.broker(3)), "retention.ms=3600000");
    clients.producer().send(new ProducerRecord<>(partition.topic(), 0, 1000L, "key", "old")).get();
    Wait.until("retention", () -> clients.logStartOffset(partition) == 1);

    cluster.moveLeader(partition, opposite(kind));
    clients.produce(partition.topic(), "new");
    assertEquals(1, clients.logStartOffset(partition));
    assertEquals(List.of("new"), clients.values(partition.topic()));
  }

  @ParameterizedTest
  @EnumSource
  void aNewReplicaCopiesACompactedLog(Node.Kind kind) throws Exception {
    TopicPartition partition = create("compacted-" + kind, List.of(one(kind), cluster.broker(3)),
        "cleanup.policy=compact", "segment.ms=50", "min.cleanable.dirty.ratio=0.01");
    var producer = clients.transactionalProducer(partition.topic(), "linger.ms=0");
    Map<String, String> expected = new HashMap<>();
    Random random = new Random(1);
    Wait.until("compaction", () -> {
      String key = "key-" + random.nextInt(3);
      String value = Long.toHexString(random.nextLong());
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(partition.topic(), key, value)).get();
      if (random.nextInt(3) == 0) {
        producer.abortTransaction();
      } else {
        producer.commitTransaction();
        expected.put(key, value);
      }
      var stored = clients.read(partition, "isolation.level=read_uncommitted");
      return stored.size() > 0 && stored.get(0).offset() > 6;
    });

    cluster.moveLeader(partition, opposite(kind));
    awaitMarkers(partition);
    Map<String, String> values = new HashMap<>();
    clients.read(partition).forEach(record -> values.put(record.key(), record.value()));
    assertEquals(expected, values);
    delete(partition); // each replica compacts on its own, so their batches differ
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aFollowerThatMissedTheRecreationOfATopicKeepsNoOldRecord(Node.Kind kind) throws Exception {
    Node follower = opposite(kind);
    List<Node> replicas = List.of(one(kind), follower, cluster.broker(3));
    TopicPartition partition = create("recreated-" + kind, replicas);
    clients.produce(partition.topic(), "old", "older");
    follower.pause();
    cluster.await("fencing", view -> !view.brokers().contains(follower.id()));
    delete(partition);
    create(partition.topic(), replicas);
    clients.produce(partition.topic(), "new");
    follower.resume();

    cluster.moveLeader(partition, follower);
    assertEquals(List.of("new"), clients.values(partition.topic()));
    cluster.reassign(partition, List.of(one(kind).id(), 3));
    Wait.until("the deletion of the removed replica",
        () -> !Files.exists(follower.directory().resolve(partition.toString())));
  }

  @ParameterizedTest
  @CsvSource({"JAVA, 1", "ONCELOG, 1", "JAVA, 2", "ONCELOG, 2"})
  void transactionsSurviveAChangeOfEitherCoordinator(Node.Kind kind, short version)
      throws Exception {
    useTransactionVersion(version);
    String id = "moved-" + kind + "-" + version;
    TopicPartition local = create(id + "-local", List.of(one(kind), opposite(kind)));
    TopicPartition remote = create(id + "-remote", List.of(opposite(kind), one(kind)));
    cluster.moveLeader(Cluster.partitionOf(Cluster.TRANSACTIONS, id), one(kind));
    cluster.moveLeader(Cluster.partitionOf(Cluster.OFFSETS, id), opposite(kind));
    var producer = clients.transactionalProducer(id);
    write(producer, id, 1, local, remote);
    producer.commitTransaction();
    write(producer, id, 2, local, remote);
    producer.abortTransaction();
    assertEquals(version == 2, describe(id).producerEpoch() > 0, "version 2 raises the epoch");

    write(producer, id, 3, local, remote);
    cluster.moveLeader(Cluster.partitionOf(Cluster.TRANSACTIONS, id), opposite(kind));
    cluster.moveLeader(Cluster.partitionOf(Cluster.OFFSETS, id), one(kind));
    assertEquals(Map.of(local, 1L), clients.groupOffsets(id));
    producer.commitTransaction();
    Wait.until("the last offset", () -> clients.groupOffsets(id).equals(Map.of(local, 3L)));
    for (TopicPartition partition : List.of(local, remote)) {
      awaitMarkers(partition);
      assertEquals(List.of("1", "3"), clients.values(partition.topic()));
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void theNextCoordinatorCompletesAPreparedCommit(Node.Kind kind) throws Exception {
    useTransactionVersion((short) 2);
    String id = "prepared-" + kind;
    Node coordinator = one(kind);
    TopicPartition state = Cluster.partitionOf(Cluster.TRANSACTIONS, id);
    TopicPartition output = create(id, List.of(cluster.broker(3), opposite(kind)));
    cluster.moveLeader(state, opposite(kind));
    cluster.moveLeader(state, coordinator);
    var producer = clients.transactionalProducer(id);
    write(producer, id, 1, output);
    cluster.network().holdRequests(coordinator, cluster.brokers());
    producer.commitTransaction();
    assertEquals(TransactionState.PREPARE_COMMIT, describe(id).state());

    coordinator.pause();
    awaitMarkers(output);
    assertEquals(opposite(kind), cluster.leaderOf(state));
    write(producer, id, 2, output);
    cluster.network().heal(); // the old coordinator's markers must not end this transaction
    coordinator.resume();
    cluster.settle();
    producer.abortTransaction();
    awaitMarkers(output);
    assertEquals(List.of("1"), clients.values(id));
    assertEquals(Map.of(output, 1L), clients.groupOffsets(id));
  }

  /** A Java coordinator sends such a request when one broker succeeds two failed leaders. */
  @ParameterizedTest
  @EnumSource
  void severalMarkerEntriesOfOneProducerShareOneResult(Node.Kind kind) throws Exception {
    long producerId = 1_000_000;
    TopicPartition first = create("first-marker-" + kind, List.of(one(kind), opposite(kind)));
    TopicPartition second = create("second-marker-" + kind, List.of(one(kind), opposite(kind)));
    var request = new WriteTxnMarkersRequestData();
    for (TopicPartition partition : List.of(first, second)) {
      clients.produce(partition.topic(), "the leader is ready");
      request.markers().add(new WritableTxnMarker().setProducerId(producerId).setTopics(List.of(
          new WritableTxnMarkerTopic().setName(partition.topic())
              .setPartitionIndexes(List.of(0)))));
    }

    var response = (WriteTxnMarkersResponseData) BOX.own(new RawClient(one(kind))).call(request, 1);

    assertEquals(Map.of(producerId, Map.of(first, Errors.NONE, second, Errors.NONE)),
        new WriteTxnMarkersResponse(response).errorsByProducerId());
  }

  @Test
  void aCommitThatReachesAReplacedCoordinatorIsRetried() throws Exception {
    writeAfterAMissedElection("replaced", ONCELOG).commitTransaction();

    recover();
    awaitMarkers(new TopicPartition("replaced", 0));
    assertEquals(List.of("1"), clients.values("replaced"));
  }

  @Test
  @Tag("long")
  void aReplacedJavaCoordinatorFailsTheCommit() throws Exception {
    var producer = writeAfterAMissedElection("replaced-java", JAVA);

    assertThrows(InvalidTxnStateException.class, producer::commitTransaction);
    recover();
    clients.transactionalProducer("replaced-java"); // aborts the transaction
    awaitMarkers(new TopicPartition("replaced-java", 0));
  }

  @Test
  @Tag("long")
  void eachKindTakesOverTheDirectoryOfTheOtherInARollingRestart() throws Exception {
    useTransactionVersion((short) 2);
    Load load = new Load(cluster, new Random(Env.seed(1)));
    Faults faults = new Faults(cluster, new Random(1), load::progress);
    for (int id : List.of(2, 1, 3, 1, 2)) {
      Node broker = cluster.broker(id);
      faults.awaitProgress("before the restart of " + broker);
      broker.stop();
      broker.runAs(id == 3 || broker.kind() == JAVA ? ONCELOG : JAVA).start();
      cluster.settle();
      assertFalse(broker.log().contains("no clean shutdown file was found"), "an unclean start");
    }
    faults.awaitProgress("after the restarts");
    load.finish();
  }

  /** In version 2, the leaders open a transaction, so the producer keeps its old coordinator. */
  private static Producer<String, String> writeAfterAMissedElection(String id, Node.Kind kind)
      throws Exception {
    useTransactionVersion((short) 2);
    Node coordinator = one(kind);
    List<Node> others = List.of(cluster.broker(3), opposite(kind));
    TopicPartition output = create(id, others);
    cluster.moveLeader(Cluster.partitionOf(Cluster.TRANSACTIONS, id), coordinator);
    var producer = clients.transactionalProducer(id);
    cluster.network().split(coordinator, cluster.nodes());
    cluster.await("fencing", others, view -> !view.brokers().contains(coordinator.id()));
    producer.beginTransaction();
    producer.send(record(output, "1")).get();
    return producer;
  }

  private static Node one(Node.Kind kind) {
    return cluster.brokers(kind).get(0);
  }

  private static Node opposite(Node.Kind kind) {
    return one(kind == JAVA ? ONCELOG : JAVA);
  }

  private static TopicPartition create(String topic, List<Node> replicas, String... settings)
      throws Exception {
    cluster.createTopic(topic, List.of(replicas.stream().map(Node::id).toList()), settings);
    return new TopicPartition(topic, 0);
  }

  /**
   * Deletes by topic id. An attempt that timed out on a paused broker is executed when the broker
   * resumes, and must not delete a newer topic of the same name.
   */
  private static void delete(TopicPartition partition) throws Exception {
    Uuid id = Cluster.retry(() -> cluster.admin().describeTopics(List.of(partition.topic()))
        .allTopicNames()).get(partition.topic()).topicId();
    Cluster.retryUnless(UnknownTopicIdException.class,
        () -> cluster.admin().deleteTopics(TopicCollection.ofTopicIds(Set.of(id))).all());
    cluster.await("the deletion", view -> !view.partitions().containsKey(partition));
  }

  private static ProducerRecord<String, String> record(TopicPartition partition) {
    return record(partition, "unreplicated");
  }

  private static ProducerRecord<String, String> record(TopicPartition partition, String value) {
    return new ProducerRecord<>(partition.topic(), partition.partition(), null, value);
  }

  /** Begins a transaction that writes the number to each partition and as the group's offset. */
  private static void write(Producer<String, String> producer, String group, long number,
      TopicPartition... partitions) {
    producer.beginTransaction();
    for (TopicPartition partition : partitions) {
      producer.send(record(partition, "" + number));
    }
    producer.sendOffsetsToTransaction(Map.of(partitions[0], new OffsetAndMetadata(number)),
        clients.consumer("group.id=" + group).groupMetadata());
    producer.flush();
  }

  private static void awaitMarkers(TopicPartition partition) throws Exception {
    Wait.until("the markers in " + partition,
        () -> clients.lastStableOffset(partition) == clients.highWatermark(partition));
  }

  private static TransactionDescription describe(String id) throws Exception {
    return Cluster.retry(() -> cluster.admin().describeTransactions(List.of(id)).description(id));
  }

  private static void useTransactionVersion(short version) throws Exception {
    var update = new FeatureUpdate(version, version == 2
        ? FeatureUpdate.UpgradeType.UPGRADE : FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
    Cluster.retry(() -> cluster.admin()
        .updateFeatures(Map.of("transaction.version", update), new UpdateFeaturesOptions()).all());
    for (Node broker : cluster.brokers()) {
      Wait.until("the feature on " + broker, () -> {
        try (RawClient client = new RawClient(broker)) {
          var request = new ApiVersionsRequestData()
              .setClientSoftwareName("test").setClientSoftwareVersion("1");
          return ((ApiVersionsResponseData) client.call(request, 4)).finalizedFeatures()
              .find("transaction.version").maxVersionLevel() == version;
        }
      });
    }
  }
}

package oncelog.cluster;

import static oncelog.cluster.Node.Kind.JAVA;
import static oncelog.cluster.Node.Kind.ONCELOG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.List;
import java.util.Map;
import java.util.Random;
import oncelog.cluster.Cluster.Mode;
import oncelog.cluster.Faults.Fault;
import oncelog.support.Acls;
import oncelog.support.Authority;
import oncelog.support.Certificate.Format;
import oncelog.support.Clients;
import oncelog.support.Env;
import oncelog.support.Login;
import oncelog.support.RawClient;
import oncelog.support.Sandbox;
import oncelog.support.SecuredNode;
import oncelog.support.Wait;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A cluster with ACLs and SASL_SSL on every connection. The controller and broker 1 are Kafka, and
 * brokers 2 and 3 are oncelog. Brokers log in with SCRAM, and with PLAIN at the controller.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SecuredClusterTest {
  @RegisterExtension static final Sandbox BOX = new Sandbox();
  Cluster cluster;
  Authority authority;

  @BeforeAll
  void startCluster() throws Exception {
    Node.Kind member = SecuredNode.CONTROL ? JAVA : ONCELOG;
    authority = new Authority(BOX, "cluster authority");
    cluster = newCluster(member).set(Acls.AUTHORIZER, "super.users=User:admin;User:broker");
    configure();
    cluster.start();
  }

  Cluster newCluster(Node.Kind member) throws Exception {
    return new Cluster(BOX, Mode.FULL, JAVA, member, member);
  }

  @AfterAll
  void compareReplicas() throws Exception {
    cluster.settle();
    Audit.equalReplicas(cluster);
    for (Node broker : cluster.brokers()) {
      assertFalse(broker.log().contains(Login.SECRET), "a password in the log of " + broker);
    }
  }

  /** Sets up TLS and authentication for the nodes, and for the cluster's clients as "admin". */
  void configure() throws Exception {
    Login admin = new Login(Login.SCRAM_512, "admin");
    Login broker = new Login(Login.SCRAM_512, "broker");
    cluster.set(authority.trust(Format.PEM)).set(authority.issue("/CN=node").settings(Format.PEM))
        .set("listener.security.protocol.map=CLIENTS:SASL_SSL,PEERS:SASL_SSL,CONTROLLER:SASL_SSL",
            "sasl.enabled.mechanisms=SCRAM-SHA-512",
            "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512",
            "sasl.mechanism.controller.protocol=PLAIN",
            "listener.name.controller.sasl.enabled.mechanisms=PLAIN",
            broker.listenerSetting("CLIENTS", List.of()),
            broker.listenerSetting("PEERS", List.of()),
            new Login(Login.PLAIN, "broker").listenerSetting("CONTROLLER", List.of("broker")),
            // Connections between the nodes outlive many sessions.
            "connections.max.reauth.ms=5000",
            "listener.name.clients.scram-sha-512.connections.max.reauth.ms=3600000");
    for (Login login : List.of(admin, broker)) {
      cluster.formatWith("--add-scram",
          "SCRAM-SHA-512=[name=%s,password=%s]".formatted(login.user(), login.password()));
    }
    cluster.connectWith("security.protocol=SASL_SSL").connectWith(admin.settings())
        .connectWith(authority.trust(Format.PEM));
  }

  /** Creates a user through broker 2, and returns the client settings that identify it. */
  String[] createUser(String name) throws Exception {
    Login login = new Login(Login.SCRAM_512, name);
    byte[] salt = {1, 2, 3, 4};
    var user = new ScramCredentialUpsertion().setName(name).setIterations(4096).setSalt(salt)
        .setMechanism(ScramMechanism.SCRAM_SHA_512.type())
        .setSaltedPassword(new ScramFormatter(ScramMechanism.SCRAM_SHA_512)
            .saltedPassword(login.password(), salt, 4096));
    var response = (AlterUserScramCredentialsResponseData) connect(cluster.broker(2))
        .call(new AlterUserScramCredentialsRequestData().setUpsertions(List.of(user)), 0);
    assertEquals(0, response.results().get(0).errorCode(), response::toString);
    for (Node broker : cluster.brokers()) {
      Wait.until("the user " + name + " on " + broker, () -> accepts(broker, login));
      assertFalse(accepts(broker, login.withWrongPassword()));
    }
    return login.settings();
  }

  @ParameterizedTest
  @CsvSource({"1, 2", "2, 1"})
  void aUsersTransactionSurvivesChangesOfLeaderAndCoordinator(int first, int next)
      throws Exception {
    String name = "moved-" + first;
    var partition = new TopicPartition(name, 0);
    TopicPartition state = Cluster.partitionOf(Cluster.TRANSACTIONS, name);
    cluster.createTopic(name, List.of(List.of(first, next, 3)));
    cluster.moveLeader(state, cluster.broker(next));
    Clients user = cluster.newClients(createUser(name));
    grant(Acls.forTransactions(name, name));
    var producer = user.transactionalProducer(name);

    producer.beginTransaction();
    producer.send(new ProducerRecord<>(name, "aborted")).get();
    producer.abortTransaction();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(name, "before")).get();
    producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(7)),
        user.consumer("group.id=" + name).groupMetadata());
    cluster.moveLeader(partition, cluster.broker(next));
    cluster.moveLeader(state, cluster.broker(first));
    producer.send(new ProducerRecord<>(name, "after"));
    producer.commitTransaction();

    Wait.until("the marker", () -> user.values(name).equals(List.of("before", "after")));
    Wait.until("the offset", () -> user.groupOffsets(name).equals(Map.of(partition, 7L)));
    user.close();
  }

  /** Brokers are super users, so a request under the broker's own name would succeed. */
  @Test
  void theControllerAuthorizesTheForwardedPrincipal() throws Exception {
    RawClient user = connect(cluster.broker(3), createUser("creator"));
    List<AclBinding> acls = Acls.allow("creator", ResourceType.TOPIC, "own-", AclOperation.CREATE);
    assertEquals(Errors.CLUSTER_AUTHORIZATION_FAILED, createAcls(user, acls));
    assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, createTopic(user, "own-1"));

    grant(acls);

    assertEquals(Errors.NONE, createTopic(user, "own-1"));
    assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, createTopic(user, "other"));
  }

  @Test
  void aClientCannotFetchAsAReplicaOrWriteMarkers() throws Exception {
    Node leader = cluster.broker(2);
    var partition = new TopicPartition("open", 0);
    cluster.createTopic("open", List.of(List.of(2, 1, 3)));
    String[] user = createUser("writer");
    grant(Acls.forTransactions("writer", "open"));
    var producer = cluster.clients().transactionalProducer("open");
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("open", "a")).get();
    var state = Cluster.retry(() -> cluster.admin().describeProducers(List.of(partition))
        .partitionResult(partition)).activeProducers().get(0);
    var abort = new WritableTxnMarker().setProducerId(state.producerId())
        .setProducerEpoch((short) state.producerEpoch()).setTopics(
            List.of(new WritableTxnMarkerTopic().setName("open").setPartitionIndexes(List.of(0))));

    for (int port : List.of(leader.port(), leader.peerPort())) {
      RawClient client = BOX.own(new RawClient(port, leader.clients().config(user)));
      assertNotEquals(Errors.TOPIC_AUTHORIZATION_FAILED, fetch(client, "open", -1));
      assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, fetch(client, "open", 3));
      var response = (WriteTxnMarkersResponseData)
          client.call(new WriteTxnMarkersRequestData().setMarkers(List.of(abort)), 1);
      assertEquals(Errors.CLUSTER_AUTHORIZATION_FAILED.code(),
          response.markers().get(0).topics().get(0).partitions().get(0).errorCode());
    }

    producer.commitTransaction();
    Wait.until("the marker", () -> cluster.clients().lastStableOffset(partition) == 2);
    assertEquals(List.of("a"), cluster.clients().values("open"));
  }

  @Test
  void aRestartedMemberKnowsUsersAndAclsAsSoonAsItServes() throws Exception {
    Node broker = cluster.broker(3);
    cluster.createTopic("allowed", cluster.spread(1));
    cluster.createTopic("hidden", cluster.spread(1));
    String[] user = createUser("reader");
    grant(Acls.allow("reader", ResourceType.TOPIC, "allowed", AclOperation.READ));

    broker.stop();
    RawClient client = connect(broker.start(), user);

    assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, fetch(client, "hidden", -1));
    assertNotEquals(Errors.TOPIC_AUTHORIZATION_FAILED, fetch(client, "allowed", -1));
    cluster.settle();
  }

  @Test
  @Tag("long")
  void transactionalLoadSurvivesFaults() throws Exception {
    Random random = new Random(Env.seed(1));
    Load load = new Load(cluster, random);
    Faults faults = new Faults(cluster, random, load::progress);
    faults.inject(Fault.KILL, cluster.broker(2));
    faults.inject(Fault.PAUSE, cluster.broker(1));
    faults.inject(Fault.SPLIT, cluster.broker(3));
    faults.inject(Fault.WIPE, cluster.broker(3));
    load.finish();
    cluster.settle();
    Audit.noHangingTransaction(cluster);
  }

  /** Creates ACLs for one user through broker 2, and waits until all brokers have them. */
  private void grant(List<AclBinding> acls) throws Exception {
    assertEquals(Errors.NONE, createAcls(connect(cluster.broker(2)), acls));
    byte any = 1;
    var filter = new DescribeAclsRequestData().setPrincipalFilter(acls.get(0).entry().principal())
        .setResourceTypeFilter(any).setResourceNameFilter(null).setPatternTypeFilter(any)
        .setHostFilter(null).setOperation(any).setPermissionType(any);
    for (Node broker : cluster.brokers()) {
      RawClient client = connect(broker);
      Wait.until("the ACLs on " + broker, () -> ((DescribeAclsResponseData) client.call(filter, 3))
          .resources().stream().mapToInt(found -> found.acls().size()).sum() == acls.size());
    }
  }

  private static RawClient connect(Node broker, String... user) throws Exception {
    return BOX.own(new RawClient(broker.port(), broker.clients().config(user)));
  }

  private static boolean accepts(Node broker, Login login) throws Exception {
    try {
      connect(broker, login.settings()).close();
      return true;
    } catch (SaslAuthenticationException refused) {
      return false;
    }
  }

  private static Errors createAcls(RawClient client, List<AclBinding> acls) throws Exception {
    var response = (CreateAclsResponseData) client.call(new CreateAclsRequestData()
        .setCreations(acls.stream().map(CreateAclsRequest::aclCreation).toList()), 3);
    return Errors.forCode(response.results().get(0).errorCode());
  }

  private static Errors createTopic(RawClient client, String name) throws Exception {
    var request = new CreateTopicsRequestData().setTimeoutMs((int) Wait.LIMIT.toMillis());
    request.topics().add(
        new CreatableTopic().setName(name).setNumPartitions(1).setReplicationFactor((short) 2));
    return Errors.forCode(
        ((CreateTopicsResponseData) client.call(request, 7)).topics().find(name).errorCode());
  }

  private static Errors fetch(RawClient client, String topic, int replicaId) throws Exception {
    var request = new FetchRequestData().setReplicaId(replicaId).setTopics(List.of(new FetchTopic()
        .setTopic(topic).setPartitions(List.of(new FetchPartition().setPartitionMaxBytes(1000)))));
    var response = (FetchResponseData) client.call(request, 12);
    return Errors.forCode(response.responses().get(0).partitions().get(0).errorCode());
  }
}

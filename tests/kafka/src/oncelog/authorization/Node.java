package oncelog.authorization;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import oncelog.support.Certificate.Format;
import oncelog.support.RawClient;
import oncelog.support.Sandbox;
import oncelog.support.SecuredNode;
import oncelog.support.Wait;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** A broker with a SASL listener, and a connection to it for each user and client address. */
final class Node {
  static final List<String> HOSTS = List.of("127.0.0.1", "127.0.0.2");
  static final String NO_AUTHORIZER = "authorizer.class.name=";
  static final int TRANSACTION_TIMEOUT_MS = 86_400_000;

  /** A user at a client address. */
  record Caller(String user, String host) {
    static final Caller ADMIN = new Caller("admin", HOSTS.get(0));
  }

  /** Nothing may happen in the background, because its timing would show in the responses. */
  private static final String[] SETTINGS = {"log.cleaner.enable=false", "log.retention.ms=-1",
    "offsets.retention.check.interval.ms=86400000", "offsets.topic.num.partitions=1",
    "transaction.state.log.num.partitions=1",
    "transaction.max.timeout.ms=" + TRANSACTION_TIMEOUT_MS, "broker.session.timeout.ms=600000",
    "group.coordinator.append.linger.ms=0", "controller.quorum.append.linger.ms=0"};
  private static final String BARRIER = "barrier";

  private final SecuredNode broker;
  private final boolean isKafka;
  private final boolean hasAuthorizer;
  private final Map<Caller, RawClient> connections = new HashMap<>();
  private int barriers;

  Node(Sandbox box, boolean isKafka, String... settings) throws Exception {
    this.isKafka = isKafka;
    hasAuthorizer = !List.of(settings).contains(NO_AUTHORIZER);
    broker = new SecuredNode(box, Format.PEM, isKafka).set(SETTINGS).set(settings);
    // This feature would add a dynamic default for min.insync.replicas.
    broker.formatKafka("--feature", "eligible.leader.replicas.version=0").start();
    // Kafka creates its internal topics and loads its coordinators on first use.
    awaitSuccess(TopicRequests.create(List.of(BARRIER)), 7);
    awaitSuccess(new FindCoordinatorRequestData().setKey(BARRIER), 3);
    awaitSuccess(new FindCoordinatorRequestData().setKey(BARRIER).setKeyType((byte) 1), 3);
    awaitSuccess(new OffsetFetchRequestData().setGroupId(BARRIER), 7);
    awaitSuccess(ProducerRequests.init(BARRIER), 4);
  }

  /** Returns null if the broker closes the connection in place of a response. */
  ApiMessage call(Caller caller, ApiMessage request, int version) throws IOException {
    RawClient connection = connection(caller);
    try {
      return connection.call(request, version);
    } catch (EOFException closed) {
      connections.remove(caller).close();
      return null;
    } catch (SocketTimeoutException silent) {
      String name = isKafka ? "Kafka" : "oncelog";
      throw new IOException(name + " did not respond to " + request + " of " + caller, silent);
    }
  }

  boolean hasAuthorizer() {
    return hasAuthorizer;
  }

  Uuid topicId(String name) throws IOException {
    return connection(Caller.ADMIN).topicId(name);
  }

  /**
   * Kafka applies a change after it responds. A change becomes visible when the broker starts to
   * apply it, so earlier ones are complete once two later ones have become visible in turn.
   */
  void awaitMetadata() throws Exception {
    for (int i = 0; i < 2 && isKafka; i++) {
      String value = Integer.toString(++barriers);
      var resource = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
          .setResourceType(ConfigResource.Type.TOPIC.id()).setResourceName(BARRIER);
      resource.configs().add(new IncrementalAlterConfigsRequestData.AlterableConfig()
          .setName("retention.ms").setValue(value));
      var alter = new IncrementalAlterConfigsRequestData();
      alter.resources().add(resource);
      call(Caller.ADMIN, alter, 1);
      var describe = new DescribeConfigsRequestData().setResources(List.of(
          new DescribeConfigsResource().setResourceType(resource.resourceType())
              .setResourceName(BARRIER).setConfigurationKeys(List.of("retention.ms"))));
      Wait.until("Kafka applies its metadata",
          () -> call(Caller.ADMIN, describe, 4).toString().contains("value='" + value + "'"));
    }
  }

  /** Both brokers write a transaction's markers after they respond to EndTxn. */
  void awaitMarkers() throws Exception {
    var request = new ListTransactionsRequestData()
        .setStateFilters(List.of("PrepareCommit", "PrepareAbort", "PrepareEpochFence"));
    Wait.until("all markers are written", () -> call(Caller.ADMIN, request, 0)
        instanceof ListTransactionsResponseData list && list.transactionStates().isEmpty());
  }

  private void awaitSuccess(ApiMessage request, int version) throws Exception {
    Wait.until("the success of " + request, () -> Set.of(Errors.NONE).equals(
        Set.copyOf(Outline.of(call(Caller.ADMIN, request, version)).errors())));
  }

  private RawClient connection(Caller caller) throws IOException {
    if (!connections.containsKey(caller)) {
      connections.put(caller, broker.connect(caller.user(), InetAddress.getByName(caller.host())));
    }
    return connections.get(caller);
  }
}

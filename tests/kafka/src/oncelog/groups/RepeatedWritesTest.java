package oncelog.groups;

import static oncelog.cluster.Node.Kind.JAVA;
import static oncelog.cluster.Node.Kind.ONCELOG;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import oncelog.cluster.Cluster;
import oncelog.support.RawClient;
import oncelog.support.Release;
import oncelog.support.Sandbox;
import oncelog.support.Wait;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A write that timed out is in the log twice. The oldest and newest Java coordinators load it. */
@Tag("long")
class RepeatedWritesTest {
  private static final TopicPartition HOME = Cluster.partitionOf(Cluster.OFFSETS, "g");

  @RegisterExtension final Sandbox box = new Sandbox();
  private Cluster cluster;

  static List<Release> releases() throws IOException {
    return List.of(Release.supported().get(1), Release.newest());
  }

  @ParameterizedTest
  @MethodSource("releases")
  void aJavaCoordinatorTakesOver(Release release) throws Exception {
    cluster = new Cluster(box, Cluster.Mode.FULL, JAVA, ONCELOG, ONCELOG).use(release)
        .formatWith("--release-version", "4.0").set("broker.session.timeout.ms=60000",
            "replica.lag.time.max.ms=60000", "group.consumer.assignment.interval.ms=0");
    cluster.broker(2).set("offsets.commit.timeout.ms=1000");
    cluster.start().createTopic("t", cluster.spread(2));
    cluster.moveLeader(HOME, cluster.broker(2));
    send(2, heartbeat("nobody", 1));

    sendTwice(heartbeat("a", 0).setInstanceId("static"));
    sendTwice(heartbeat("b", 0));
    sendTwice(heartbeat("a", -2).setInstanceId("static"));
    int epoch = sendTwice(heartbeat("c", 0).setInstanceId("static")).memberEpoch();
    sendTwice(heartbeat("b", -1));

    cluster.moveLeader(HOME, cluster.broker(1));
    var response = send(1, heartbeat("c", epoch));
    assertEquals(0, response.errorCode(), response::toString);
    assertEquals(2, response.assignment().topicPartitions().get(0).partitions().size());
  }

  private static ConsumerGroupHeartbeatRequestData heartbeat(String member, int epoch) {
    return new ConsumerGroupHeartbeatRequestData().setGroupId("g").setMemberId(member)
        .setMemberEpoch(epoch).setRebalanceTimeoutMs(60_000).setTopicPartitions(List.of())
        .setSubscribedTopicNames(List.of("t"));
  }

  private ConsumerGroupHeartbeatResponseData sendTwice(ApiMessage request) throws Exception {
    cluster.broker(3).process().signal("STOP");
    assertEquals(Errors.COORDINATOR_NOT_AVAILABLE.code(), sendOnce(2, request).errorCode());
    cluster.broker(3).process().signal("CONT");
    return send(2, request);
  }

  private ConsumerGroupHeartbeatResponseData send(int broker, ApiMessage request) throws Exception {
    var last = new AtomicReference<ConsumerGroupHeartbeatResponseData>();
    Wait.until("the coordinator", () -> {
      last.set(sendOnce(broker, request));
      return !(Errors.forCode(last.get().errorCode()).exception() instanceof RetriableException);
    });
    return last.get();
  }

  private ConsumerGroupHeartbeatResponseData sendOnce(int broker, ApiMessage request)
      throws IOException {
    try (RawClient client = new RawClient(cluster.broker(broker))) {
      return (ConsumerGroupHeartbeatResponseData) client.call(request, 1);
    }
  }
}

package oncelog.groups;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import oncelog.support.RawClient;
import oncelog.support.Wait;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData.TopicPartitions;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/**
 * Seeded requests of the members of one group, valid and invalid. Two brokers get the same requests
 * for as long as they give the same responses.
 */
final class RandomMembers {
  static final Map<String, Integer> TOPICS = new TreeMap<>(Map.of("a", 5, "b", 3));
  /** Only the range assignor gives equal targets. No deadline passes, and no join waits. */
  static final String[] SETTINGS = {"group.consumer.assignors=range", "group.consumer.max.size=4",
    "group.consumer.assignment.interval.ms=0", "group.consumer.assignor.offload.enable=false",
    "group.consumer.session.timeout.ms=1800000", "group.consumer.max.session.timeout.ms=1800000",
    "group.consumer.migration.policy=upgrade", "group.coordinator.append.linger.ms=0"};
  private static final int TIMEOUT_MS = 1_800_000;

  private static final class Member {
    String id;
    String instance;
    int epoch;
    int previousEpoch;
    List<TopicPartition> assigned = List.of();
    List<TopicPartition> owned = List.of();
  }

  private final Random random;
  private final String group;
  private final List<Member> members = new ArrayList<>();
  private final Map<Uuid, String> names = new HashMap<>();
  private final Set<Errors> errors = new TreeSet<>();
  private RawClient client;
  private String lastRequest;

  RandomMembers(long seed) {
    random = new Random(seed);
    group = "group-" + seed;
    for (int index = 0; index < 5; index++) {
      members.add(new Member());
      members.get(index).id = "m" + index;
      members.get(index).instance = index < 2 ? "static" : null;
    }
  }

  RandomMembers connect(RawClient next) throws Exception {
    client = next;
    for (String topic : TOPICS.keySet()) {
      names.put(client.topicId(topic), topic);
    }
    Wait.until("the coordinator", () -> !(Errors.forCode(described().errorCode()).exception()
        instanceof RetriableException));
    return this;
  }

  Set<Errors> errors() {
    return errors;
  }

  String lastRequest() {
    return lastRequest;
  }

  /** Sends the next request, and returns its outcome. */
  String step() throws IOException {
    Member member = members.get(random.nextInt(members.size()));
    if (!oneIn(3)) {
      member.owned = member.assigned;
    }
    if (oneIn(5)) {
      return oneIn(4) ? fetchOffsets(member) : commit(member);
    }
    boolean isClassic = member.id.equals("m4") && !oneIn(10) && !described().members().isEmpty();
    return isClassic ? classic(member) : heartbeat(member);
  }

  /** The group's description, with sorted lists and without topic ids. */
  String state() throws IOException {
    var found = described();
    Set<String> lines = new TreeSet<>();
    for (var member : found.members()) {
      lines.add("\n  " + Arrays.asList(member.memberId(), member.instanceId(), member.rackId(),
          member.memberEpoch(), member.memberType(), member.clientId(), member.clientHost(),
          new TreeSet<>(member.subscribedTopicNames()), member.subscribedTopicRegex(),
          sorted(member.assignment()), sorted(member.targetAssignment())));
    }
    return List.of(Errors.forCode(found.errorCode()), found.groupState(), found.groupEpoch(),
        found.assignmentEpoch(), found.assignorName(), lines).toString();
  }

  private static Object sorted(ConsumerGroupDescribeResponseData.Assignment assignment) {
    return assignment.topicPartitions().stream().flatMap(topic ->
        topic.partitions().stream().map(number -> topic.topicName() + number)).sorted().toList();
  }

  private ConsumerGroupDescribeResponseData.DescribedGroup described() throws IOException {
    return ((ConsumerGroupDescribeResponseData) client.call(
        new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group)), 1)).groups().get(0);
  }

  private boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  @SafeVarargs
  private <T> T any(T... values) {
    return values[random.nextInt(values.length)];
  }

  /** Never empty: next to such a member, Kafka can assign nothing to the others. */
  private List<String> subscription() {
    return any(List.of("a"), List.of("a", "b"), List.of("b", "a"), List.of("b", "c"), List.of("c"));
  }

  private int epochOf(Member member, int rarity) {
    return !oneIn(rarity) ? member.epoch : any(member.previousEpoch, member.previousEpoch,
        member.epoch - 2, member.epoch + 1, 0, -1, -2);
  }

  private ApiMessage call(ApiMessage request, int version) throws IOException {
    lastRequest = "v" + version + " " + request;
    return client.call(request, version);
  }

  private String outcome(short code) {
    errors.add(Errors.forCode(code));
    return Errors.forCode(code).name();
  }

  private static void advance(Member member, int epoch) {
    if (epoch != member.epoch) {
      member.previousEpoch = member.epoch;
      member.epoch = epoch;
    }
  }

  /** The holder of an instance id leaves instead of joining again, which only oncelog allows. */
  private int heartbeatEpoch(Member member) throws IOException {
    int epoch = epochOf(member, 4);
    boolean repeatsJoin = epoch == 0 && member.instance != null && described().members().stream()
        .anyMatch(known -> known.memberId().equals(member.id) && known.memberEpoch() != -2);
    return repeatsJoin ? -2 : epoch;
  }

  private String heartbeat(Member member) throws IOException {
    int epoch = heartbeatEpoch(member);
    List<TopicPartitions> owned = new ArrayList<>();
    names.forEach((id, name) -> owned.add(new TopicPartitions().setTopicId(id).setPartitions(
        member.owned.stream().filter(partition -> partition.topic().equals(name))
            .map(TopicPartition::partition).toList())));
    boolean dropsAll = epoch == 0 && !oneIn(20);
    owned.removeIf(topic -> dropsAll || topic.partitions().isEmpty());
    var request = new ConsumerGroupHeartbeatRequestData().setGroupId(oneIn(100) ? "" : group)
        .setMemberId(epoch != 0 && oneIn(50) ? "" : member.id).setMemberEpoch(epoch)
        .setInstanceId(epoch != 0 && oneIn(30) ? any("", null) : member.instance)
        .setRackId(oneIn(20) ? any("", "east", "west") : null)
        .setRebalanceTimeoutMs(oneIn(10) == (epoch == 0) ? -1 : TIMEOUT_MS)
        .setSubscribedTopicNames(oneIn(8) == (epoch == 0) ? null : subscription())
        .setServerAssignor(oneIn(20) ? any("range", "uniform") : null)
        .setTopicPartitions(oneIn(8) ? null : owned);
    var response = (ConsumerGroupHeartbeatResponseData) call(request, any(0, 1, 1));
    if (response.errorCode() == 0) {
      advance(member, Math.max(response.memberEpoch(), 0));
    } else if (epoch == member.epoch && oneIn(2)) {
      advance(member, 0);
    }
    if (response.assignment() != null) {
      member.assigned = response.assignment().topicPartitions().stream()
          .flatMap(topic -> topic.partitions().stream()
              .map(number -> new TopicPartition(names.get(topic.topicId()), number)))
          .sorted(Comparator.comparing(Object::toString)).toList();
    }
    return outcome(response.errorCode()) + Arrays.asList(response.memberId(),
        response.memberEpoch(), response.heartbeatIntervalMs(),
        response.assignment() == null ? null : member.assigned);
  }

  private String classic(Member member) throws IOException {
    if (oneIn(12)) {
      return outcome(((LeaveGroupResponseData) call(
          new LeaveGroupRequestData().setGroupId(group).setMemberId(member.id), 2)).errorCode());
    }
    if (oneIn(3)) {
      return outcome(((HeartbeatResponseData) call(new HeartbeatRequestData().setGroupId(group)
          .setMemberId(member.id).setGenerationId(epochOf(member, 6)), 4)).errorCode());
    }
    if (oneIn(2)) {
      var synced = (SyncGroupResponseData) call(new SyncGroupRequestData().setGroupId(group)
          .setMemberId(member.id).setGenerationId(epochOf(member, 6)), 4);
      if (synced.errorCode() == 0) {
        member.assigned = ConsumerProtocol.deserializeAssignment(
            ByteBuffer.wrap(synced.assignment())).partitions().stream()
            .sorted(Comparator.comparing(Object::toString)).toList();
      }
      return outcome(synced.errorCode()) + member.assigned;
    }
    var request = new JoinGroupRequestData().setGroupId(group).setMemberId(member.id)
        .setSessionTimeoutMs(TIMEOUT_MS).setRebalanceTimeoutMs(TIMEOUT_MS)
        .setProtocolType(oneIn(20) ? "connect" : "consumer");
    request.protocols().add(new JoinGroupRequestProtocol().setName(oneIn(20) ? "other" : "range")
        .setMetadata(Utils.toArray(ConsumerProtocol.serializeSubscription(
            new Subscription(oneIn(4) ? subscription() : List.of("a"), null, member.owned)))));
    var joined = (JoinGroupResponseData) call(request, 9);
    if (joined.errorCode() == 0) {
      advance(member, joined.generationId());
    }
    return outcome(joined.errorCode()) + joined.generationId() + joined.leader();
  }

  private String commit(Member member) throws IOException {
    var request = new OffsetCommitRequestData().setGroupId(group).setMemberId(member.id)
        .setGenerationIdOrMemberEpoch(epochOf(member, 2)).setTopics(List.of(
            new OffsetCommitRequestTopic().setName(any("a", "b")).setPartitions(List.of(
                new OffsetCommitRequestPartition().setPartitionIndex(random.nextInt(4))))));
    return outcome(((OffsetCommitResponseData) call(request, oneIn(10) ? 8 : 9))
        .topics().get(0).partitions().get(0).errorCode());
  }

  private String fetchOffsets(Member member) throws IOException {
    int epoch = epochOf(member, 2);
    // Kafka returns UNKNOWN_SERVER_ERROR for an epoch without a member id.
    var request = new OffsetFetchRequestData().setGroups(List.of(new OffsetFetchRequestGroup()
        .setGroupId(group).setMemberId(epoch < 0 && oneIn(2) ? null : member.id).setTopics(null)
        .setMemberEpoch(epoch)));
    return outcome(((OffsetFetchResponseData) call(request, 9)).groups().get(0).errorCode());
  }
}

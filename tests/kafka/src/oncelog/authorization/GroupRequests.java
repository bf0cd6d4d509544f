package oncelog.authorization;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/** Random requests about groups. A group has at most one member, so no request waits. */
final class GroupRequests implements Requests {
  /** Ends the ids of KIP-848 groups. */
  static final String CONSUMERS = "-consumers";
  private static final int TIMEOUT_MS = 1_800_000;

  private record Member(String id, int generation) {}

  private final Dice dice;
  private final Map<String, Member> members = new HashMap<>();

  GroupRequests(Dice dice) {
    this.dice = dice;
  }

  @Override
  public Map<ApiKeys, Maker> makers() {
    return Map.ofEntries(
        Map.entry(ApiKeys.FIND_COORDINATOR, this::findCoordinator),
        Map.entry(ApiKeys.JOIN_GROUP, version -> join(dice.name())),
        Map.entry(ApiKeys.SYNC_GROUP, version -> sync(dice.name())),
        Map.entry(ApiKeys.HEARTBEAT, version -> heartbeat(dice.name())),
        Map.entry(ApiKeys.LEAVE_GROUP, version -> leave(dice.name(), version)),
        Map.entry(ApiKeys.OFFSET_COMMIT,
            version -> commit(dice.name(), dice.some(dice::topicOrInternal))),
        Map.entry(ApiKeys.OFFSET_FETCH, this::offsetFetch),
        Map.entry(ApiKeys.OFFSET_DELETE, version -> offsetDelete()),
        Map.entry(ApiKeys.DESCRIBE_GROUPS, version -> new DescribeGroupsRequestData()
            .setGroups(dice.some(dice::name))
            .setIncludeAuthorizedOperations(version >= 3 && !dice.oneIn(4))),
        Map.entry(ApiKeys.CONSUMER_GROUP_HEARTBEAT,
            version -> consumerHeartbeat(dice.name(), dice.any(0, 0, 0, -1))),
        Map.entry(ApiKeys.CONSUMER_GROUP_DESCRIBE, version -> new ConsumerGroupDescribeRequestData()
            .setGroupIds(dice.some(() -> dice.name() + dice.any("", CONSUMERS, CONSUMERS)))
            .setIncludeAuthorizedOperations(dice.oneIn(2))),
        Map.entry(ApiKeys.LIST_GROUPS, version -> new ListGroupsRequestData()),
        Map.entry(ApiKeys.DELETE_GROUPS,
            version -> new DeleteGroupsRequestData().setGroupsNames(dice.some(dice::name))));
  }

  @Override
  public void observe(ApiMessage request, ApiMessage response) {
    if (request instanceof JoinGroupRequestData join
        && response instanceof JoinGroupResponseData joined) {
      Errors error = Errors.forCode(joined.errorCode());
      if (error == Errors.NONE || error == Errors.MEMBER_ID_REQUIRED) {
        members.put(join.groupId(), new Member(joined.memberId(), joined.generationId()));
      } else if (error == Errors.UNKNOWN_MEMBER_ID) {
        members.remove(join.groupId());
      }
    } else if (request instanceof LeaveGroupRequestData leave
        && response instanceof LeaveGroupResponseData left && left.errorCode() == 0) {
      members.remove(leave.groupId());
    }
  }

  private Member member(String group) {
    return members.getOrDefault(group, new Member("", -1));
  }

  private ApiMessage findCoordinator(int version) {
    var request = new FindCoordinatorRequestData()
        .setKeyType((byte) (version == 0 ? 0 : dice.any(0, 0, 0, 1, 1, 1, 2)));
    return version < 4 ? request.setKey(dice.name())
        : request.setCoordinatorKeys(dice.some(dice::name));
  }

  private ApiMessage join(String group) {
    var subscription = new Subscription(dice.existing().subList(0, 1));
    var request = new JoinGroupRequestData().setGroupId(group).setMemberId(member(group).id())
        .setSessionTimeoutMs(TIMEOUT_MS).setRebalanceTimeoutMs(TIMEOUT_MS)
        .setProtocolType("consumer");
    request.protocols().add(new JoinGroupRequestProtocol().setName("range")
        .setMetadata(Utils.toArray(ConsumerProtocol.serializeSubscription(subscription))));
    return request;
  }

  private ApiMessage sync(String group) {
    return new SyncGroupRequestData().setGroupId(group).setMemberId(member(group).id())
        .setGenerationId(member(group).generation()).setProtocolType("consumer")
        .setProtocolName(dice.oneIn(4) ? null : "range");
  }

  private ApiMessage heartbeat(String group) {
    return new HeartbeatRequestData().setGroupId(group).setMemberId(member(group).id())
        .setGenerationId(member(group).generation());
  }

  ApiMessage consumerHeartbeat(String name, int epoch) {
    return new ConsumerGroupHeartbeatRequestData().setGroupId(name + CONSUMERS).setMemberId("m")
        .setMemberEpoch(epoch).setRebalanceTimeoutMs(TIMEOUT_MS).setTopicPartitions(List.of())
        .setSubscribedTopicNames(dice.some(dice::topic));
  }

  ApiMessage leave(String group, int version) {
    var request = new LeaveGroupRequestData().setGroupId(group);
    String id = member(group).id();
    return version < 3 ? request.setMemberId(id)
        : request.setMembers(List.of(new MemberIdentity().setMemberId(id)));
  }

  ApiMessage commit(String group, List<String> topics) {
    var request = new OffsetCommitRequestData().setGroupId(group).setMemberId(member(group).id())
        .setGenerationIdOrMemberEpoch(member(group).generation());
    for (String topic : topics) {
      request.topics().add(new OffsetCommitRequestTopic().setName(topic).setPartitions(List.of(
          new OffsetCommitRequestPartition().setPartitionIndex(dice.partition())
              .setCommittedOffset(dice.between(0, 99)))));
    }
    return request;
  }

  private ApiMessage offsetFetch(int version) {
    var request = new OffsetFetchRequestData().setRequireStable(version >= 7 && dice.oneIn(2));
    if (version < 8) {
      return request.setGroupId(dice.name()).setTopics(version >= 2 && dice.oneIn(2) ? null
          : dice.some(() -> new OffsetFetchRequestTopic().setName(dice.topic())
              .setPartitionIndexes(List.of(0, 7))));
    }
    for (String group : dice.some(dice::name)) {
      request.groups().add(new OffsetFetchRequestGroup().setGroupId(group).setTopics(
          dice.oneIn(2) ? null : dice.some(() -> new OffsetFetchRequestTopics()
              .setName(dice.topic()).setPartitionIndexes(List.of(0, 7)))));
    }
    return request;
  }

  private ApiMessage offsetDelete() {
    var request = new OffsetDeleteRequestData().setGroupId(dice.name());
    for (String topic : dice.some(dice::topic)) {
      request.topics().add(new OffsetDeleteRequestTopic().setName(topic).setPartitions(
          List.of(new OffsetDeleteRequestPartition().setPartitionIndex(dice.partition()))));
    }
    return request;
  }
}

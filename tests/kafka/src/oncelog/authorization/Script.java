package oncelog.authorization;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.resource.ResourceType;

/** The requests of one seed for one broker. Two scripts of a seed make the same random choices. */
final class Script {
  /** One request. */
  record Step(Node.Caller caller, ApiMessage request, int version) {
    ApiKeys api() {
      return ApiKeys.forId(request.apiKey());
    }
  }

  /** These wait for markers, or fail while Kafka writes them. */
  private static final Set<ApiKeys> ENDING = Set.of(ApiKeys.END_TXN, ApiKeys.INIT_PRODUCER_ID);

  private final long seed;
  private final Dice dice;
  private final Node node;
  private final SecurityRequests security;
  private final GroupRequests groups;
  private final List<Requests> sources;
  private final Map<ApiKeys, Requests.Maker> makers = new EnumMap<>(ApiKeys.class);

  Script(long seed, Node node) {
    this.seed = seed;
    this.node = node;
    dice = new Dice(seed);
    security = new SecurityRequests(dice);
    groups = new GroupRequests(dice);
    sources = List.of(security, groups, new TopicRequests(dice, node),
        new ProducerRequests(dice, node.hasAuthorizer()));
    sources.forEach(source -> makers.putAll(source.makers()));
  }

  /** Creates the seed's topics, groups, transactional ids and ACLs. */
  List<Step> opening() {
    List<Step> steps = new ArrayList<>(List.of(asAdmin(TopicRequests.create(dice.existing()), 7)));
    for (String name : dice.existing()) {
      steps.add(asAdmin(groups.commit(name, dice.existing()), 8));
      steps.add(asAdmin(ProducerRequests.init(name), 4));
    }
    steps.add(asAdmin(security.aclSet(seed % 4 == 0), 3));
    return steps;
  }

  /** A request of one of {@code apis}, in one of its versions. */
  Step next(List<ApiVersion> apis) throws IOException {
    ApiVersion range = dice.anyOf(apis);
    ApiKeys api = ApiKeys.forId(range.apiKey());
    assertTrue(makers.containsKey(api), () -> "add random requests for " + api);
    int version = dice.oneIn(3) ? range.maxVersion()
        : dice.between(range.minVersion(), range.maxVersion());
    var caller = new Node.Caller(dice.oneIn(10) ? "admin" : dice.any("alice", "bob"),
        dice.anyOf(Node.HOSTS));
    return new Step(caller, makers.get(api).make(version), version);
  }

  /** Reads the state that the requests left, and deletes the ACLs, groups and topics. */
  List<Step> closing() {
    List<Step> steps = new ArrayList<>();
    steps.add(asAdmin(new MetadataRequestData().setTopics(null), 12));
    steps.add(asAdmin(new DescribeUserScramCredentialsRequestData().setUsers(null), 0));
    steps.add(asAdmin(new DescribeTransactionsRequestData().setTransactionalIds(dice.all()), 0));
    steps.add(asAdmin(new DescribeGroupsRequestData().setGroups(dice.all()), 5));
    for (String name : dice.all()) {
      var end = new ListOffsetsTopic().setName(name).setPartitions(
          List.of(new ListOffsetsPartition().setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP)));
      steps.add(asAdmin(new ListOffsetsRequestData().setReplicaId(-1).setTopics(List.of(end)), 7));
      steps.add(asAdmin(new OffsetFetchRequestData().setGroupId(name).setTopics(null), 7));
      steps.add(asAdmin(ProducerRequests.init(name), 4));
      steps.add(asAdmin(groups.leave(name, 4), 4));
      steps.add(asAdmin(groups.consumerHeartbeat(name, -1), 1));
      steps.add(asAdmin(new DeleteGroupsRequestData()
          .setGroupsNames(List.of(name + GroupRequests.CONSUMERS)), 2));
    }
    byte any = ResourceType.ANY.code();
    steps.add(asAdmin(new DeleteAclsRequestData().setFilters(List.of(new DeleteAclsFilter()
        .setResourceTypeFilter(any).setResourceNameFilter(null).setPatternTypeFilter(any)
        .setPrincipalFilter(null).setHostFilter(null).setOperation(any)
        .setPermissionType(any))), 3));
    steps.add(asAdmin(new DeleteGroupsRequestData().setGroupsNames(dice.all()), 2));
    steps.add(asAdmin(
        new DeleteTopicsRequestData().setTopicNames(dice.all()).setTimeoutMs(60_000), 5));
    return steps;
  }

  /** Sends a request, retries it as a client would, and waits until its effects are visible. */
  Outline run(Step step) throws Exception {
    ApiMessage response = node.call(step.caller(), step.request(), step.version());
    Outline outline = Outline.of(response);
    boolean mayCreate = step.request() instanceof MetadataRequestData metadata
        && metadata.allowAutoTopicCreation();
    if (mayCreate || step.api().forwardable && outline.errors().contains(Errors.NONE)) {
      node.awaitMetadata();
    } else if (ENDING.contains(step.api())) {
      node.awaitMarkers();
    }
    if (mayCreate || outline.errors().contains(Errors.CONCURRENT_TRANSACTIONS)) {
      response = node.call(step.caller(), step.request(), step.version());
    }
    for (Requests source : sources) {
      source.observe(step.request(), response);
    }
    omitKnownDifferences(step.request(), response);
    return Outline.of(response);
  }

  /** Fields that differ with or without an authorizer; see tools/broker/handlers. */
  private static void omitKnownDifferences(ApiMessage request, ApiMessage response) {
    if (request instanceof CreateTopicsRequestData create && create.validateOnly()
        && response instanceof CreateTopicsResponseData created) {
      created.topics().forEach(topic -> topic.setTopicId(Uuid.ZERO_UUID));
    } else if (response instanceof MetadataResponseData metadata) {
      metadata.topics().stream().filter(topic -> topic.isInternal())
          .forEach(topic -> topic.partitions().forEach(one -> one.setLeaderEpoch(-1)));
    } else if (response instanceof DescribeGroupsResponseData described) {
      described.groups().forEach(group -> group.members().forEach(one -> one.setClientHost("")));
    } else if (response instanceof FetchResponseData fetched) {
      fetched.responses().stream().flatMap(topic -> topic.partitions().stream())
          .filter(one -> one.errorCode() != 0).forEach(one -> one.setAbortedTransactions(null));
    }
  }

  private static Step asAdmin(ApiMessage request, int version) {
    return new Step(Node.Caller.ADMIN, request, version);
  }
}

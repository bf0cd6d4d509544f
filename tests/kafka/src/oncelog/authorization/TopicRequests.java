package oncelog.authorization;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ReplicaState;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** Random requests about topics, their records, configuration and the cluster. */
final class TopicRequests implements Requests {
  private static final int TIMEOUT_MS = 60_000;

  private final Dice dice;
  private final Node node;

  TopicRequests(Dice dice, Node node) {
    this.dice = dice;
    this.node = node;
  }

  @Override
  public Map<ApiKeys, Maker> makers() {
    return Map.ofEntries(
        Map.entry(ApiKeys.FETCH, this::fetch),
        Map.entry(ApiKeys.LIST_OFFSETS, version -> listOffsets()),
        Map.entry(ApiKeys.METADATA, this::metadata),
        Map.entry(ApiKeys.CREATE_TOPICS, version -> createTopics()),
        Map.entry(ApiKeys.DELETE_TOPICS, this::deleteTopics),
        Map.entry(ApiKeys.DELETE_RECORDS, version -> deleteRecords()),
        Map.entry(ApiKeys.OFFSET_FOR_LEADER_EPOCH, version -> offsetForLeaderEpoch()),
        Map.entry(ApiKeys.DESCRIBE_CONFIGS, version -> describeConfigs()),
        Map.entry(ApiKeys.ALTER_CONFIGS, version -> alterConfigs()),
        Map.entry(ApiKeys.INCREMENTAL_ALTER_CONFIGS, version -> incrementalAlterConfigs()),
        Map.entry(ApiKeys.CREATE_PARTITIONS, version -> createPartitions()),
        Map.entry(ApiKeys.DESCRIBE_LOG_DIRS, version -> describeLogDirs()),
        Map.entry(ApiKeys.LIST_PARTITION_REASSIGNMENTS,
            version -> new ListPartitionReassignmentsRequestData()),
        Map.entry(ApiKeys.DESCRIBE_CLUSTER, version -> new DescribeClusterRequestData()
            .setIncludeClusterAuthorizedOperations(!dice.oneIn(4))));
  }

  static CreateTopicsRequestData create(List<String> names) {
    var request = new CreateTopicsRequestData().setTimeoutMs(TIMEOUT_MS);
    names.forEach(name -> request.topics().add(
        new CreatableTopic().setName(name).setNumPartitions(1).setReplicationFactor((short) 1)));
    return request;
  }

  private ApiMessage createTopics() {
    var request = create(dice.some(dice::topic)).setValidateOnly(dice.oneIn(4));
    if (dice.oneIn(8)) {
      request.topics().add(request.topics().iterator().next().duplicate());
    }
    return request;
  }

  private ApiMessage deleteTopics(int version) throws IOException {
    var request = new DeleteTopicsRequestData().setTimeoutMs(TIMEOUT_MS);
    for (String name : dice.some(dice::topic)) {
      if (version < 6) {
        request.topicNames().add(name);
      } else if (dice.oneIn(2)) {
        request.topics().add(new DeleteTopicState().setName(name));
      } else {
        request.topics().add(new DeleteTopicState().setName(null).setTopicId(node.topicId(name)));
      }
    }
    return request;
  }

  private ApiMessage createPartitions() {
    var request = new CreatePartitionsRequestData().setTimeoutMs(TIMEOUT_MS)
        .setValidateOnly(dice.oneIn(2));
    do {
      request.topics().add(
          new CreatePartitionsTopic().setName(dice.topic()).setCount(2).setAssignments(null));
    } while (dice.oneIn(3));
    return request;
  }

  private ApiMessage metadata(int version) throws IOException {
    var request = new MetadataRequestData()
        .setAllowAutoTopicCreation(version < 4 || dice.oneIn(4))
        .setIncludeTopicAuthorizedOperations(version >= 8 && !dice.oneIn(4))
        .setIncludeClusterAuthorizedOperations(version >= 8 && version <= 10 && !dice.oneIn(4));
    if (dice.oneIn(4)) {
      return request.setTopics(version == 0 ? List.of() : null);
    }
    boolean byId = version >= 12 && dice.oneIn(2);
    for (String name : dice.some(dice::topicOrInternal)) {
      request.topics().add(new MetadataRequestTopic().setName(byId ? null : name)
          .setTopicId(byId ? node.topicId(name) : Uuid.ZERO_UUID));
    }
    return request;
  }

  private ApiMessage fetch(int version) throws IOException {
    var request = new FetchRequestData().setIsolationLevel((byte) dice.between(0, 1));
    if (dice.oneIn(5)) {
      request.setReplicaId(version < 15 ? 2 : -1)
          .setReplicaState(new ReplicaState().setReplicaId(version < 15 ? -1 : 2));
    }
    for (String name : dice.some(dice::topic)) {
      request.topics().add(new FetchTopic().setTopic(name).setTopicId(node.topicId(name))
          .setPartitions(List.of(
              new FetchPartition().setPartition(dice.partition()).setPartitionMaxBytes(1 << 20))));
    }
    return request;
  }

  private ApiMessage listOffsets() {
    var request = new ListOffsetsRequestData().setReplicaId(dice.any(-1, -1, -1, -2, 2))
        .setTimeoutMs(TIMEOUT_MS);
    for (String name : dice.some(dice::topic)) {
      request.topics().add(new ListOffsetsTopic().setName(name).setPartitions(List.of(
          new ListOffsetsPartition().setPartitionIndex(dice.partition())
              .setTimestamp(dice.between(-2, -1)))));
    }
    return request;
  }

  private ApiMessage deleteRecords() {
    var request = new DeleteRecordsRequestData().setTimeoutMs(TIMEOUT_MS);
    for (String name : dice.some(dice::topic)) {
      request.topics().add(new DeleteRecordsTopic().setName(name).setPartitions(List.of(
          new DeleteRecordsPartition().setPartitionIndex(dice.partition())
              .setOffset(dice.any(0, 0, 1)))));
    }
    return request;
  }

  private ApiMessage offsetForLeaderEpoch() {
    var request = new OffsetForLeaderEpochRequestData().setReplicaId(dice.any(-1, -2, 2));
    for (String name : dice.some(dice::topic)) {
      request.topics().add(new OffsetForLeaderTopic().setTopic(name).setPartitions(
          List.of(new OffsetForLeaderPartition().setPartition(dice.partition()))));
    }
    return request;
  }

  private ApiMessage describeLogDirs() {
    var request = new DescribeLogDirsRequestData();
    request.topics().add(
        new DescribableLogDirTopic().setTopic(dice.topic()).setPartitions(List.of(0)));
    return request;
  }

  /** Some topics, or one resource of another type. */
  private List<ConfigResource> resources() {
    if (!dice.oneIn(3)) {
      return dice.some(() -> new ConfigResource(ConfigResource.Type.TOPIC, dice.topic()));
    }
    return List.of(dice.any(new ConfigResource(ConfigResource.Type.BROKER, dice.any("1", "")),
        new ConfigResource(ConfigResource.Type.BROKER_LOGGER, "1"),
        new ConfigResource(ConfigResource.Type.CLIENT_METRICS, dice.name()),
        new ConfigResource(ConfigResource.Type.GROUP, dice.name())));
  }

  private ApiMessage describeConfigs() {
    var request = new DescribeConfigsRequestData();
    for (ConfigResource resource : resources()) {
      request.resources().add(new DescribeConfigsResource().setResourceName(resource.name())
          .setResourceType(resource.type().id()).setConfigurationKeys(List.of("segment.ms")));
    }
    return request;
  }

  private ApiMessage alterConfigs() {
    var request = new AlterConfigsRequestData();
    for (ConfigResource resource : resources()) {
      var altered = new AlterConfigsRequestData.AlterConfigsResource()
          .setResourceType(resource.type().id()).setResourceName(resource.name());
      if (resource.type() == ConfigResource.Type.TOPIC) {
        altered.configs().add(new AlterConfigsRequestData.AlterableConfig()
            .setName("segment.ms").setValue(dice.between(1, 9) + "00000000"));
      } else {
        request.setValidateOnly(true);
      }
      request.resources().add(altered);
    }
    return request;
  }

  private ApiMessage incrementalAlterConfigs() {
    var request = new IncrementalAlterConfigsRequestData();
    for (ConfigResource resource : resources()) {
      var altered = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
          .setResourceType(resource.type().id()).setResourceName(resource.name());
      if (resource.type() == ConfigResource.Type.TOPIC) {
        altered.configs().add(new IncrementalAlterConfigsRequestData.AlterableConfig()
            .setName("segment.ms").setValue(dice.between(1, 9) + "00000000"));
      } else {
        request.setValidateOnly(true);
      }
      request.resources().add(altered);
    }
    return request;
  }
}

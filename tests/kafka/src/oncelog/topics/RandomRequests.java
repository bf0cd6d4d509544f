package oncelog.topics;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import oncelog.support.RawClient;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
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
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** A seeded sequence of valid and invalid requests. Only topic ids depend on the broker. */
final class RandomRequests {
  record Request(ApiMessage body, int version) {}

  private final Random random;
  private final String prefix;
  private final long now;
  private final RawClient broker;
  /** By producer id, epoch, first sequence and record count. */
  private final Map<List<Integer>, SimpleRecord[]> firstRecords = new HashMap<>();

  RandomRequests(long seed, long now, RawClient broker) {
    random = new Random(seed);
    prefix = "s" + seed;
    this.now = now;
    this.broker = broker;
  }

  Request next() throws IOException {
    return switch (random.nextInt(22)) {
      case 0, 1, 2 -> createTopics();
      case 3 -> random.nextBoolean() ? deleteTopics() : deleteGroups();
      case 4 -> createPartitions();
      case 5 -> alterConfigs();
      case 6 -> incrementalAlterConfigs();
      case 7 -> describeConfigs();
      case 8 -> metadata();
      case 9, 10 -> fetch();
      case 11 -> listOffsets();
      case 12 -> deleteRecords();
      case 13, 14 -> offsetCommit();
      case 15, 16 -> offsetFetch();
      case 17 -> offsetDelete();
      default -> produce();
    };
  }

  @SafeVarargs
  private <T> T any(T... values) {
    return values[random.nextInt(values.length)];
  }

  private boolean rarely() {
    return random.nextInt(8) == 0;
  }

  private int between(int min, int max) {
    return random.nextInt(min, max + 1);
  }

  private String topic() {
    return rarely() ? any(prefix + "_b", "not valid", "..", "") : prefix + any("a", "a", ".b");
  }

  private int partition() {
    return rarely() ? between(-1, 4) : 0;
  }

  private String group() {
    return prefix + any("g", "g", "h");
  }

  private List<Integer> replicas() {
    return rarely() ? any(List.of(), List.of(2), List.of(1, 1)) : List.of(1);
  }

  /** A name and a value. None of them makes a response depend on the time. */
  private String[] setting() {
    String setting = rarely()
        ? any("unknown=1", "retention.ms=soon", "segment.bytes=100", "retention.ms")
        : any("cleanup.policy=compact", "cleanup.policy=delete", "cleanup.policy=compact,delete",
            "max.message.bytes=150", "retention.ms=-1", "compression.type=uncompressed",
            "min.insync.replicas=2", "message.timestamp.before.max.ms=86400000",
            "min.compaction.lag.ms=999999999999", "max.compaction.lag.ms=99999999999");
    return Arrays.copyOf(setting.split("="), 2);
  }

  private Request createTopics() {
    var request = new CreateTopicsRequestData().setValidateOnly(rarely());
    do {
      var topic = new CreatableTopic().setName(topic())
          .setNumPartitions(rarely() ? any(0, -2) : any(-1, -1, 2))
          .setReplicationFactor((short) (rarely() ? between(-2, 2) : -1));
      while (rarely()) {
        topic.assignments().add(new CreatableReplicaAssignment()
            .setPartitionIndex(between(0, 1)).setBrokerIds(replicas()));
      }
      if (random.nextBoolean()) {
        String[] setting = setting();
        topic.configs().add(new CreatableTopicConfig().setName(setting[0]).setValue(setting[1]));
      }
      request.topics().add(topic);
    } while (rarely());
    if (request.topics().find(prefix + ".b") != null) {
      // Kafka overlooks a name collision within one request.
      request.topics().removeIf(topic -> topic.name().endsWith("_b"));
    }
    return new Request(request, between(2, 7));
  }

  private Request deleteTopics() throws IOException {
    var request = new DeleteTopicsRequestData().setTimeoutMs(60_000);
    int version = any(6, between(1, 5));
    do {
      String name = topic().replaceFirst("^$", "unknown");
      boolean byId = random.nextBoolean();
      if (version < 6) {
        request.topicNames().add(name);
      } else {
        request.topics().add(new DeleteTopicState().setName(byId == rarely() ? name : null)
            .setTopicId(byId ? broker.topicId(name) : Uuid.ZERO_UUID));
      }
    } while (rarely());
    return new Request(request, version);
  }

  private Request createPartitions() {
    var request = new CreatePartitionsRequestData().setTimeoutMs(60_000).setValidateOnly(rarely());
    do {
      var assignments = List.of(new CreatePartitionsAssignment().setBrokerIds(replicas()));
      request.topics().add(new CreatePartitionsTopic().setName(topic()).setCount(between(0, 4))
          .setAssignments(random.nextBoolean() ? assignments : null));
    } while (rarely());
    return new Request(request, between(0, 3));
  }

  private Request alterConfigs() {
    var request = new AlterConfigsRequestData().setValidateOnly(rarely());
    // One resource only: Kafka 4.4 never responds if the same one occurs twice.
    var resource = new AlterConfigsRequestData.AlterConfigsResource()
        .setResourceType(ConfigResource.Type.TOPIC.id()).setResourceName(topic());
    while (random.nextBoolean()) {
      String[] setting = setting();
      resource.configs().add(new AlterConfigsRequestData.AlterableConfig()
          .setName(setting[0]).setValue(setting[1]));
    }
    request.resources().add(resource);
    return new Request(request, between(0, 2));
  }

  private Request incrementalAlterConfigs() {
    var request = new IncrementalAlterConfigsRequestData().setValidateOnly(rarely());
    var resource = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
        .setResourceType(ConfigResource.Type.TOPIC.id()).setResourceName(topic());
    do {
      String[] setting = setting();
      resource.configs().add(new IncrementalAlterConfigsRequestData.AlterableConfig()
          .setName(setting[0]).setValue(setting[1]).setConfigOperation((byte) between(0, 3)));
    } while (rarely());
    request.resources().add(resource);
    return new Request(request, between(0, 1));
  }

  private Request describeConfigs() {
    var request = new DescribeConfigsRequestData();
    request.resources().add(new DescribeConfigsResource()
        .setResourceType(ConfigResource.Type.TOPIC.id()).setResourceName(topic())
        .setConfigurationKeys(any(null, List.of(), List.of(setting()[0]))));
    return new Request(request, between(1, 4));
  }

  private Request metadata() {
    var request = new MetadataRequestData().setAllowAutoTopicCreation(false);
    do {
      request.topics().add(new MetadataRequestTopic().setName(topic()));
    } while (rarely());
    return new Request(request, between(4, 13));
  }

  private Request produce() {
    var records = new SimpleRecord[between(1, 3)];
    for (int i = 0; i < records.length; i++) {
      long timestamp = now + (rarely() && rarely() ? any(-2, 2) * 86_400_000L : between(0, 50));
      records[i] = new SimpleRecord(timestamp, rarely() ? null : Utils.utf8("key"),
          Utils.utf8(Integer.toString(between(0, 9)).repeat(rarely() ? 200 : 1)));
    }
    Compression codec = Compression.of(any("none", "none", "gzip", "lz4", "zstd")).build();
    MemoryRecords batch = random.nextInt(4) > 0 ? MemoryRecords.withRecords(codec, records)
        : idempotent(codec, between(1, 2), between(0, 1), any(0, between(0, 3)), records);
    // Unlike Kafka, oncelog holds back a corrupt batch's successors; see RefusedProduceTest.
    if (rarely() && rarely() && !batch.firstBatch().hasProducerId()) {
      int last = batch.sizeInBytes() - 1;
      batch.buffer().put(last, (byte) ~batch.buffer().get(last));
    }
    var request = new ProduceRequestData().setTimeoutMs(60_000)
        .setAcks((short) (rarely() && rarely() ? 2 : -1));
    request.topicData().add(new TopicProduceData().setName(topic()).setPartitionData(
        List.of(new PartitionProduceData().setIndex(partition()).setRecords(batch))));
    int version = between(3, 12);
    // Below version 7 zstd would be a second fault, which Kafka reports before invalid acks.
    return new Request(request, request.acks() == -1 ? version : Math.max(version, 7));
  }

  /** A duplicate gets the first batch's keys and values, because only Kafka accepts others. */
  private MemoryRecords idempotent(Compression codec, int producerId, int epoch, int sequence,
      SimpleRecord[] drawn) {
    SimpleRecord[] first = firstRecords.computeIfAbsent(
        List.of(producerId, epoch, sequence, drawn.length), _ -> drawn);
    var records = new SimpleRecord[drawn.length];
    Arrays.setAll(records, i -> new SimpleRecord(
        drawn[i].timestamp(), first[i].key(), first[i].value(), first[i].headers()));
    return MemoryRecords.withIdempotentRecords(codec, producerId, (short) epoch, sequence, records);
  }

  private Request fetch() throws IOException {
    String name = topic();
    var partition = new FetchPartition().setPartition(partition()).setFetchOffset(between(-1, 6))
        .setPartitionMaxBytes(any(1, 200, 1 << 20)).setCurrentLeaderEpoch(leaderEpoch());
    var request = new FetchRequestData().setIsolationLevel((byte) between(0, 1));
    request.topics().add(new FetchTopic().setTopic(name).setTopicId(broker.topicId(name))
        .setPartitions(List.of(partition)));
    return new Request(request, between(4, 17));
  }

  private int leaderEpoch() {
    return rarely() ? 1 : between(-1, 0);
  }

  private Request listOffsets() {
    var partition = new ListOffsetsPartition().setPartitionIndex(partition())
        .setTimestamp(any((long) between(-5, 0), now + between(0, 60)))
        .setCurrentLeaderEpoch(leaderEpoch());
    var request = new ListOffsetsRequestData().setReplicaId(-1).setTimeoutMs(60_000);
    request.topics().add(new ListOffsetsTopic().setName(topic()).setPartitions(List.of(partition)));
    return new Request(request, between(1, 10));
  }

  private Request deleteRecords() {
    var request = new DeleteRecordsRequestData().setTimeoutMs(60_000);
    request.topics().add(new DeleteRecordsTopic().setName(topic()).setPartitions(List.of(
        new DeleteRecordsPartition().setPartitionIndex(partition()).setOffset(between(-2, 5)))));
    return new Request(request, between(0, 2));
  }

  private Request offsetCommit() {
    var topic = new OffsetCommitRequestTopic().setName(topic());
    int partition = partition();
    do {
      topic.partitions().add(new OffsetCommitRequestPartition().setPartitionIndex(partition++)
          .setCommittedOffset(between(-2, 9)).setCommittedLeaderEpoch(leaderEpoch())
          .setCommittedMetadata(rarely() ? "m".repeat(between(20, 21)) : any("", "note", null)));
    } while (random.nextBoolean());
    var request = new OffsetCommitRequestData().setGroupId(group()).setTopics(List.of(topic))
        .setGenerationIdOrMemberEpoch(rarely() ? 1 : -1).setMemberId(rarely() ? "member" : "");
    return new Request(request, between(2, 9));
  }

  private Request offsetFetch() {
    int version = between(1, 9);
    boolean all = version >= 2 && random.nextBoolean();
    List<Integer> partitions = List.of(0, between(1, 4));
    var request = new OffsetFetchRequestData();
    if (version < 8) {
      var topic = new OffsetFetchRequestTopic().setName(topic()).setPartitionIndexes(partitions);
      request.setGroupId(group()).setTopics(all ? null : List.of(topic));
    } else {
      var topic = new OffsetFetchRequestTopics().setName(topic()).setPartitionIndexes(partitions);
      request.groups().add(
          new OffsetFetchRequestGroup().setGroupId(group()).setTopics(all ? null : List.of(topic)));
    }
    return new Request(request, version);
  }

  private Request offsetDelete() {
    var request = new OffsetDeleteRequestData().setGroupId(rarely() ? "" : group());
    request.topics().add(new OffsetDeleteRequestTopic().setName(topic()).setPartitions(
        List.of(new OffsetDeleteRequestPartition().setPartitionIndex(partition()))));
    return new Request(request, 0);
  }

  private Request deleteGroups() {
    return new Request(
        new DeleteGroupsRequestData().setGroupsNames(List.of(group())), between(0, 2));
  }
}

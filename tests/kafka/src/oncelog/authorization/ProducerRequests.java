package oncelog.authorization;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.ProducerIdAndEpoch;

/** Random requests of plain, idempotent and transactional producers, and about their state. */
final class ProducerRequests implements Requests {
  private static final ProducerIdAndEpoch UNKNOWN = new ProducerIdAndEpoch(999_999, (short) 0);
  private static final long TIMESTAMP = System.currentTimeMillis();

  private final Dice dice;
  private final boolean hasAuthorizer;
  private final Map<String, ProducerIdAndEpoch> producers = new HashMap<>();

  ProducerRequests(Dice dice, boolean hasAuthorizer) {
    this.dice = dice;
    this.hasAuthorizer = hasAuthorizer;
  }

  @Override
  public Map<ApiKeys, Maker> makers() {
    return Map.of(
        ApiKeys.PRODUCE, version -> produce(),
        ApiKeys.INIT_PRODUCER_ID, this::initProducerId,
        ApiKeys.ADD_PARTITIONS_TO_TXN, this::addPartitions,
        ApiKeys.ADD_OFFSETS_TO_TXN, version -> addOffsets(dice.name()),
        ApiKeys.END_TXN, version -> end(dice.name()),
        ApiKeys.WRITE_TXN_MARKERS, version -> writeMarkers(),
        ApiKeys.TXN_OFFSET_COMMIT, version -> commitOffsets(dice.name()),
        ApiKeys.DESCRIBE_PRODUCERS, version -> describeProducers(),
        ApiKeys.DESCRIBE_TRANSACTIONS,
        version -> new DescribeTransactionsRequestData().setTransactionalIds(dice.some(dice::name)),
        ApiKeys.LIST_TRANSACTIONS, version -> new ListTransactionsRequestData());
  }

  @Override
  public void observe(ApiMessage request, ApiMessage response) {
    if (request instanceof InitProducerIdRequestData init
        && response instanceof InitProducerIdResponseData next && next.errorCode() == 0) {
      producers.put(init.transactionalId(),
          new ProducerIdAndEpoch(next.producerId(), next.producerEpoch()));
    } else if (request instanceof EndTxnRequestData end
        && response instanceof EndTxnResponseData next && next.errorCode() == 0
        && next.producerId() >= 0) {
      producers.put(end.transactionalId(),
          new ProducerIdAndEpoch(next.producerId(), next.producerEpoch()));
    }
  }

  static InitProducerIdRequestData init(String id) {
    return new InitProducerIdRequestData().setTransactionalId(id)
        .setTransactionTimeoutMs(Node.TRANSACTION_TIMEOUT_MS);
  }

  private ProducerIdAndEpoch producer(String id) {
    return producers.getOrDefault(id, UNKNOWN);
  }

  private ApiMessage initProducerId(int version) {
    var request = init(dice.oneIn(2) ? null : dice.oneIn(10) ? "" : dice.name());
    return version >= 3 && dice.oneIn(8) ? request.setProducerId(UNKNOWN.producerId) : request;
  }

  /** Without an authorizer, only Kafka refuses a transactional batch that comes without an id. */
  private ApiMessage produce() {
    String id = dice.name();
    boolean isTransactional = dice.oneIn(3);
    boolean hasId = isTransactional ? !(hasAuthorizer && dice.oneIn(8)) : dice.oneIn(8);
    var request = new ProduceRequestData().setTimeoutMs(60_000).setAcks((short) -1)
        .setTransactionalId(hasId ? id : null);
    // Of two faults, Kafka reports a failed verification first, and oncelog the internal topic.
    for (String topic : dice.some(isTransactional ? dice::topic : dice::topicOrInternal)) {
      int number = dice.between(0, 99);
      // Transactional batches repeat sequence 0, which only Kafka accepts with another record.
      var record =
          new SimpleRecord(TIMESTAMP, Utils.utf8("value " + (isTransactional ? 0 : number)));
      MemoryRecords batch = isTransactional
          ? MemoryRecords.withTransactionalRecords(Compression.NONE, producer(id).producerId,
              producer(id).epoch, 0, record)
          : MemoryRecords.withRecords(Compression.NONE, record);
      request.topicData().add(new TopicProduceData().setName(topic).setPartitionData(
          List.of(new PartitionProduceData().setIndex(dice.partition()).setRecords(batch))));
    }
    return request;
  }

  private AddPartitionsToTxnTopicCollection partitions() {
    var topics = new AddPartitionsToTxnTopicCollection();
    for (String topic : dice.some(dice::topicOrInternal)) {
      topics.add(
          new AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(dice.partition())));
    }
    return topics;
  }

  /** Clients send versions up to 3, and brokers the later ones. */
  private ApiMessage addPartitions(int version) {
    var request = new AddPartitionsToTxnRequestData();
    if (version < 4) {
      String id = dice.name();
      return request.setV3AndBelowTransactionalId(id).setV3AndBelowTopics(partitions())
          .setV3AndBelowProducerId(producer(id).producerId)
          .setV3AndBelowProducerEpoch(producer(id).epoch);
    }
    for (String id : dice.some(dice::name)) {
      request.transactions().add(new AddPartitionsToTxnTransaction().setTransactionalId(id)
          .setProducerId(producer(id).producerId).setProducerEpoch(producer(id).epoch)
          .setVerifyOnly(dice.oneIn(2)).setTopics(partitions()));
    }
    return request;
  }

  private ApiMessage addOffsets(String id) {
    return new AddOffsetsToTxnRequestData().setTransactionalId(id).setGroupId(dice.name())
        .setProducerId(producer(id).producerId).setProducerEpoch(producer(id).epoch);
  }

  private ApiMessage end(String id) {
    return new EndTxnRequestData().setTransactionalId(id).setCommitted(dice.oneIn(2))
        .setProducerId(producer(id).producerId).setProducerEpoch(producer(id).epoch);
  }

  private ApiMessage describeProducers() {
    var request = new DescribeProducersRequestData();
    for (String topic : dice.some(dice::topic)) {
      request.topics().add(new DescribeProducersRequestData.TopicRequest().setName(topic)
          .setPartitionIndexes(List.of(0, 7)));
    }
    return request;
  }

  private ApiMessage writeMarkers() {
    var marker = new WritableTxnMarker().setProducerId(UNKNOWN.producerId).setTopics(dice.some(
        () -> new WritableTxnMarkerTopic().setName(dice.topic())
            .setPartitionIndexes(List.of(0, 7))));
    return new WriteTxnMarkersRequestData().setMarkers(List.of(marker));
  }

  private ApiMessage commitOffsets(String id) {
    var request = new TxnOffsetCommitRequestData().setTransactionalId(id).setGroupId(dice.name())
        .setProducerId(producer(id).producerId).setProducerEpoch(producer(id).epoch);
    for (String topic : dice.some(dice::topic)) {
      request.topics().add(new TxnOffsetCommitRequestTopic().setName(topic).setPartitions(List.of(
          new TxnOffsetCommitRequestPartition().setPartitionIndex(dice.partition())
              .setCommittedOffset(dice.between(0, 99)))));
    }
    return request;
  }
}

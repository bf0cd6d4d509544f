package oncelog.topics;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.zip.CRC32C;
import oncelog.support.RawClient;
import oncelog.support.Wait;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * A new producer's first batch, which is invalid or does not match its transaction. A valid second
 * batch is pipelined after it, both are sent again as they should have been, and the transaction is
 * committed.
 */
record RefusedProduce(Fault fault, Sender sender, int version, boolean isCompressed) {
  static final String TOPIC = "refused";
  static final int MESSAGE_BYTES_MAX = 2000;

  enum Fault {
    NONE, CRC, TOO_LARGE, BASE_OFFSET, TIMESTAMP, RECORD_COUNT, RECORD_BYTES, CONTROL,
    NEGATIVE_SEQUENCE, TWO_BATCHES, NO_BATCH, TRUNCATED, UNKNOWN_CODEC, ZSTD, OLD_MAGIC
  }

  /** How the first batch relates to its producer's transaction. */
  enum Sender {
    IDEMPOTENT, TRANSACTIONAL, FENCED, FUTURE_EPOCH, OTHER_PRODUCER_ID, OTHER_TRANSACTIONAL_ID,
    NO_TRANSACTIONAL_ID, PARTITION_NOT_ADDED, BATCH_NOT_TRANSACTIONAL
  }

  private record Identity(String name, long id, short epoch) {}

  static List<RefusedProduce> all() {
    List<RefusedProduce> all = new ArrayList<>();
    for (Fault fault : Fault.values()) {
      for (Sender sender : Sender.values()) {
        for (int version : List.of(3, 7, 11, 12)) {
          all.add(new RefusedProduce(fault, sender, version, false));
          all.add(new RefusedProduce(fault, sender, version, true));
        }
      }
    }
    all.removeIf(RefusedProduce::isIncomparable);
    return all;
  }

  /**
   * At version 3, Kafka fails on an unknown codec before any other check. At version 12, oncelog
   * refuses a transaction under the id of an idempotent batch only once that batch is stored.
   */
  private boolean isIncomparable() {
    boolean isValid = fault == Fault.NONE || fault == Fault.ZSTD;
    return fault == Fault.UNKNOWN_CODEC && version == 3
        || sender == Sender.BATCH_NOT_TRANSACTIONAL && version == 12 && isValid;
  }

  /** The errors of the two batches, of their retries, and of the commit if there is one. */
  List<Errors> run(RawClient client, String name) throws Exception {
    Identity producer = begin(client, sender == Sender.IDEMPOTENT ? null : name);
    List<Errors> errors = new ArrayList<>();
    for (ProduceRequestData first : List.of(faultyRequest(producer), request(producer, 0))) {
      for (ApiMessage response : client.pipeline(List.of(first, request(producer, 1)), version)) {
        errors.add(Errors.forCode(((ProduceResponseData) response).responses().iterator().next()
            .partitionResponses().get(0).errorCode()));
      }
    }
    if (producer.name() != null) {
      var commit = new EndTxnRequestData().setTransactionalId(name).setProducerId(producer.id())
          .setProducerEpoch(producer.epoch()).setCommitted(true);
      errors.add(Errors.forCode(
          ((EndTxnResponseData) client.call(commit, version >= 12 ? 5 : 3)).errorCode()));
    }
    return errors;
  }

  private Identity begin(RawClient client, String name) throws Exception {
    var init = new InitProducerIdRequestData().setTransactionalId(name)
        .setTransactionTimeoutMs(600_000);
    InitProducerIdResponseData found = null;
    for (int i = 0; i < (sender == Sender.FENCED ? 2 : 1); i++) {
      found = untilAccepted(client, init, 4, InitProducerIdResponseData::errorCode);
    }
    if (name != null && version < 12 && sender != Sender.PARTITION_NOT_ADDED) {
      var add = new AddPartitionsToTxnRequestData().setV3AndBelowTransactionalId(name)
          .setV3AndBelowProducerId(found.producerId())
          .setV3AndBelowProducerEpoch(found.producerEpoch());
      add.v3AndBelowTopics()
          .add(new AddPartitionsToTxnTopic().setName(TOPIC).setPartitions(List.of(0)));
      untilAccepted(client, add, 3, (AddPartitionsToTxnResponseData response) -> response
          .resultsByTopicV3AndBelow().find(TOPIC).resultsByPartition().find(0)
          .partitionErrorCode());
    }
    return new Identity(name, found.producerId(), found.producerEpoch());
  }

  @SuppressWarnings("unchecked")
  private static <T> T untilAccepted(RawClient client, ApiMessage request, int version,
      Function<T, Short> errorOf) throws Exception {
    List<T> last = new ArrayList<>();
    Wait.until("the coordinator accepts " + request, () -> {
      last.add(0, (T) client.call(request, version));
      return errorOf.apply(last.get(0)) == 0;
    });
    return last.get(0);
  }

  private ProduceRequestData request(Identity producer, int sequence) {
    return request(producer.name(), batch(producer, producer.name() != null, sequence, Fault.NONE));
  }

  private static ProduceRequestData request(String transactionalId, ByteBuffer batch) {
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000)
        .setTransactionalId(transactionalId);
    request.topicData().add(new TopicProduceData().setName(TOPIC).setPartitionData(
        List.of(new PartitionProduceData().setRecords(MemoryRecords.readableRecords(batch)))));
    return request;
  }

  private ProduceRequestData faultyRequest(Identity own) {
    Identity claimed = switch (sender) {
      case FENCED -> new Identity(own.name(), own.id(), (short) (own.epoch() - 1));
      case FUTURE_EPOCH -> new Identity(own.name(), own.id(), (short) (own.epoch() + 1));
      case OTHER_PRODUCER_ID -> new Identity(own.name(), own.id() + 1_000_000, own.epoch());
      case OTHER_TRANSACTIONAL_ID -> new Identity("unknown", own.id(), own.epoch());
      case NO_TRANSACTIONAL_ID -> new Identity(null, own.id(), own.epoch());
      default -> own;
    };
    boolean isTransactional = own.name() != null && sender != Sender.BATCH_NOT_TRANSACTIONAL;
    return request(claimed.name(), batch(claimed, isTransactional, 0, fault));
  }

  private ByteBuffer batch(Identity producer, boolean isTransactional, int sequence, Fault wanted) {
    byte[] value = new byte[wanted == Fault.TOO_LARGE ? 2 * MESSAGE_BYTES_MAX : 20];
    new Random(1).nextBytes(value);
    long ahead = wanted == Fault.TIMESTAMP ? 86_400_000 : 0;
    var record = new SimpleRecord(System.currentTimeMillis() + ahead, value);
    Compression codec = isCompressed ? Compression.gzip().build() : Compression.NONE;
    if (wanted == Fault.ZSTD) {
      codec = Compression.zstd().build();
    }
    MemoryRecords records = isTransactional
        ? MemoryRecords.withTransactionalRecords(codec, producer.id(), producer.epoch(), sequence,
            record)
        : MemoryRecords.withIdempotentRecords(codec, producer.id(), producer.epoch(), sequence,
            record);
    if (wanted == Fault.OLD_MAGIC) {
      records = MemoryRecords.withRecords((byte) 1, codec, record);
    }
    return damage(records.buffer(), wanted);
  }

  /** The positions are those of a v2 batch header. */
  private static ByteBuffer damage(ByteBuffer batch, Fault wanted) {
    int size = batch.limit();
    switch (wanted) {
      case BASE_OFFSET -> batch.putLong(0, 5);
      case RECORD_COUNT -> batch.putInt(57, 2);
      case RECORD_BYTES -> batch.put(61, (byte) 0x7e);
      case CONTROL -> batch.put(22, (byte) (batch.get(22) | 0x20));
      case UNKNOWN_CODEC -> batch.put(22, (byte) (batch.get(22) | 7));
      case NEGATIVE_SEQUENCE -> batch.putInt(53, -2);
      default -> { }
    }
    if (wanted != Fault.OLD_MAGIC) {
      var checksum = new CRC32C();
      checksum.update(batch.slice(21, size - 21));
      int crc = (int) checksum.getValue();
      batch.putInt(17, wanted == Fault.CRC ? ~crc : crc);
    }
    return switch (wanted) {
      case TWO_BATCHES -> ByteBuffer.allocate(2 * size).put(batch.duplicate()).put(batch).flip();
      case NO_BATCH -> batch.limit(0);
      case TRUNCATED -> batch.limit(size - 1);
      default -> batch;
    };
  }
}

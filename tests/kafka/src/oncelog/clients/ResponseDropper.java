package oncelog.clients;

import java.util.ArrayList;
import java.util.List;
import oncelog.support.Broker;
import oncelog.support.FaultyProxy;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Drops the first Produce response and then every fourth, six in all, and records every batch. At
 * the third it also kills and restarts the broker, before the client can retry. For one topic.
 */
final class ResponseDropper implements FaultyProxy.Filter {
  static final int DROPS = 6;
  private static final int DROP_WITH_KILL = 3;
  private static final int DELIVERED_BETWEEN_DROPS = 3;

  record Producer(long id, short epoch) {}

  /** The fields by which a broker recognises a retry. */
  record Batch(Producer producer, int partition, int firstSequence, int lastSequence) {}

  /** A batch and its response. {@code isAfterKill} means that the restarted broker handled it. */
  record Attempt(Batch batch, String codec, Errors error, long offset, boolean isDropped,
      boolean isAfterKill) {}

  private final Broker broker;
  private final List<Attempt> attempts = new ArrayList<>();
  private int drops;
  private int untilDrop;
  private Throwable restartFailure;

  ResponseDropper(Broker broker) {
    this.broker = broker;
  }

  @Override
  public synchronized boolean drops(ApiMessage request, ApiMessage response, boolean isLost) {
    if (((ProduceRequestData) request).topicData().isEmpty()) {
      return false; // sarama sends such requests after an error.
    }
    boolean isDue = !isLost && drops < DROPS && untilDrop-- == 0;
    // The killed broker's last responses are read later, but they follow the dropped one.
    boolean isAfterKill = drops > DROP_WITH_KILL || drops == DROP_WITH_KILL && !isLost;
    add((ProduceRequestData) request, (ProduceResponseData) response, isLost || isDue, isAfterKill);
    if (isDue) {
      untilDrop = DELIVERED_BETWEEN_DROPS;
      if (++drops == DROP_WITH_KILL) {
        restart();
      }
    }
    return isDue;
  }

  synchronized int dropCount() {
    return drops;
  }

  /** In the order of the responses. */
  synchronized List<Attempt> attempts() {
    if (restartFailure != null) {
      throw new AssertionError("the broker did not restart", restartFailure);
    }
    return List.copyOf(attempts);
  }

  private void add(ProduceRequestData request, ProduceResponseData response, boolean isDropped,
      boolean isAfterKill) {
    for (var sent : request.topicData().iterator().next().partitionData()) {
      var result = response.responses().iterator().next().partitionResponses().stream()
          .filter(partition -> partition.index() == sent.index()).findFirst().orElseThrow();
      RecordBatch header = ((MemoryRecords) sent.records()).firstBatch();
      var batch = new Batch(new Producer(header.producerId(), header.producerEpoch()), sent.index(),
          header.baseSequence(), header.lastSequence());
      attempts.add(new Attempt(batch, header.compressionType().name,
          Errors.forCode(result.errorCode()), result.baseOffset(), isDropped, isAfterKill));
    }
  }

  private void restart() {
    try {
      broker.kill();
      broker.start();
    } catch (Exception | AssertionError failure) {
      restartFailure = failure;
    }
  }
}

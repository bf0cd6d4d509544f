// Produce: every batch to its log, one answer when the last one is as safe as was asked for.
//
// The batches are handed to their logs one after another, so that they are committed together; then
// the connection's next request may begin. The first batch that a transaction writes to a partition
// needs the coordinator's leave.
#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "oncelog/message_set.h"
#include "oncelog/record_batch.h"

#include "tools/broker/broker.h"
#include "tools/broker/handlers.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Producers of these versions know fewer errors than the coordinator has, and go by what they
/// know: to retry, to abort, or to give up.
KafkaError produce_error(const Error& error) {
  constexpr std::array kPassing{ErrorCode::kConcurrentTransactions, ErrorCode::kCoordinatorLoading,
                                ErrorCode::kCoordinatorNotAvailable, ErrorCode::kNotCoordinator};
  if (error.code == ErrorCode::kProducerFenced) return KafkaError::kInvalidProducerEpoch;
  if (error.code == ErrorCode::kTransactionAbortable) return KafkaError::kInvalidTxnState;
  const bool is_passing = std::find(kPassing.begin(), kPassing.end(), error.code) != kPassing.end();
  return is_passing ? KafkaError::kNotEnoughReplicas : error_of(error);
}

class ProduceCall : public std::enable_shared_from_this<ProduceCall> {
 public:
  ProduceCall(Broker& broker, RequestContext context, ProduceRequest request,
              Reply<std::optional<ProduceResponse>> reply)
      : broker_(broker),
        context_(std::move(context)),
        request_(std::move(request)),
        reply_(std::move(reply)) {}

  void run();

 private:
  using Asked = ProduceRequest::Partition;
  using Answered = ProduceResponse::Partition;

  /// What can be said without the log.
  KafkaError check(const std::string& topic, const Asked& asked) const;
  void write(const std::string& topic, const Asked& asked, Answered& answered);
  Result<Buffer> batch_of(const Asked& asked) const;
  void append(Log& log, const Asked& asked, VerificationToken guard, Answered& answered);
  /// One more is with its log, or never will be.
  void count_appended();
  /// One more has its outcome.
  void count_answered();
  void answer();

  Broker& broker_;
  const RequestContext context_;
  const ProduceRequest request_;
  const Reply<std::optional<ProduceResponse>> reply_;
  ProduceResponse response_;
  // Both count partitions, and one more until all of them were looked at.
  std::size_t to_append_ = 1;
  std::size_t to_answer_ = 1;
};

void ProduceCall::run() {
  response_.topics =
      answer_each(request_.topics, [&](const std::string& topic, const Asked& asked) {
        const KafkaError error = check(topic, asked);
        if (error == KafkaError::kNone) {
          ++to_append_;
          ++to_answer_;
        }
        return Answered{asked.partition, error, kNoOffset, kNoTimestamp, kNoOffset};
      });
  for (std::size_t i = 0; i < request_.topics.size(); ++i) {
    const ByTopic<Asked>& topic = request_.topics[i];
    for (std::size_t j = 0; j < topic.partitions.size(); ++j) {
      Answered& answered = response_.topics[i].partitions[j];
      if (answered.error == KafkaError::kNone) write(topic.topic, topic.partitions[j], answered);
    }
  }
  count_appended();
  count_answered();
}

KafkaError ProduceCall::check(const std::string& topic, const Asked& asked) const {
  if (request_.acks < -1 || request_.acks > 1) return KafkaError::kInvalidRequiredAcks;
  if (is_internal(topic)) return KafkaError::kInvalidTopic;
  const std::shared_ptr<Partition> partition = broker_.topics().find(topic, asked.partition);
  if (!partition) return KafkaError::kUnknownTopicOrPartition;
  if (!partition->log) return KafkaError::kKafkaStorageError;
  constexpr std::int16_t kZstdFrom = 7;
  const Result<RecordBatchView> batch = RecordBatchView::parse(asked.records.bytes);
  if (batch.ok() && batch->header().codec_bits() == static_cast<int>(Codec::kZstd) &&
      context_.version < kZstdFrom) {
    return KafkaError::kUnsupportedCompressionType;
  }
  return KafkaError::kNone;
}

void ProduceCall::write(const std::string& topic, const Asked& asked, Answered& answered) {
  const std::shared_ptr<Partition> partition = broker_.topics().find(topic, asked.partition);
  const Result<RecordBatchView> batch = RecordBatchView::parse(asked.records.bytes);
  if (!request_.transactional_id || !batch.ok() || !batch->header().is_transactional()) {
    return append(*partition->log, asked, 0, answered);
  }
  const BatchHeader& header = batch->header();
  const TransactionalProducer producer{*request_.transactional_id,
                                       {header.producer_id, header.producer_epoch},
                                       context_.version >= 12 ? 2 : 1};
  broker_.coordinator().begin_write(
      producer, partition->name, header.base_sequence,
      on_loop<Result<VerificationToken>>(
          broker_.loop(), [self = shared_from_this(), partition, &asked,
                           &answered](const Result<VerificationToken>& guard) {
            if (guard.ok()) return self->append(*partition->log, asked, *guard, answered);
            answered.error = produce_error(guard.error());
            self->count_appended();
            self->count_answered();
          }));
}

/// Where it lies in the request: it stays there until the log is done with it. What clients sent
/// before there were batches is copied into one.
Result<Buffer> ProduceCall::batch_of(const Asked& asked) const {
  constexpr std::int16_t kBatchesFrom = 3;
  constexpr std::size_t kMagicAt = 16;  // in messages and in batches
  const std::span<std::byte> bytes = asked.records.bytes;
  const bool has_messages =
      context_.version < kBatchesFrom && bytes.size() > kMagicAt && bytes[kMagicAt] < std::byte{2};
  if (has_messages) return convert_message_set(bytes);
  return Buffer(bytes, [memory = context_.memory] {});
}

void ProduceCall::append(Log& log, const Asked& asked, VerificationToken guard,
                         Answered& answered) {
  AppendOptions options;
  options.guard = guard;
  if (request_.acks == -1) options.durability = Durability::kDurable;
  Result<Buffer> batch = batch_of(asked);
  if (!batch.ok()) {
    answered.error = error_of(batch.error());
    count_appended();
    return count_answered();
  }
  log.append(std::move(batch).value(), options,
             on_loop<Result<AppendResult>>(broker_.loop(), [self = shared_from_this(), &answered](
                                                               const Result<AppendResult>& result) {
               if (result.ok()) {
                 answered.base_offset = result->first_offset;
                 answered.log_append_time = result->log_append_time;
                 answered.log_start = result->log_start;
               } else {
                 answered.error = produce_error(result.error());
               }
               self->count_answered();
             }));
  count_appended();
}

void ProduceCall::count_appended() {
  if (--to_append_ == 0) context_.caller->go_on(context_.number);
}

void ProduceCall::count_answered() {
  if (--to_answer_ == 0) answer();
}

void ProduceCall::answer() {
  if (request_.acks != 0) return reply_(std::move(response_));
  // The client hears nothing of it, unless its connection ends: then it asks where to write.
  for (const ByTopic<Answered>& topic : response_.topics) {
    for (const Answered& partition : topic.partitions) {
      if (partition.error == KafkaError::kNone) continue;
      context_.caller->hang_up(text("Produce with acks=0 failed for {}-{}: error {}", topic.topic,
                                    partition.partition, static_cast<int>(partition.error)));
      return;
    }
  }
  reply_(std::nullopt);
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void produce(Broker& broker, const RequestContext& context, ProduceRequest request,
             Reply<std::optional<ProduceResponse>> reply) {
  std::make_shared<ProduceCall>(broker, context, std::move(request), std::move(reply))->run();
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker

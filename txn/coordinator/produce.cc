// `TransactionCoordinator::produce`: the checks, the verification and the append of a client's
// batch.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "oncelog/message_set.h"
#include "oncelog/transaction_coordinator.h"

#include "txn/coordinator/coordinator_core.h"
#include "txn/log/log_errors.h"
#include "txn/records/internal_records.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

// The first Produce version with each feature.
constexpr std::int16_t kBatchesFromVersion = 3;  // and transactional ids
constexpr std::int16_t kZstdFromVersion = 7;
constexpr std::int16_t kAbortableFromVersion = 11;

/// The arguments of `begin_write`.
struct WriteToVerify {
  TransactionalProducer producer;
  Sequence first_sequence = kNoSequence;
};

Status check_produce_call(const CoordinatorCore& coordinator, bool is_own_log,
                          const ProduceOptions& options) {
  if (!is_own_log)
    return make_error(ErrorCode::kInvalidArgument, "the log belongs to another store");
  if (coordinator.is_replicated()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "produce cannot reach the coordinators of a cluster; use "
                      "Log::start_verification and Log::append");
  }
  const int lowest = options.transactional_id ? kBatchesFromVersion : 0;
  if (options.api_version >= lowest) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    "api_version must be that of the Produce request and at least " +
                        std::to_string(lowest) + ", got " + std::to_string(options.api_version));
}

/// Makes the checks that depend on the request, and converts a legacy message set. Returns nothing
/// if the batch needs no verification.
Result<std::optional<WriteToVerify>> admit_batch(const TopicPartition& name, Buffer& batch,
                                                 const ProduceOptions& options) {
  constexpr std::size_t kMagicAt = 16;  // in messages and in batches
  ONCELOG_TRY(check_not_internal(name.topic));
  if (options.api_version < kBatchesFromVersion && batch.size() > kMagicAt &&
      batch.bytes()[kMagicAt] < std::byte{2}) {
    ONCELOG_TRY_ASSIGN(batch, convert_message_set(batch.bytes()));
  }
  const Result<RecordBatchView> view = RecordBatchView::parse(batch.bytes());
  if (!view.ok()) return std::optional<WriteToVerify>();  // the append reports the exact fault
  const BatchHeader& header = view->header();
  if (header.codec_bits() == static_cast<int>(Codec::kZstd) &&
      options.api_version < kZstdFromVersion) {
    return make_error(ErrorCode::kUnsupportedCompression,
                      "zstd needs Produce version 7, not " + std::to_string(options.api_version));
  }
  if (!header.is_transactional()) return std::optional<WriteToVerify>();
  if (!options.transactional_id) {
    return make_error(ErrorCode::kInvalidTxnState,
                      "the batch is transactional, but the request has no transactional id");
  }
  const int version = transaction_version_of(TransactionRequest::kProduce, options.api_version);
  return std::optional(WriteToVerify{
      {*options.transactional_id, {header.producer_id, header.producer_epoch}, version},
      header.base_sequence});
}

/// A batch on its way from the caller, through the coordinator if it is transactional, to its log.
/// It is validated first, so that an invalid batch does not add its partition to a transaction.
class ProducedBatch final : public AppendOp, public std::enable_shared_from_this<ProducedBatch> {
 public:
  ProducedBatch(std::shared_ptr<LogCore> log, const ProduceOptions& request)
      : log_(std::move(log)), api_version_(request.api_version) {
    options.durability = request.durability;
  }

  /// On the calling thread.
  Status prepare(Buffer batch, const ProduceOptions& request) {
    ONCELOG_TRY_ASSIGN(write_, admit_batch(log_->name(), batch, request));
    return log_->validate(std::move(batch), *this);
  }

  /// Blocks, also for room in the log's queue.
  Result<AppendResult> run(TransactionCoordinator& coordinator) {
    if (write_) {
      const Result<VerificationToken> guard =
          coordinator.begin_write(write_->producer, log_->name(), write_->first_sequence);
      if (!guard.ok()) return for_client(guard.error());
      options.guard = *guard;
    }
    may_wait = true;
    return wait_for<AppendResult>(log_->route(), [this](AppendCallback done) {
      reply_ = std::move(done);
      append();
    });
  }

  /// Does not block. The batch counts against the store's append queue while it is verified.
  void start(Shard& control, const std::shared_ptr<CoordinatorCore>& coordinator,
             AppendCallback reply) {
    reply_ = std::move(reply);
    budget_ = &log_->shard().append_budget();
    budget_bytes_ = memory_bytes();
    if (!budget_->acquire(budget_bytes_)) return complete(append_budget_error(budget_->limit()));
    if (!write_) return post_append();
    control.post([self = shared_from_this(), coordinator] {
      const WriteToVerify& write = *self->write_;
      coordinator->begin_write(write.producer, self->log_->name(), write.first_sequence,
                               [self](const Result<VerificationToken>& guard) {
                                 if (!guard.ok()) return self->complete(guard.error());
                                 self->options.guard = *guard;
                                 self->post_append();
                               });
    });
  }

  void complete(Result<AppendResult> outcome) override {
    const std::shared_ptr<ProducedBatch> self = std::move(in_log_);
    bytes = Buffer();  // released before the callback
    if (budget_ != nullptr) budget_->release(budget_bytes_);
    reply_(outcome.ok() ? std::move(outcome) : for_client(std::move(outcome).error()));
  }

  Result<AppendResult> for_client(Error error) const {
    error.code = produce_error_of(error.code, api_version_);
    return with_log_name(log_->name(), Result<AppendResult>(std::move(error)));
  }

 private:
  void post_append() {
    log_->route().post([self = shared_from_this()] { self->append(); });
  }
  void append() {
    in_log_ = shared_from_this();
    log_->append(*this);
  }

  const std::shared_ptr<LogCore> log_;
  const std::int16_t api_version_;
  std::optional<WriteToVerify> write_;
  AppendCallback reply_;
  AppendBudget* budget_ = nullptr;
  std::int64_t budget_bytes_ = 0;
  std::shared_ptr<ProducedBatch> in_log_;  // this object, while the log points to it
};

}  // namespace

ErrorCode produce_error_of(ErrorCode code, std::int16_t api_version) noexcept {
  if (code == ErrorCode::kProducerFenced) return ErrorCode::kInvalidProducerEpoch;
  if (code == ErrorCode::kTransactionAbortable && api_version < kAbortableFromVersion)
    return ErrorCode::kInvalidTxnState;
  const bool is_older = transaction_version_of(TransactionRequest::kProduce, api_version) == 1;
  const bool is_temporary = code == ErrorCode::kCoordinatorLoading ||
                            code == ErrorCode::kCoordinatorNotAvailable ||
                            code == ErrorCode::kNotCoordinator ||
                            (code == ErrorCode::kConcurrentTransactions && is_older);
  return is_temporary ? ErrorCode::kNotEnoughReplicas : code;
}

void TransactionCoordinator::produce(Log& log, Buffer batch, const ProduceOptions& options,
                                     AppendCallback done) {
  AppendCallback reply = make_reply(store_->shard(), std::move(done));
  const auto produced = std::make_shared<ProducedBatch>(log.core_, options);
  Status valid = check_produce_call(*core_, log.store_ == store_, options);
  if (valid.ok()) valid = produced->prepare(std::move(batch), options);
  if (!valid.ok()) return reply(produced->for_client(std::move(valid).error()));
  produced->start(store_->shard(), core_, std::move(reply));
}

Result<AppendResult> TransactionCoordinator::produce(Log& log, Buffer batch,
                                                     const ProduceOptions& options) {
  const auto produced = std::make_shared<ProducedBatch>(log.core_, options);
  Status valid = check_produce_call(*core_, log.store_ == store_, options);
  if (valid.ok()) valid = produced->prepare(std::move(batch), options);
  if (!valid.ok()) return produced->for_client(std::move(valid).error());
  return produced->run(*this);
}

}  // namespace oncelog

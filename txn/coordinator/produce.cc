// `TransactionCoordinator::produce_all` and `produce`: the checks, the verification and the appends
// of a Produce request.
#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/message_set.h"
#include "oncelog/transaction_coordinator.h"

#include "storage/base/assert.h"
#include "txn/coordinator/coordinator_core.h"
#include "txn/internal/produce_error.h"
#include "txn/log/log_errors.h"
#include "txn/records/internal_records.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

// The first Produce version with each feature.
constexpr std::int16_t kBatchesFromVersion = 3;  // and transactional ids
constexpr std::int16_t kZstdFromVersion = 7;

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
  WriteToVerify write{name, {header.producer_id, header.producer_epoch}, header.base_sequence};
  // The validation rejects all of these. Kafka does not verify a request with a second batch, and
  // the verification would take a negative value for the caller's mistake.
  const std::span<const std::byte> rest = batch.bytes().subspan(view->bytes().size());
  const bool has_second = !rest.empty() && RecordBatchView::parse(rest).ok();
  if (has_second || header.producer_id < 0 || header.producer_epoch < 0)
    return std::optional<WriteToVerify>();
  write.first_sequence = std::max(write.first_sequence, 0);
  return std::optional(std::move(write));
}

}  // namespace

/// A request on its way from the caller, through the coordinator if it has a transactional id, to
/// its logs. The caller's thread validates each batch. An invalid transactional one still passes
/// the coordinator, without its bytes, and reports its error afterwards.
///
/// THREADS  the caller's, then the control shard's. Each batch completes on the shard of its log.
/// LIFETIME  a shard's driver may destroy it, so it holds no `Log`, and gives its callbacks away.
class TransactionCoordinator::Production : public std::enable_shared_from_this<Production> {
 public:
  enum class Form : std::uint8_t { kBlocking, kCallback };

  Production(Shard& control, std::size_t count, const ProduceOptions& options, Form form)
      : control_(control),
        api_version_(options.api_version),
        form_(form),
        parts_(count),
        unfinished_(count + 1) {}

  /// Validates the next batch. `log` may be null.
  void add(const TransactionCoordinator& coordinator, const Log* log, Buffer batch,
           const ProduceOptions& options, AppendCallback on_result) {
    ONCELOG_ASSERT(added_ < parts_.size());
    Part& part = parts_[added_++];
    part.on_result = std::move(on_result);
    if (log == nullptr) {
      part.outcome = make_error(ErrorCode::kNotFound, "the partition does not exist");
      return;
    }
    Status valid =
        check_produce_call(*coordinator.core_, log->store_ == coordinator.store_, options);
    if (valid.ok()) {
      part.log = log->core_;
      valid = prepare(part, std::move(batch), options);
    }
    if (!valid.ok()) part.outcome = with_log_name(log->name(), std::move(valid)).error();
  }

  bool has_transactional_batch() const { return !writes_.empty(); }

  /// Does not block. `id` is the transactional id, if the batches are to pass the coordinator.
  void start(std::shared_ptr<CoordinatorCore> coordinator, std::optional<std::string> id,
             std::function<void(ProduceResults)> done, Done on_queued) {
    ONCELOG_ASSERT(form_ == Form::kCallback && added_ == parts_.size());
    if (done) {
      on_finished_ = [this, reply = make_reply(control_, std::move(done))] {
        reply(collect_results());
      };
    }
    if (on_queued) on_queued_ = make_reply(control_, std::move(on_queued));
    // A refused batch must not keep its memory while the coordinator is stalled.
    for (Part& part : parts_) {
      if (!part.outcome.ok()) finish(part, part.outcome.error());
    }
    if (!id || is_refused()) return queue_appends();
    control_.post([self = shared_from_this(), core = std::move(coordinator),
                   name = *std::move(id)] { self->verify(*core, name); });
  }

  /// Blocks, also for room in the queues of the logs.
  ProduceResults run(CoordinatorCore& coordinator, const std::optional<std::string>& id) {
    ONCELOG_ASSERT(form_ == Form::kBlocking && added_ == parts_.size());
    const bool verifies = id && !is_refused();
    const bool starts_at_log = !verifies && !parts_.empty() && parts_.front().log != nullptr;
    Shard& shard = starts_at_log ? parts_.front().log->shard() : control_;
    const Status ran = shard.run_blocking([&](Shard::Waiter& waiter) {
      on_finished_ = [&waiter] { waiter.finish(); };
      verifies ? verify(coordinator, id.value_or("")) : queue_appends();
    });
    if (ran.ok()) return collect_results();
    for (Part& part : parts_)
      finish(part, part.outcome.ok() ? ran.error() : part.outcome.error());
    return collect_results();
  }

 private:
  struct Part final : AppendOp {
    void complete(Result<AppendResult> appended) override {
      const std::shared_ptr<Production> production = std::move(owner);
      production->finish(*this, std::move(appended));
    }

    std::shared_ptr<LogCore> log;
    std::shared_ptr<Production> owner;              // while the log points to this part
    Result<AppendResult> outcome = AppendResult();  // a refused part has its error early
    Status validity;                                // for after the verification
    AppendCallback on_result;
    AppendBudget* budget = nullptr;
    std::int64_t budget_bytes = 0;
    bool is_finished = false;
  };

  bool is_refused() const {
    return std::ranges::none_of(parts_, [](const Part& part) { return part.outcome.ok(); });
  }

  /// With a callback, the batch counts against the store's append queue from here on.
  Status prepare(Part& part, Buffer batch, const ProduceOptions& options) {
    part.log->prefetch_for_caller();
    Shard& shard = part.log->shard();
    part.timer.start(shard.metrics());
    part.may_wait = form_ == Form::kBlocking;
    part.options.durability = options.durability;
    part.options.validate_in_background = options.validate_in_background && !part.may_wait;
    ONCELOG_TRY_ASSIGN(std::optional<WriteToVerify> write,
                       admit_batch(part.log->name(), batch, options));
    part.validity = part.log->validate(std::move(batch), part);
    if (!part.validity.ok()) {
      if (!write) return part.validity;
      part.bytes = Buffer();
    }
    part.timer.end(shard.metrics().validate);
    if (!part.may_wait) {
      part.budget = &shard.append_budget();
      part.budget_bytes = part.memory_bytes();
      if (!part.budget->acquire(part.budget_bytes))
        return refuse(part, append_budget_error(part.budget->limit()));
    }
    if (!write) return {};
    writes_.push_back(*std::move(write));
    verified_.push_back(&part);
    return {};
  }

  static Error refuse(const Part& part, Error error) {
    part.log->note_refusal(part, error);
    return error;
  }

  /// The batches that are not transactional wait too, which keeps the producer's order.
  void verify(CoordinatorCore& coordinator, const std::string& transactional_id) {
    ONCELOG_ASSERT(control_.is_driven_here());
    const int version = transaction_version_of(TransactionRequest::kProduce, api_version_);
    coordinator.begin_writes({transactional_id, version, std::move(writes_)},
                             [self = shared_from_this()](const std::vector<WriteToVerify>& writes) {
                               self->on_verified(writes);
                             });
  }

  void on_verified(const std::vector<WriteToVerify>& writes) {
    ONCELOG_ASSERT(writes.size() == verified_.size());
    for (std::size_t i = 0; i < writes.size(); ++i) {
      Part& part = *verified_[i];
      part.timer.skip();
      if (!writes[i].guard.ok()) {
        part.outcome = refuse(part, writes[i].guard.error());
      } else if (!part.validity.ok()) {
        part.outcome = part.validity.error();
      } else {
        part.options.guard = *writes[i].guard;
      }
    }
    queue_appends();
  }

  /// A store with one shard gets one message, so that no flush starts between two batches. With
  /// several, a log can be moving, and only its own route keeps the order of its appends.
  void queue_appends() {
    bool has_one_shard = false;
    for (Part& part : parts_) {
      if (!part.outcome.ok()) {
        finish(part, part.outcome.error());
      } else if (part.log->shard().is_control()) {
        has_one_shard = true;
      } else {
        part.log->route().post([self = shared_from_this(), &part] { self->append(part); });
      }
    }
    if (has_one_shard) {
      control_.post([self = shared_from_this()] {
        for (Part& part : self->parts_) {
          if (part.outcome.ok()) self->append(part);
        }
      });
    }
    if (on_queued_) on_queued_({});
    count_finished();
  }

  void append(Part& part) {
    ONCELOG_ASSERT(part.owner == nullptr && !part.is_finished);
    part.owner = shared_from_this();
    part.log->append(part);
  }

  void finish(Part& part, Result<AppendResult> outcome) {
    if (std::exchange(part.is_finished, true)) return;
    part.timer.skip();
    part.bytes = Buffer();  // released before the callback
    if (part.budget != nullptr) part.budget->release(part.budget_bytes);
    if (!outcome.ok()) {
      Error error = std::move(outcome).error();
      error.code = produce_error_of(error.code, api_version_);
      outcome = std::move(error);
    }
    part.outcome =
        part.log ? with_log_name(part.log->name(), std::move(outcome)) : std::move(outcome);
    if (part.on_result) report(part);
    count_finished();
  }

  void report(Part& part) {
    Shard& shard = part.log ? part.log->shard() : control_;
    const bool has_queue = has_own_queue(part.on_result);
    Shard::Message call = [&shard, has_queue, timer = part.timer, outcome = part.outcome,
                           done = std::exchange(part.on_result, nullptr)]() mutable {
      timer.end(shard.metrics().wake_up);
      has_queue ? post_to_own_queue(shard, done, std::move(outcome)) : done(std::move(outcome));
    };
    has_queue ? Shard::forward(std::move(call)) : shard.call_back(std::move(call));
  }

  void count_finished() {
    if (--unfinished_ == 0 && on_finished_) on_finished_();
  }

  ProduceResults collect_results() const {
    ProduceResults results;
    results.reserve(parts_.size());
    for (const Part& part : parts_) {
      ONCELOG_ASSERT(part.is_finished);
      results.push_back(part.outcome);
    }
    return results;
  }

  Shard& control_;
  const std::int16_t api_version_;
  const Form form_;
  std::vector<Part> parts_;
  std::size_t added_ = 0;
  std::vector<WriteToVerify> writes_;
  std::vector<Part*> verified_;          // the part of each write
  std::atomic<std::size_t> unfinished_;  // the parts, and `queue_appends`
  Done on_queued_;
  std::function<void()> on_finished_;
};

void TransactionCoordinator::produce_all(std::vector<PartitionBatch> batches,
                                         const ProduceOptions& options,
                                         std::function<void(ProduceResults)> done,
                                         std::function<void(Status)> on_queued) {
  const std::shared_ptr<StoreCore> store = store_;  // a callback may destroy this object meanwhile
  const auto production = std::make_shared<Production>(store->shard(), batches.size(), options,
                                                       Production::Form::kCallback);
  for (PartitionBatch& one : batches)
    production->add(*this, one.log.get(), std::move(one.batch), options, std::move(one.on_result));
  production->start(core_, options.transactional_id, std::move(done), std::move(on_queued));
}

ProduceResults TransactionCoordinator::produce_all(std::vector<PartitionBatch> batches,
                                                   const ProduceOptions& options) {
  const auto production = std::make_shared<Production>(store_->shard(), batches.size(), options,
                                                       Production::Form::kBlocking);
  for (PartitionBatch& one : batches)
    production->add(*this, one.log.get(), std::move(one.batch), options, std::move(one.on_result));
  return production->run(*core_, options.transactional_id);
}

void TransactionCoordinator::produce(Log& log, Buffer batch, const ProduceOptions& options,
                                     AppendCallback done) {
  const std::shared_ptr<StoreCore> store = store_;  // a callback may destroy this object meanwhile
  const auto production =
      std::make_shared<Production>(store->shard(), 1, options, Production::Form::kCallback);
  production->add(*this, &log, std::move(batch), options, std::move(done));
  production->start(core_,
                    production->has_transactional_batch() ? options.transactional_id : std::nullopt,
                    nullptr, nullptr);
}

Result<AppendResult> TransactionCoordinator::produce(Log& log, Buffer batch,
                                                     const ProduceOptions& options) {
  const auto production =
      std::make_shared<Production>(store_->shard(), 1, options, Production::Form::kBlocking);
  production->add(*this, &log, std::move(batch), options, nullptr);
  const bool verifies = production->has_transactional_batch();
  return production->run(*core_, verifies ? options.transactional_id : std::nullopt).front();
}

}  // namespace oncelog

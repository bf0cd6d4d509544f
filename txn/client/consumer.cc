// The consumer: its assignment, its commits, and waiting for records in any partition.
#include "oncelog/consumer.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <limits>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "txn/client/assigned_partition.h"
#include "txn/client/record_collector.h"
#include "txn/client/transaction_input.h"
#include "txn/engine/shard/shard_calls.h"
#include "txn/engine/store/store_core.h"

namespace oncelog {

class ConsumerCore {
 public:
  ConsumerCore(Backend backend, ConsumerOptions options)
      : backend_(std::move(backend)), options_(std::move(options)) {}

  ConsumerCore(const ConsumerCore&) = delete;
  ConsumerCore& operator=(const ConsumerCore&) = delete;
  ~ConsumerCore();

  Status add(const std::vector<TopicPartition>& partitions);
  void wake_up();
  Result<std::span<const ConsumedRecord>> poll(std::int64_t timeout_ms);
  Result<bool> prefetch();
  void when(std::function<void(Status)> ready);
  std::vector<GroupOffset> positions();
  Result<GroupOffset> position_at(const TopicPartition& name, Offset offset);
  /// `where` is an Offset or an OffsetReset.
  template <class Where>
  Status seek(const TopicPartition& name, Where where) {
    ONCELOG_TRY_ASSIGN(AssignedPartition* const partition, find(name));
    ONCELOG_TRY(check_not_joined());
    discard_records();
    partition->seek(where);
    return {};
  }
  Status rewind();
  Result<std::shared_ptr<TransactionInput>> join(const StoreCore& store);
  /// The offsets for a commit outside a transaction.
  Result<std::vector<GroupOffset>> to_commit();
  Result<std::vector<GroupOffset>> to_commit(const TopicPartition& name, Offset offset);
  Status commit(const Result<std::vector<GroupOffset>>& offsets);
  void commit(const Result<std::vector<GroupOffset>>& offsets, std::function<void(Status)> done);

 private:
  using Committed = std::map<TopicPartition, GroupOffset>;
  /// Wakes a waiting `poll` or `when`. Shared with the logs' callbacks, which may outlive the
  /// consumer.
  struct Wakeup {
    std::mutex mutex;
    std::condition_variable changed;
    std::vector<Offset> awaited;  // by partition: the offset of the pending `Log::when`, or -1
    Status failure;               // from a log that can get no more records
    bool signalled = false;
    bool is_interrupted = false;        // by `wake_up`
    std::function<void(Status)> reply;  // of `when`; only queues its callback

    /// REQUIRES: `mutex` is held.
    void signal() {
      signalled = true;
      changed.notify_all();
      if (reply) std::exchange(reply, nullptr)(std::exchange(failure, {}));
    }
  };

  Status check_group() const;
  Status apply_outcome();
  Status check_not_joined();
  Status prepare_to_read();
  Status collect();
  Status move_to_committed();
  std::vector<GroupOffset> current_positions() const;
  std::function<void()> waker() const;
  Result<Committed> load_committed() const;
  Result<AssignedPartition*> find(const TopicPartition& name) const;
  bool take_interruption();
  bool has_prefetched();
  void discard_prefetched();
  void discard_records();
  void watch_logs();
  Status wait(std::int64_t deadline_ns);
  Shard& shard() const { return StoreCore::of(*backend_.store)->shard(); }

  const Backend backend_;
  const ConsumerOptions options_;
  RecordCollector::Partitions partitions_;
  std::map<TopicPartition, AssignedPartition*> by_name_;
  std::vector<WaitId> last_waits_;  // by partition
  RecordCollector collector_{partitions_, options_};
  /// Set while the collector holds records that no `poll` has returned.
  std::optional<std::vector<GroupOffset>> before_prefetch_;
  std::shared_ptr<Wakeup> wakeup_ = std::make_shared<Wakeup>();
  std::shared_ptr<TransactionInput> transaction_;  // until its outcome has been applied
  /// The positions were rewound, but the caller may still be using the collector's records.
  bool has_aborted_records_ = false;
};

ConsumerCore::~ConsumerCore() {
  for (std::size_t i = 0; i < last_waits_.size(); ++i)
    partitions_[i]->log().cancel_wait(last_waits_[i]);
  const std::lock_guard lock(wakeup_->mutex);
  wakeup_->signal();
}

void ConsumerCore::wake_up() {
  const std::lock_guard lock(wakeup_->mutex);
  wakeup_->is_interrupted = true;
  wakeup_->changed.notify_all();
}

bool ConsumerCore::take_interruption() {
  const std::lock_guard lock(wakeup_->mutex);
  return std::exchange(wakeup_->is_interrupted, false);
}

std::function<void()> ConsumerCore::waker() const {
  return [wakeup = wakeup_] {
    const std::lock_guard lock(wakeup->mutex);
    wakeup->signal();
  };
}

Status ConsumerCore::add(const std::vector<TopicPartition>& partitions) {
  const std::shared_ptr<StoreCore>& store = StoreCore::of(*backend_.store);
  for (const TopicPartition& name : partitions) {
    if (by_name_.contains(name)) continue;
    const std::shared_ptr<LogCore> log = store->find(name).open;
    if (log == nullptr) return make_error(ErrorCode::kNotOpen, to_string(name) + " is not open");
    partitions_.push_back(std::make_unique<AssignedPartition>(log, store, options_, waker()));
    by_name_[name] = partitions_.back().get();
  }
  wakeup_->awaited.assign(partitions_.size(), kNoOffset);
  last_waits_.assign(partitions_.size(), 0);
  ONCELOG_TRY_ASSIGN(const Committed committed, load_committed());
  for (const auto& [name, partition] : by_name_) {
    const auto found = committed.find(name);
    found == committed.end() ? partition->seek(options_.reset)
                             : partition->resume_at(found->second);
  }
  return {};
}

/// The group's offsets for the assigned partitions.
Result<ConsumerCore::Committed> ConsumerCore::load_committed() const {
  Committed committed;
  if (options_.group.empty()) return committed;
  ONCELOG_TRY_ASSIGN(const std::vector<GroupOffset> offsets,
                     backend_.offsets->offsets(options_.group));
  for (const GroupOffset& offset : offsets) {
    if (!by_name_.contains(offset.partition)) continue;
    if (offset.pending) {
      return make_error(ErrorCode::kUnstableOffsetCommit,
                        "an open transaction has a pending offset commit on " +
                            to_string(offset.partition) + " for group \"" + options_.group + '"');
    }
    committed.emplace(offset.partition, offset);
  }
  return committed;
}

Result<AssignedPartition*> ConsumerCore::find(const TopicPartition& name) const {
  if (const auto found = by_name_.find(name); found != by_name_.end()) return found->second;
  return make_error(ErrorCode::kNotFound, to_string(name) + " is not assigned to this consumer");
}

Result<std::span<const ConsumedRecord>> ConsumerCore::poll(std::int64_t timeout_ms) {
  constexpr std::int64_t kNsPerMs = 1'000'000;
  constexpr std::int64_t kForever = std::numeric_limits<std::int64_t>::max();
  const std::shared_ptr<StoreCore>& store = StoreCore::of(*backend_.store);
  ONCELOG_TRY(collect());
  // The simulator has one thread, so no record can arrive while it sleeps.
  if (timeout_ms > 0 && store->shard().io().has_threads()) {
    const std::int64_t now_ns = store->clock().monotonic_ns();
    const bool ends = timeout_ms < (kForever - now_ns) / kNsPerMs;
    const std::int64_t deadline_ns = ends ? now_ns + timeout_ms * kNsPerMs : kForever;
    while (collector_.records().empty() && store->clock().monotonic_ns() < deadline_ns &&
           !take_interruption()) {
      const Status waited = wait(deadline_ns);
      ONCELOG_TRY(collect());
      if (collector_.records().empty()) ONCELOG_TRY(waited);
    }
  }
  return collector_.records();
}

/// Takes the next records for `poll`, and advances the positions past them.
Status ConsumerCore::collect() {
  ONCELOG_TRY(prepare_to_read());
  if (transaction_ != nullptr && transaction_->state() == TransactionInput::State::kEnding) {
    return make_error(ErrorCode::kInvalidTxnState,
                      "the consumer of group \"" + options_.group +
                          "\" cannot poll until its transaction has committed or aborted");
  }
  if (!has_prefetched()) ONCELOG_TRY(collector_.collect());
  before_prefetch_.reset();
  if (transaction_ != nullptr) transaction_->set_positions(current_positions());
  return {};
}

Status ConsumerCore::prepare_to_read() {
  ONCELOG_TRY(apply_outcome());
  if (!has_aborted_records_) return {};
  discard_records();
  // Allows the commit, also if an asynchronous poll ends after `prefetch`.
  if (transaction_ != nullptr) transaction_->set_positions(current_positions());
  return {};
}

void ConsumerCore::discard_records() {
  discard_prefetched();
  collector_.on_seek();
  has_aborted_records_ = false;
}

/// Records that a log may have lost since are discarded.
bool ConsumerCore::has_prefetched() {
  const auto was_reloaded = [](const auto& partition) { return partition->was_reloaded(); };
  if (before_prefetch_ && std::ranges::any_of(partitions_, was_reloaded)) discard_prefetched();
  return before_prefetch_.has_value();
}

void ConsumerCore::discard_prefetched() {
  if (!before_prefetch_) return;
  for (std::size_t i = 0; i < partitions_.size(); ++i)
    partitions_[i]->return_to((*before_prefetch_)[i]);
  before_prefetch_.reset();
  collector_.on_seek();
}

Result<bool> ConsumerCore::prefetch() {
  ONCELOG_TRY(prepare_to_read());
  if (has_prefetched()) return true;
  {
    const std::lock_guard lock(wakeup_->mutex);
    wakeup_->signalled = false;  // this read finds whatever was signalled
  }
  std::vector<GroupOffset> before = current_positions();
  ONCELOG_TRY(collector_.collect());
  if (!collector_.records().empty()) before_prefetch_ = std::move(before);
  return before_prefetch_.has_value();
}

void ConsumerCore::when(std::function<void(Status)> ready) {
  watch_logs();
  const std::lock_guard lock(wakeup_->mutex);
  if (wakeup_->reply) wakeup_->reply({});
  wakeup_->reply = make_reply(shard(), std::move(ready));
  if (wakeup_->signalled || before_prefetch_) wakeup_->signal();
  wakeup_->signalled = false;
}

/// Has each log signal `wakeup_` when it has data past the consumer's position.
void ConsumerCore::watch_logs() {
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    AssignedPartition& partition = *partitions_[i];
    {
      const std::lock_guard lock(wakeup_->mutex);
      Offset& awaited = wakeup_->awaited[i];
      if (awaited != kNoOffset && awaited <= partition.position()) continue;  // already registered
      awaited = partition.position();
    }
    last_waits_[i] =
        partition.log().when(partition.position(), options_.isolation, -1,
                             [wakeup = wakeup_, i](const Result<WaitOutcome>& outcome) {
                               const Status status = outcome.status();
                               const std::lock_guard lock(wakeup->mutex);
                               // kBusy: the log has too many long polls. The next wait registers
                               // again.
                               if (!status.ok() && status.error().code != ErrorCode::kBusy)
                                 wakeup->failure = status;
                               wakeup->awaited[i] = kNoOffset;
                               wakeup->signal();
                             });
  }
}

/// Sleeps until a log has data past the consumer's position, or until the deadline. Returns an
/// error if a log has failed and can get no more records.
Status ConsumerCore::wait(std::int64_t deadline_ns) {
  constexpr std::int64_t kWaitMaxNs = 3'600'000'000'000;  // a longer wait could overflow
  watch_logs();
  const std::int64_t left_ns = deadline_ns - StoreCore::of(*backend_.store)->clock().monotonic_ns();
  std::unique_lock lock(wakeup_->mutex);
  wakeup_->changed.wait_for(lock, std::chrono::nanoseconds(std::min(left_ns, kWaitMaxNs)),
                            [&] { return wakeup_->signalled || wakeup_->is_interrupted; });
  wakeup_->signalled = false;
  return std::exchange(wakeup_->failure, {});
}

std::vector<GroupOffset> ConsumerCore::positions() {
  if (apply_outcome().ok()) return current_positions();
  std::vector<GroupOffset> unknown = current_positions();
  for (GroupOffset& position : unknown)
    position.offset = kNoOffset;
  return unknown;
}

std::vector<GroupOffset> ConsumerCore::current_positions() const {
  if (before_prefetch_) return *before_prefetch_;
  std::vector<GroupOffset> out;
  out.reserve(partitions_.size());
  for (const std::unique_ptr<AssignedPartition>& partition : partitions_)
    out.push_back(partition->to_commit());
  return out;
}

Result<GroupOffset> ConsumerCore::position_at(const TopicPartition& name, Offset offset) {
  ONCELOG_TRY(apply_outcome());
  ONCELOG_TRY_ASSIGN(const AssignedPartition* const partition, find(name));
  return partition->to_commit_at(offset);
}

Status ConsumerCore::check_group() const {
  if (!options_.group.empty()) return {};
  return make_error(ErrorCode::kInvalidArgument, "the consumer has no group");
}

Result<std::shared_ptr<TransactionInput>> ConsumerCore::join(const StoreCore& store) {
  ONCELOG_TRY(check_group());
  if (StoreCore::of(*backend_.store).get() != &store)
    return make_error(ErrorCode::kInvalidArgument, "the consumer belongs to another store");
  ONCELOG_TRY(check_not_joined());
  TransactionInput::Positions start = current_positions();
  if (has_aborted_records_) {
    // Output for those records would be written twice, because the next poll returns them again.
    start = make_error(ErrorCode::kInvalidTxnState,
                       "the consumer of group \"" + options_.group +
                           "\" was not polled after an abort rewound it; abort and poll again");
  }
  transaction_ = std::make_shared<TransactionInput>(options_.group, std::move(start), waker());
  return transaction_;
}

/// Leaves a transaction that has ended, and rewinds unless it committed. After an error, the next
/// call tries again.
Status ConsumerCore::apply_outcome() {
  using State = TransactionInput::State;
  if (transaction_ == nullptr) return {};
  const State state = transaction_->state();
  if (state == State::kOpen || state == State::kEnding) return {};
  if (state == State::kAbandoned) {
    ONCELOG_TRY(move_to_committed());
    has_aborted_records_ = true;
  }
  transaction_.reset();
  return {};
}

Status ConsumerCore::check_not_joined() {
  ONCELOG_TRY(apply_outcome());
  if (transaction_ == nullptr) return {};
  return make_error(ErrorCode::kInvalidTxnState,
                    "the consumer of group \"" + options_.group +
                        "\" is part of an open transaction; end it or destroy its producer");
}

Status ConsumerCore::rewind() {
  ONCELOG_TRY(check_group());
  ONCELOG_TRY(check_not_joined());
  ONCELOG_TRY(move_to_committed());
  discard_records();
  return {};
}

/// The records of the last poll remain valid.
Status ConsumerCore::move_to_committed() {
  ONCELOG_TRY_ASSIGN(const Committed committed, load_committed());
  discard_prefetched();
  for (const auto& [name, partition] : by_name_) {
    const auto found = committed.find(name);
    found == committed.end() ? partition->restart() : partition->resume_at(found->second);
  }
  return {};
}

Result<std::vector<GroupOffset>> ConsumerCore::to_commit() {
  ONCELOG_TRY(check_group());
  ONCELOG_TRY(check_not_joined());
  return current_positions();
}

Result<std::vector<GroupOffset>> ConsumerCore::to_commit(const TopicPartition& name,
                                                         Offset offset) {
  ONCELOG_TRY(check_not_joined());
  ONCELOG_TRY_ASSIGN(const GroupOffset position, position_at(name, offset));
  ONCELOG_TRY(check_group());
  return std::vector{position};
}

Status ConsumerCore::commit(const Result<std::vector<GroupOffset>>& offsets) {
  if (!offsets.ok()) return offsets.status();
  return backend_.offsets->commit(options_.group, *offsets);
}

void ConsumerCore::commit(const Result<std::vector<GroupOffset>>& offsets,
                          std::function<void(Status)> done) {
  if (!offsets.ok()) return make_reply(shard(), std::move(done))(offsets.status());
  backend_.offsets->commit(options_.group, *offsets, {}, std::move(done));
}

Result<std::unique_ptr<Consumer>> Consumer::open(const Backend& backend,
                                                 const std::vector<TopicPartition>& partitions,
                                                 const ConsumerOptions& options) {
  if (backend.store == nullptr || (backend.offsets == nullptr && !options.group.empty())) {
    return make_error(ErrorCode::kInvalidArgument,
                      "a consumer requires Backend::store, and Backend::offsets if it has a group");
  }
  if (options.records_max < 1 || options.memory_bytes_max < 1) {
    return make_error(ErrorCode::kInvalidArgument,
                      "records_max and memory_bytes_max must be at least 1, got " +
                          std::to_string(options.records_max) + " and " +
                          std::to_string(options.memory_bytes_max));
  }
  auto core = std::make_unique<ConsumerCore>(backend, options);
  ONCELOG_TRY(core->add(partitions));
  return std::make_unique<Consumer>(std::move(core));
}

Consumer::Consumer(std::unique_ptr<ConsumerCore> core) : core_(std::move(core)) {}
Consumer::~Consumer() = default;

Result<std::span<const ConsumedRecord>> Consumer::poll(std::int64_t timeout_ms) {
  return core_->poll(timeout_ms);
}
void Consumer::wake_up() {
  core_->wake_up();
}
Result<bool> Consumer::prefetch() {
  return core_->prefetch();
}
void Consumer::when(std::function<void(Status)> ready) {
  core_->when(std::move(ready));
}
std::vector<GroupOffset> Consumer::positions() const {
  return core_->positions();
}
Status Consumer::seek(const TopicPartition& partition, Offset offset) {
  return core_->seek(partition, offset);
}
Status Consumer::seek(const TopicPartition& partition, OffsetReset where) {
  return core_->seek(partition, where);
}
Result<GroupOffset> Consumer::position_at(const TopicPartition& partition, Offset offset) const {
  return core_->position_at(partition, offset);
}
Status Consumer::rewind() {
  return core_->rewind();
}
Status Consumer::commit() {
  return core_->commit(core_->to_commit());
}
Status Consumer::commit(const TopicPartition& partition, Offset offset) {
  return core_->commit(core_->to_commit(partition, offset));
}
void Consumer::commit(std::function<void(Status)> done) {
  core_->commit(core_->to_commit(), std::move(done));
}
void Consumer::commit(const TopicPartition& partition, Offset offset,
                      std::function<void(Status)> done) {
  core_->commit(core_->to_commit(partition, offset), std::move(done));
}
Result<std::shared_ptr<TransactionInput>> Consumer::join(const StoreCore& store) const {
  return core_->join(store);
}

}  // namespace oncelog

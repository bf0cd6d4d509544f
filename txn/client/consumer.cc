// The consumer: a position per partition, fetching, and waiting for records in any partition.
#include "oncelog/consumer.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <limits>
#include <mutex>
#include <set>
#include <utility>

#include "txn/engine/log/decode_limits.h"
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
  std::vector<GroupOffset> positions() const;
  Status seek(const TopicPartition& name, Offset offset);
  Status seek(const TopicPartition& name, OffsetReset where);
  Status commit();

 private:
  struct Partition {
    TopicPartition name;
    std::unique_ptr<Log> log;
    Offset position = 0;
    WaitId last_wait = 0;
    FetchBuffer buffer;
    std::vector<Records> storage;
    std::shared_ptr<ReloadWatchers::Watcher> reloads;  // with `fail_on_data_loss`
    Status loss;                                       // until `seek`

    Offset take_lowest_end() const {
      return reloads ? reloads->lowest_end.exchange(kUnlimited) : kUnlimited;
    }
    Status report_loss(ErrorCode code, Offset resume_at);
  };
  /// Wakes a waiting `poll`. Shared with the logs' callbacks, which may outlive the consumer.
  struct Wakeup {
    std::mutex mutex;
    std::condition_variable changed;
    std::vector<Offset> awaited;  // by partition: the offset of the pending `Log::when`, or -1
    Status failure;               // from a log that can get no more records
    bool signalled = false;
    bool is_interrupted = false;  // by `wake_up`
  };

  Status begin_at_committed();
  Result<Partition*> find(const TopicPartition& name);
  Offset start_of(const Partition& partition, OffsetReset where) const;
  Status fetch_all();
  Status fetch(Partition& partition, std::int64_t bytes_max);
  bool take_interruption();
  Status wait(std::int64_t deadline_ns);

  const Backend backend_;
  const ConsumerOptions options_;
  std::vector<std::unique_ptr<Partition>> partitions_;
  std::vector<ConsumedRecord> records_;
  Status failure_;  // held for the next poll, because other partitions had records
  std::shared_ptr<Wakeup> wakeup_ = std::make_shared<Wakeup>();
};

ConsumerCore::~ConsumerCore() {
  for (const std::unique_ptr<Partition>& partition : partitions_)
    partition->log->cancel_wait(partition->last_wait);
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

Status ConsumerCore::add(const std::vector<TopicPartition>& partitions) {
  const std::shared_ptr<StoreCore>& store = StoreCore::of(*backend_.store);
  std::set<TopicPartition> assigned;
  for (const TopicPartition& name : partitions) {
    if (!assigned.insert(name).second) continue;
    const std::shared_ptr<LogCore> log = store->find(name).open;
    if (log == nullptr) return make_error(ErrorCode::kNotOpen, to_string(name) + " is not open");
    auto partition = std::make_unique<Partition>();
    partition->name = name;
    partition->log = std::make_unique<Log>(log, store);
    if (options_.fail_on_data_loss) {
      partition->reloads = log->reload_watchers().add([wakeup = wakeup_] {
        const std::lock_guard lock(wakeup->mutex);
        wakeup->signalled = true;
        wakeup->changed.notify_all();
      });
    }
    partition->position = start_of(*partition, options_.reset);
    partitions_.push_back(std::move(partition));
  }
  wakeup_->awaited.assign(partitions_.size(), kNoOffset);
  return options_.group.empty() ? Status{} : begin_at_committed();
}

Status ConsumerCore::begin_at_committed() {
  ONCELOG_TRY_ASSIGN(const std::vector<GroupOffset> committed,
                     backend_.offsets->offsets(options_.group));
  for (const GroupOffset& offset : committed) {
    const Result<Partition*> partition = find(offset.partition);
    if (!partition.ok()) continue;
    if (offset.pending) {
      return make_error(ErrorCode::kUnstableOffsetCommit,
                        "an open transaction has a pending offset commit on " +
                            to_string(offset.partition) + " for group \"" + options_.group + '"');
    }
    (*partition)->position = offset.offset;
  }
  return {};
}

Result<ConsumerCore::Partition*> ConsumerCore::find(const TopicPartition& name) {
  for (const std::unique_ptr<Partition>& partition : partitions_) {
    if (partition->name == name) return partition.get();
  }
  return make_error(ErrorCode::kNotFound, to_string(name) + " is not assigned to this consumer");
}

Offset ConsumerCore::start_of(const Partition& partition, OffsetReset where) const {
  const LogOffsets offsets = partition.log->offsets();
  if (where == OffsetReset::kEarliest) return offsets.log_start;
  switch (options_.isolation) {
    case Isolation::kReadUncommitted:
      return offsets.high_watermark;
    case Isolation::kReadCommitted:
      return offsets.last_stable;
    case Isolation::kAcknowledged:
      return offsets.acknowledged_end;
    case Isolation::kUnsynced:
      return offsets.unsynced_end;
    case Isolation::kLogEnd:
      break;
  }
  return offsets.log_end;
}

Status ConsumerCore::Partition::report_loss(ErrorCode code, Offset resume_at) {
  const std::string message =
      resume_at > position
          ? "offsets " + std::to_string(position) + " to " + std::to_string(resume_at - 1) +
                " were deleted before the consumer read them"
          : "the log was truncated to offset " + std::to_string(resume_at) +
                ", and the consumer's position is " + std::to_string(position);
  loss = make_error(code, message).at(to_string(name)).with_offset(resume_at);
  return loss;
}

/// Adds one page of the partition to `records_`, and advances the position past it.
Status ConsumerCore::fetch(Partition& partition, std::int64_t bytes_max) {
  ONCELOG_TRY(partition.loss);
  const FetchRequest request{.offset = partition.position,
                             .bytes_max = bytes_max,
                             .isolation = options_.isolation,
                             .verify_crc = true};
  const Result<FetchPage> page = partition.log->fetch(request, partition.buffer);
  if (const Offset end = partition.take_lowest_end(); end != kUnlimited) {
    if (end < partition.position) return partition.report_loss(ErrorCode::kOffsetOutOfRange, end);
    return fetch(partition, bytes_max);  // the page may have been read before the truncation
  }
  if (!page.ok()) {
    const Error& error = page.error();
    if (error.code == ErrorCode::kBusy) return {};  // being truncated; the next poll retries
    if (error.code == ErrorCode::kOffsetGap && error.offset > partition.position) {
      if (options_.fail_on_data_loss) return partition.report_loss(error.code, error.offset);
      partition.position = error.offset;
      return fetch(partition, bytes_max);
    }
    if (error.code == ErrorCode::kOffsetOutOfRange) {
      if (options_.fail_on_data_loss) {
        const LogOffsets now = partition.log->offsets();
        return partition.report_loss(
            error.code, std::max(now.log_start, std::min(partition.position, now.log_end)));
      }
      partition.position = start_of(partition, options_.reset);
      return {};
    }
    return error;
  }
  const Result<std::vector<VisibleRecord>> records =
      visible_records(*page, partition.position, options_.isolation, partition.storage,
                      decode_limits_for(*partition.log, *page));
  if (!records.ok()) {
    const bool divisible =
        records.error().code == ErrorCode::kMessageTooLarge && page->batches().size() > 1;
    return divisible ? fetch(partition, page->bytes / 2) : records.status();
  }
  for (const VisibleRecord& visible : *records)
    records_.push_back({&partition.name, visible.record});
  partition.position = page->next_offset;
  return {};
}

/// Fetches until there are records or nothing is left to read. A page may yield no records because
/// of markers, aborted transactions or compaction. Positions have already advanced past the fetched
/// records, so those are returned even if another partition fails.
Status ConsumerCore::fetch_all() {
  records_.clear();
  ONCELOG_TRY(std::exchange(failure_, {}));
  bool moved = true;
  while (records_.empty() && moved && failure_.ok()) {
    moved = false;
    for (const std::unique_ptr<Partition>& partition : partitions_) {
      const Offset before = partition->position;
      Status fetched = fetch(*partition, options_.bytes_max);
      if (!fetched.ok() && failure_.ok()) failure_ = std::move(fetched);
      moved = moved || partition->position != before;
    }
  }
  return records_.empty() ? std::exchange(failure_, {}) : Status{};
}

Result<std::span<const ConsumedRecord>> ConsumerCore::poll(std::int64_t timeout_ms) {
  constexpr std::int64_t kNsPerMs = 1'000'000;
  constexpr std::int64_t kForever = std::numeric_limits<std::int64_t>::max();
  const std::shared_ptr<StoreCore>& store = StoreCore::of(*backend_.store);
  ONCELOG_TRY(fetch_all());
  // The simulator has one thread, so no record can arrive while it sleeps.
  if (timeout_ms > 0 && store->shard().io().has_threads()) {
    const std::int64_t now_ns = store->clock().monotonic_ns();
    const bool ends = timeout_ms < (kForever - now_ns) / kNsPerMs;
    const std::int64_t deadline_ns = ends ? now_ns + timeout_ms * kNsPerMs : kForever;
    while (records_.empty() && store->clock().monotonic_ns() < deadline_ns &&
           !take_interruption()) {
      const Status waited = wait(deadline_ns);
      ONCELOG_TRY(fetch_all());
      if (records_.empty()) ONCELOG_TRY(waited);
    }
  }
  return std::span<const ConsumedRecord>(records_);
}

/// Sleeps until a log has data past the consumer's position, or until the deadline. Returns an
/// error if a log has failed and can get no more records.
Status ConsumerCore::wait(std::int64_t deadline_ns) {
  constexpr std::int64_t kWaitMaxNs = 3'600'000'000'000;  // a longer wait could overflow
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    Partition& partition = *partitions_[i];
    {
      const std::lock_guard lock(wakeup_->mutex);
      Offset& awaited = wakeup_->awaited[i];
      if (awaited != kNoOffset && awaited <= partition.position) continue;  // already registered
      awaited = partition.position;
    }
    partition.last_wait =
        partition.log->when(partition.position, options_.isolation, -1,
                            [wakeup = wakeup_, i](const Result<WaitOutcome>& outcome) {
                              const Status status = outcome.status();
                              const std::lock_guard lock(wakeup->mutex);
                              // kBusy: the log has too many long polls. The next wait registers
                              // again.
                              if (!status.ok() && status.error().code != ErrorCode::kBusy)
                                wakeup->failure = status;
                              wakeup->awaited[i] = kNoOffset;
                              wakeup->signalled = true;
                              wakeup->changed.notify_all();
                            });
  }
  const std::int64_t left_ns = deadline_ns - StoreCore::of(*backend_.store)->clock().monotonic_ns();
  std::unique_lock lock(wakeup_->mutex);
  wakeup_->changed.wait_for(lock, std::chrono::nanoseconds(std::min(left_ns, kWaitMaxNs)),
                            [&] { return wakeup_->signalled || wakeup_->is_interrupted; });
  wakeup_->signalled = false;
  return std::exchange(wakeup_->failure, {});
}

std::vector<GroupOffset> ConsumerCore::positions() const {
  std::vector<GroupOffset> out;
  out.reserve(partitions_.size());
  for (const std::unique_ptr<Partition>& partition : partitions_)
    out.push_back({.partition = partition->name, .offset = partition->position});
  return out;
}

Status ConsumerCore::seek(const TopicPartition& name, Offset offset) {
  ONCELOG_TRY_ASSIGN(Partition* const partition, find(name));
  failure_ = {};  // the seek may skip the data that could not be read
  partition->loss = {};
  partition->take_lowest_end();
  partition->position = offset;
  return {};
}

Status ConsumerCore::seek(const TopicPartition& name, OffsetReset where) {
  ONCELOG_TRY_ASSIGN(Partition* const partition, find(name));
  return seek(name, start_of(*partition, where));
}

Status ConsumerCore::commit() {
  if (options_.group.empty()) {
    return make_error(ErrorCode::kInvalidArgument, "the consumer has no group");
  }
  return backend_.offsets->commit(options_.group, positions());
}

Result<std::unique_ptr<Consumer>> Consumer::open(const Backend& backend,
                                                 const std::vector<TopicPartition>& partitions,
                                                 const ConsumerOptions& options) {
  if (backend.store == nullptr || (backend.offsets == nullptr && !options.group.empty())) {
    return make_error(ErrorCode::kInvalidArgument,
                      "a consumer requires Backend::store, and Backend::offsets if it has a group");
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
std::vector<GroupOffset> Consumer::positions() const {
  return core_->positions();
}
Status Consumer::seek(const TopicPartition& partition, Offset offset) {
  return core_->seek(partition, offset);
}
Status Consumer::seek(const TopicPartition& partition, OffsetReset where) {
  return core_->seek(partition, where);
}
Status Consumer::commit() {
  return core_->commit();
}

}  // namespace oncelog

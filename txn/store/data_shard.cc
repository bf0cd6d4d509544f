// The periodic work of a data shard.
#include "txn/store/data_shard.h"

#include <memory>
#include <utility>

namespace oncelog {

DataShard::DataShard(const StoreOptions& options, DataDir& data_dir, JournalNumber number,
                     Shard& shard, SharedSync& shared_sync, const EventSink& events)
    : data_dir_(data_dir),
      events_(events),
      journal_(data_dir, number, shard, events),
      housekeeping_(options, shard.io().clock(), shard, data_dir.reserve()),
      checkpoints_(shard, housekeeping_.maintenance(), shared_sync),
      scan_limiter_(options.shards_per_directory) {
  if (number == 0) watch_.emplace(data_dir, shard, events);
  const std::size_t shards = options.data_dirs.size() * options.shards_per_directory;
  shard.append_budget().set_limit(options.queue_memory_bytes / static_cast<std::int64_t>(shards));
  shard.set_device(data_dir.scheduler(), data_dir.meter());
  journal_.start(options, shared_sync, housekeeping_.maintenance());
  placement_ = {.data_dir = &data_dir,
                .shard = &shard,
                .maintenance = &housekeeping_.maintenance(),
                .checkpoints = &checkpoints_,
                .deadlines = options.background ? &deadlines_ : nullptr,
                .pipeline = &journal_.pipeline()};
}

void DataShard::tick(const LogRegistry& logs) {
  deadlines_.run(shard().io().clock().monotonic_ns());
  journal_.tick();
  const JournalWriter* const writer = placement_.journal();
  journal_bytes_ = writer != nullptr && writer->is_open() ? writer->used_bytes() : 0;
  scan_limiter_.tick(logs, static_cast<std::int64_t>(shard().metrics().appended_bytes()));
  notify_of_space(logs);
  check_failures(logs);
  if (watch_) watch_->tick();
  housekeeping_.tick(logs);
}

void DataShard::notify_of_space(const LogRegistry& logs) {
  // Another shard ends a full period, possibly before this one has seen it.
  const std::uint64_t times_full = data_dir_.reserve().times_full();
  const bool is_full = data_dir_.reserve().is_full();
  const bool was_full_again = std::exchange(times_full_, times_full) != times_full;
  if (std::exchange(is_full_, is_full) == is_full && !was_full_again) return;
  for (const std::shared_ptr<LogCore>& log : logs.cores_here())
    log->on_space_changed();
  if (is_full) housekeeping_.expedite_retention();
}

/// Takes logs offline with their directory, and has the directory probed when a log fails.
void DataShard::check_failures(const LogRegistry& logs) {
  const Status failure = data_dir_.failure();
  const std::uint64_t events = events_.count(StoreEvent::Kind::kFailed);
  const bool is_healthy =
      failure.ok() && failed_logs_ == 0 && !data_dir_.replayed_journal().exists();
  if (std::exchange(failure_events_, events) == events && is_healthy) return;
  std::size_t failed = 0;
  for (const std::shared_ptr<LogCore>& log : logs.cores_here()) {
    const Status offline =
        failure.ok() ? data_dir_.replayed_journal().failure(log->name()) : failure;
    if (!offline.ok()) log->fail(offline.error());
    if (log->has_failed()) ++failed;
  }
  if (std::exchange(failed_logs_, failed) < failed) data_dir_.request_probe();
}

/// A job can resume after a full disk and close before the next tick. Its last line on standard
/// error would then say that appends are rejected. A program's own listener does not get this
/// report: it may respond by calling the store, which is closed by now, or take a lock that the
/// caller of `close` holds.
void DataShard::print_space_before_close() {
  if (watch_ && events_.only_prints()) shard().post([this] { watch_->report_space(); });
}

void DataShard::stop() {
  if (watch_) {
    static_cast<void>(shard().run_blocking(
        [this](Shard::Waiter& waiter) { watch_->stop([&waiter] { waiter.finish(); }); }));
  }
  journal_.stop();
}

}  // namespace oncelog

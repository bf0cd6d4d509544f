// The operations of a store that involve several of its parts.
#include "txn/store/store_core.h"

#include <algorithm>
#include <atomic>
#include <iterator>
#include <limits>
#include <mutex>
#include <set>
#include <thread>
#include <type_traits>
#include <utility>

#include "storage/base/assert.h"
#include "storage/io/background_thread.h"
#include "storage/io/service_owner_io.h"
#include "storage/io/shortage.h"
#include "txn/datadir/obsolete_copies.h"
#include "txn/datadir/partition_directory.h"
#include "txn/datadir/startup_scan.h"
#include "txn/log/log_errors.h"
#include "txn/log/settings/settings_file.h"
#include "txn/log/visit_logs.h"
#include "txn/records/txn_log_records.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/closing_maintenance.h"
#include "txn/store/directory_retirement.h"
#include "txn/store/log_deletion.h"
#include "txn/store/log_move.h"
#include "txn/store/loss_report.h"
#include "txn/store/metrics_text.h"
#include "txn/store/store_backup.h"
#include "txn/tiering/startup_comparison.h"

namespace oncelog {
namespace {

constexpr std::int64_t kJournalBytesMin = 64 << 10;

template <class Number>
Status check_store_option(const std::string& name, Number value, std::type_identity_t<Number> min,
                          std::type_identity_t<Number> max = std::numeric_limits<Number>::max()) {
  if (value >= min && value <= max) return {};
  const std::string bound =
      value < min ? "at least " + std::to_string(min) : "at most " + std::to_string(max);
  return make_error(ErrorCode::kInvalidArgument,
                    name + " must be " + bound + ", got " + std::to_string(value));
}

Status check_remote_options(const RemoteOptions& remote) {
  ONCELOG_TRY(check_store_option("remote.cache_bytes", remote.cache_bytes, 0));
  ONCELOG_TRY(check_store_option("remote.copier_threads", remote.copier_threads, 1, 256));
  ONCELOG_TRY(check_store_option("remote.reader_threads", remote.reader_threads, 1, 256));
  ONCELOG_TRY(check_store_option("remote.interval_ms", remote.interval_ms, 0));
  ONCELOG_TRY(check_store_option("remote.upload_wait_ms_max", remote.upload_wait_ms_max, -1));
  return check_store_option("remote.block_bytes", remote.block_bytes, 1, 1 << 26);
}

Status check_store_options(const StoreOptions& options) {
  if (options.data_dirs.empty()) {
    return make_error(ErrorCode::kInvalidArgument, "data_dirs is empty");
  }
  std::set<std::string> seen;
  for (const std::string& directory : options.data_dirs) {
    if (directory.empty()) {
      return make_error(ErrorCode::kInvalidArgument, "data_dirs contains an empty path");
    }
    if (!seen.insert(directory).second) {
      return make_error(ErrorCode::kInvalidArgument, "listed twice in data_dirs").at(directory);
    }
  }
  ONCELOG_TRY(check_store_option("open_files_max", options.open_files_max, 8));
  if (options.journal_bytes_max != 0)
    ONCELOG_TRY(
        check_store_option("journal_bytes_max", options.journal_bytes_max, kJournalBytesMin));
  ONCELOG_TRY(check_store_option("retention_interval_ms", options.retention_interval_ms, 0));
  ONCELOG_TRY(
      check_store_option("producer_expiry_interval_ms", options.producer_expiry_interval_ms, 0));
  ONCELOG_TRY(check_store_option("compaction_interval_ms", options.compaction_interval_ms, 0));
  if (options.journal_memory_bytes != 0)
    ONCELOG_TRY(check_store_option("journal_memory_bytes", options.journal_memory_bytes, 16 << 10));
  ONCELOG_TRY(check_store_option("queue_memory_bytes", options.queue_memory_bytes, 4096));
  ONCELOG_TRY(check_store_option("index_memory_bytes", options.index_memory_bytes, 0));
  ONCELOG_TRY(check_store_option("close_maintenance_ms", options.close_maintenance_ms, 0));
  ONCELOG_TRY(check_store_option("reserve_bytes", options.reserve_bytes, 0));
  ONCELOG_TRY(check_store_option("shards_per_directory", options.shards_per_directory, 1, 64));
  ONCELOG_TRY(check_remote_options(options.remote));
  return check_store_option("recovery_threads", options.recovery_threads, 1, 64);
}

StoreOptions without_cleanup_in_maintenance(StoreOptions options) {
  if (!options.maintenance) return options;
  options.retention_interval_ms = 0;
  options.producer_expiry_interval_ms = 0;
  options.compaction_interval_ms = 0;
  return options;
}

KnownTransactions known_transactions(const std::vector<TopicPartition>& lost,
                                     const LogRegistry& registry) {
  KnownTransactions known{std::ranges::count(lost, kTransactionLogTopic, &TopicPartition::topic) ==
                          0};
  for (const std::shared_ptr<LogCore>& log : registry.cores()) {
    const OffsetSnapshot offsets = log->view().offsets();
    // The last stable offset is never below the start, so a log whose records are all deleted
    // does not show an open transaction.
    const bool is_emptied =
        offsets.written_end > 0 && offsets.local_start.offset >= offsets.written_end;
    if (log->closed_clean() && !is_emptied && offsets.last_stable >= offsets.written_end)
      known.settled.insert(log->name());
  }
  return known;
}

Status read_gauges(Shard& control, const std::vector<std::shared_ptr<LogCore>>& logs,
                   std::vector<LogGauges>& out) {
  std::vector<std::optional<LogGauges>> gauges(logs.size());
  const auto read = [&gauges](const LogCore& log, std::size_t i) {
    if (!log.is_closed()) gauges[i] = log.gauges();
  };
  const auto start = [&](Shard::Waiter& waiter) {
    visit_logs(control, logs, read, [&waiter] { waiter.finish(); });
  };
  ONCELOG_TRY(control.run_blocking(start));
  for (std::optional<LogGauges>& one : gauges) {
    if (one) out.push_back(*std::move(one));
  }
  return {};
}

/// Runs `then` once the shard's logs have shared what they can of the syncs that closing them
/// needs.
void drain_journal(DataShard& data, std::uint64_t goal, const std::function<void()>& then) {
  constexpr std::int64_t kPollNs = 1'000'000;
  if (!data.placement().journal()->drain_before(goal)) return then();
  data.shard().post_at(data.shard().io().clock().monotonic_ns() + kPollNs,
                       [&data, goal, then] { drain_journal(data, goal, then); });
}

/// A callback may drop the last reference, on the thread that the destructor would join.
void destroy_store_core(StoreCore* core) {
  if (Shard::in_callback()) {
    core->run_detached([core] { delete core; });
  } else {
    delete core;
  }
}

}  // namespace

StoreCore::StoreCore(StoreOptions options, std::shared_ptr<StoreIo> io,
                     std::unique_ptr<ShardGroup> shards)
    : options_(without_cleanup_in_maintenance(std::move(options))),
      io_(std::move(io)),
      control_(shards->control()),
      events_(options_, control_),
      warnings_(options_, events_),
      directories_(options_, *io_, events_),
      cache_(std::make_shared<SegmentCache>(io_->files(), options_.open_files_max,
                                            static_cast<std::size_t>(options_.index_memory_bytes))),
      shared_sync_(io_->files()),
      remote_(options_.remote, control_, std::bind_front(&AsyncCalls::run_in_order, &async_),
              std::bind_front(&EventSink::emit, &events_), identity_sources()),
      registry_(control_),
      opener_(*io_, log_environment(), directories_, registry_, events_, options_),
      shards_(std::move(shards)) {
  io_->on_descriptor_shortage([weak = std::weak_ptr<SegmentCache>(cache_)] {
    const std::shared_ptr<SegmentCache> cache = weak.lock();
    return cache != nullptr && cache->shrink();
  });
}

Result<std::shared_ptr<StoreCore>> StoreCore::open(const StoreOptions& options,
                                                   const StartupOptions& startup) {
  ONCELOG_TRY(check_store_options(options));
  const bool has_threads = options.io == nullptr || options.io->has_threads();
  ONCELOG_TRY_ASSIGN(const ThreadOrigin origin,
                     has_threads ? ThreadOrigin::of_calling_thread() : ThreadOrigin());
  const ThreadOrigin::Scope scope(origin);
  ONCELOG_TRY_ASSIGN(std::shared_ptr<Io> inner,
                     options.io ? options.io : make_system_io_for(options.data_dirs));
  ONCELOG_TRY_ASSIGN(std::shared_ptr<StoreIo> io,
                     StoreIo::create(std::move(inner), options.data_dirs));
  if (options.must_exist) ONCELOG_TRY(check_store_exists(io->files(), options.data_dirs));
  const std::size_t data_shards = options.data_dirs.size() * options.shards_per_directory;
  ONCELOG_TRY_ASSIGN(std::unique_ptr<ShardGroup> shards,
                     ShardGroup::create(io, data_shards, options.driver));
  const std::shared_ptr<StoreCore> core(new StoreCore(options, std::move(io), std::move(shards)),
                                        destroy_store_core);
  core->events_.on_progress(startup.on_progress);
  ONCELOG_TRY_ASSIGN(const auto found,
                     core->directories_.open(*core->shards_, core->shared_sync_, startup));
  core->registry_.add(found);
  core->lost_at_start_ = core->lost_logs();
  if (core->directories_.has_bar()) core->remote_.bucket_run().inherit_bar();
  if (options.background) core->set_ticks();
  ONCELOG_TRY(core->shards_->start());
  return core;
}

void StoreCore::run_detached(const std::function<void()>& task) const {
  constexpr std::int64_t kRetryNs = 10'000'000;
  for (;; clock().sleep_ns(kRetryNs)) {
    Result<std::thread> started = start_background_thread("oncelog-end", task);
    if (!started.ok()) continue;
    started->detach();
    return;
  }
}

LogEnvironment StoreCore::log_environment() {
  LogEnvironment environment;
  environment.io = io_;
  environment.cache = cache_;
  environment.shared_sync = &shared_sync_;
  environment.files = &io_->files();
  environment.codecs = &codecs_;
  environment.remote = &remote_;
  environment.saves_epochs_first = options_.verify_identity;
  environment.clock = &io_->clock();
  environment.notify = std::bind_front(&EventSink::emit, &events_);
  environment.check_settings = std::bind_front(&SettingsWarnings::check, &warnings_);
  return environment;
}

StoreMetrics StoreCore::metrics() {
  StoreMetrics total = shards_->metrics();
  total.remote = remote_.counts();
  std::set<const IoScheduler*> counted;
  for (const std::unique_ptr<DataDir>& data_dir : directories_.data_dirs()) {
    if (counted.insert(data_dir->scheduler()).second) data_dir->add_background_io(total.background);
  }
  return total;
}

void StoreCore::set_ticks() {
  for (const std::unique_ptr<DataShard>& data : directories_.shards())
    data->shard().add_tick(kTickMs, [this, &owned = *data] { owned.tick(registry_); });
  control_.add_tick(kTickMs, [this] {
    if (const std::shared_ptr<StoreWatcher> observer = watcher()) observer->on_tick();
  });
  for (std::size_t i = 0; i < shards_->all().size(); ++i) {
    shards_->all()[i]->on_stall([this, i](const std::string& warning) {
      events_.emit(StoreEvent::Kind::kWarning, {},
                   "shard " + std::to_string(i) + " stalled: " + warning);
    });
  }
}

Result<std::shared_ptr<Log>> StoreCore::make_handle(const LogOpener::Opened& opened) {
  ONCELOG_TRY(opened.status());
  return std::make_shared<Log>(*opened, shared_from_this());
}

Result<std::shared_ptr<Log>> StoreCore::open_log(const LogOpener::Request& wanted,
                                                 IfMissing if_missing) {
  ONCELOG_TRY(check_not_in_callback());
  const CallGate::Call call(calls_);
  ONCELOG_TRY(call.status());
  const std::shared_lock lock(borrow_mutex_);
  const bool creates = if_missing == IfMissing::kCreate;
  const LogOpener::Opened opened = with_log_name(
      wanted.name,
      opener_.open(wanted, creates ? LogOpener::Mode::kOpenOrCreate : LogOpener::Mode::kOpen));
  compare_opened_logs(remote_, {&opened, 1});
  if (opened.ok()) clients_.on_log_opened(wanted.name);
  return make_handle(opened);
}

Result<std::optional<LogSettings>> StoreCore::find_settings(const TopicPartition& name,
                                                            ListedValues* listed) {
  for (RegisteredLog log = registry_.describe(name); log.exists();) {
    if (log.is_offline()) return offline_log_error(log.location.directory);
    ONCELOG_TRY(log.location.data_dir->failure());
    auto stored = read_settings_file(io_->files(), log.location.directory, kSettingsFile, listed);
    if (stored.ok() && *stored)
      *stored = directories_.pending_settings().apply(name.topic, **stored);
    const RegisteredLog before = std::exchange(log, registry_.describe(name));
    if (log.location.directory == before.location.directory) return stored;  // else it has moved
  }
  return std::optional<LogSettings>();
}

Result<LogOptions> StoreCore::stored_options(const TopicPartition& name) {
  const CallGate::Call call(calls_);
  ONCELOG_TRY(call.status());
  ONCELOG_TRY_ASSIGN(const std::optional<LogSettings> stored, find_settings(name));
  return stored ? stored_options_of(*stored) : LogOptions();
}

bool StoreCore::has_checkpointed_high_watermark(const TopicPartition& name) const {
  const DataDir* const data_dir = registry_.describe(name).location.data_dir;
  return data_dir != nullptr && data_dir->checkpointed_state_of(name).high_watermark;
}

std::set<TopicPartition> StoreCore::unreplayed_logs() const {
  std::set<TopicPartition> names;
  for (const std::unique_ptr<DataDir>& data_dir : directories_.data_dirs()) {
    for (const auto& failure : data_dir->replayed_journal().failures())
      names.insert(failure.first);
  }
  return names;
}

LogOpener::Opened StoreCore::borrow(const TopicPartition& name) {
  if (!registry_.find(name).exists)
    return make_error(ErrorCode::kNotFound, "it is not in the store");
  ONCELOG_TRY_ASSIGN(const std::optional<LogSettings> stored, find_settings(name));
  if (!stored) return make_error(ErrorCode::kNotOpen, "it has no stored settings; open it first");
  // It may be a replica, so a checkpointed high watermark stays as it is.
  LogOpener::Request wanted{name};
  if (has_checkpointed_high_watermark(name)) wanted.changes.visibility = Visibility::kEmbedder;
  return opener_.open(wanted, LogOpener::Mode::kOpen);
}

Status StoreCore::with_borrowed_logs(const std::vector<TopicPartition>& names,
                                     const std::function<Status()>& work) {
  ONCELOG_TRY(check_not_in_callback());
  const CallGate::Call call(calls_);
  ONCELOG_TRY(call.status());
  const std::unique_lock lock(borrow_mutex_);
  std::vector<std::shared_ptr<LogCore>> borrowed;
  Status status;
  for (auto name = names.begin(); name != names.end() && status.ok(); ++name) {
    if (registry_.find(*name).open != nullptr) continue;
    if (const LogOpener::Opened log = borrow(*name); log.ok()) {
      compare_opened_logs(remote_, {&log, 1});
      borrowed.push_back(*log);
    } else {
      status = make_error(ErrorCode::kNotOpen, "the previous transaction needs a marker in " +
                                                   to_string(*name) +
                                                   ", which is not open: " + to_string(log.error()))
                   .with_cause_of(log.error());
    }
  }
  if (status.ok()) status = work();
  // The markers are durable. After a failed close, the log is recovered when it is next opened.
  for (const std::shared_ptr<LogCore>& log : borrowed) {
    static_cast<void>(wait_for_status(log->route(), [&log](Done done) {
      log->close(std::move(done), std::make_shared<CloseGroup>());
    }));
  }
  return status;
}

StoreCore::Presence StoreCore::find_unborrowed(const TopicPartition& name) const {
  if (Shard::in_callback()) return registry_.find(name);
  const std::shared_lock lock(borrow_mutex_);
  return registry_.find(name);
}

std::vector<TopicPartition> StoreCore::closed_logs() const {
  std::vector<TopicPartition> names;
  for (const LogSummary& summary : logs()) {
    if (!summary.open || !find_unborrowed(summary.name).open) names.push_back(summary.name);
  }
  return names;
}

Result<std::int32_t> StoreCore::partition_count(std::string_view topic) const {
  ONCELOG_ASSERT(lost_at_start_.has_value());
  for (const TopicPartition& name :
       std::ranges::equal_range(*lost_at_start_, topic, {}, &TopicPartition::topic)) {
    if (!registry_.describe(name).may_exist()) ONCELOG_TRY(directories_.check_not_lost(name));
  }
  return registry_.partition_count(topic);
}

std::vector<TopicPartition> StoreCore::lost_logs() const {
  if (lost_at_start_ && lost_at_start_->empty()) return {};
  std::set<TopicPartition> lost;
  for (const std::unique_ptr<DataDir>& data_dir : directories_.data_dirs()) {
    for (const TopicPartition& name : data_dir->logs_with_records()) {
      if (!data_dir->has_failed() && !registry_.describe(name).may_exist()) lost.insert(name);
    }
  }
  std::vector<TopicPartition> names(lost.begin(), lost.end());
  // After an error, opening each of them reports it.
  static_cast<void>(keep_logs_without_directory(io_->files(), directories_.data_dirs(), names));
  return names;
}

std::vector<TopicPartition> StoreCore::closed_and_lost_logs() const {
  std::vector<TopicPartition> names;
  std::ranges::set_union(closed_logs(), lost_logs(), std::back_inserter(names));
  return names;
}

std::vector<OpenOutcome> StoreCore::open_logs(const std::vector<TopicPartition>& names,
                                              const LogOpener::OptionsOf& options_of,
                                              LogOpener::Mode mode) {
  std::vector<LogOpener::Request> wanted;
  wanted.reserve(names.size());
  for (const TopicPartition& name : names)
    wanted.push_back({name, options_of ? std::optional(options_of(name)) : std::nullopt});
  return open_batch(wanted, mode);
}

std::vector<OpenOutcome> StoreCore::open_batch(const std::vector<LogOpener::Request>& wanted,
                                               LogOpener::Mode mode) {
  const CallGate::Call call(calls_);
  Status allowed = check_not_in_callback();
  if (allowed.ok()) allowed = call.status();
  std::shared_lock lock(borrow_mutex_, std::defer_lock);
  if (allowed.ok()) lock.lock();
  const std::vector<LogOpener::Opened> opened =
      allowed.ok() ? opener_.open_all(wanted, mode)
                   : std::vector<LogOpener::Opened>(wanted.size(), allowed.error());
  compare_opened_logs(remote_, opened, mode == LogOpener::Mode::kCreate);
  std::vector<OpenOutcome> outcomes;
  outcomes.reserve(wanted.size());
  for (std::size_t i = 0; i < wanted.size(); ++i)
    outcomes.push_back({wanted[i].name, make_handle(with_log_name(wanted[i].name, opened.at(i)))});
  for (const OpenOutcome& outcome : outcomes) {
    if (outcome.log.ok()) clients_.on_log_opened(outcome.name);
  }
  return outcomes;
}

Status StoreCore::move_log(const TopicPartition& name, const std::string& data_dir) {
  ONCELOG_TRY(check_not_in_callback());
  const CallGate::Call call(calls_);
  ONCELOG_TRY(call.status());
  ONCELOG_TRY_ASSIGN(DataDir* const to, directories_.find_online(data_dir));
  ONCELOG_TRY_ASSIGN(RegisteredLog log, registry_.begin_move(name));
  Status moved = move_claimed(name, log, *to);
  registry_.end_move(name, log);
  return moved;
}

Status StoreCore::move_claimed(const TopicPartition& name, RegisteredLog& log, DataDir& to) {
  ONCELOG_ASSERT(log.is_stored() && log.core != nullptr);
  DataDir& from = *log.location.data_dir;
  if (&from == &to) return {};
  Catalog& catalog = directories_.catalog();
  const Status set_aside = directories_.set_aside_obsolete_copies(name);
  if (catalog.find(name).obsolete_in(catalog.id_of(to)) != nullptr) {
    ONCELOG_TRY(set_aside);
    ONCELOG_TRY(to.failure());
    return from.failure();
  }
  // The copy is made from the segments, so no record may depend on the journal left by a crash.
  ONCELOG_TRY(from.replayed_journal().sync_and_release(name));
  DataShard& destination = directories_.shard_of(to, name);
  // An earlier move away from `to` may have failed before it voided its entries.
  ONCELOG_TRY(destination.journal().void_entries(name));
  ONCELOG_TRY(destination.journal().void_deleted(name));
  LogMove move(*io_, catalog, *log.core, from, destination.placement());
  Status moved = move.run([this]() -> Status { return CallGate::Call(calls_).status(); });
  Status removed;
  if (move.is_committed()) {
    log.location = {&to, move.directory()};
    events_.emit(StoreEvent::Kind::kMoved, name, "moved to " + move.directory());
    removed = directories_.shard_of(from, name).journal().void_entries(name);
  }
  if (removed.ok())
    removed = delete_obsolete_copies(*io_, catalog, name, move.is_committed() ? &from : &to);
  if (!removed.ok() && move.is_committed()) {
    events_.emit(StoreEvent::Kind::kFailed, name,
                 "the log was moved, but its old directory remains until the next startup: " +
                     to_string(removed.error()));
  }
  return moved;
}

Status StoreCore::retire_data_dir(const std::string& path) {
  ONCELOG_TRY(check_not_in_callback());
  const CallGate::Call call(calls_);
  ONCELOG_TRY(call.status());
  return retire_directory(*io_, directories_, registry_, path);
}

Status StoreCore::back_up(const std::string& data_dir) {
  ONCELOG_TRY(check_not_in_callback());
  // It does not count as a running call, for which `close` would wait.
  const auto check_open = [this]() -> Status { return CallGate::Call(calls_).status(); };
  return back_up_store({*io_, control_, directories_, registry_, check_open, lost_logs()},
                       data_dir);
}

std::vector<OpenOutcome> StoreCore::create_logs(const std::vector<std::vector<NewLog>>& calls) {
  std::vector<LogOpener::Request> wanted;
  for (std::size_t call = 0; call < calls.size(); ++call) {
    for (const NewLog& log : calls[call]) {
      wanted.push_back({log.name, log.options, log.topic_id});
      wanted.back().data_dirs = log.data_dirs;
      wanted.back().is_new = log.is_new;
      wanted.back().call = call;
    }
  }
  return open_batch(wanted, LogOpener::Mode::kCreate);
}

std::vector<Status> StoreCore::delete_logs(const std::vector<TopicPartition>& names) {
  const CallGate::Call call(calls_);
  Status allowed = check_not_in_callback();
  if (allowed.ok()) allowed = call.status();
  if (!allowed.ok()) return std::vector<Status>(names.size(), allowed);
  return delete_together(*io_, directories_, registry_, names);
}

Result<std::shared_ptr<Log>> StoreCore::find_log(const TopicPartition& name) {
  const CallGate::Call call(calls_);
  ONCELOG_TRY(call.status());
  const Presence found = registry_.find(name);
  if (!found.exists) return make_error(ErrorCode::kNotFound, "no such log").at(to_string(name));
  if (!found.open)
    return make_error(ErrorCode::kNotOpen, "the log is not open").at(to_string(name));
  return make_handle(found.open);
}

bool StoreCore::is_on_full_disk(const TopicPartition& name) const {
  return std::ranges::any_of(directories_.data_dirs(), [&](const std::unique_ptr<DataDir>& one) {
    return one->reserve().is_full() && registry_.describe(name).location.data_dir == one.get();
  });
}

StoreIdentity StoreCore::identity() const {
  StoreIdentity identity = directories_.identity();
  if (identity.previous_broker_epoch >= 0 && registry_.damaged_count() > 0)
    identity.previous_broker_epoch = -1;
  return identity;
}

Status StoreCore::checkpoint() {
  const CallGate::Call call(calls_);
  ONCELOG_TRY(call.status());
  const std::vector<std::shared_ptr<LogCore>> cores = registry_.cores();
  const auto record = [](LogCore& log, std::size_t) { log.record_high_watermark(); };
  const auto start = [&](Shard::Waiter& waiter) {
    visit_logs(control_, cores, record, [&waiter] { waiter.finish(); });
  };
  // A callback cannot wait for the shards, so it writes the high watermarks of their last tick.
  if (!Shard::in_callback()) ONCELOG_TRY(control_.run_blocking(start));
  return directories_.write_checkpoints();
}

void StoreCore::set_lag_source(LagSource source) {
  const MutexLock lock(lag_mutex_);
  lag_source_ = std::move(source);
}

StoreCore::LagSource StoreCore::lag_source() {
  const MutexLock lock(lag_mutex_);
  return lag_source_;
}

Result<std::string> StoreCore::metrics_text(const MetricsTextOptions& options) {
  constexpr std::ptrdiff_t kLogsAtOnce = 64;  // appends wait while the shard reads the gauges
  const CallGate::Call call(calls_);
  ONCELOG_TRY(call.status());
  MetricsPage page;
  page.counters = metrics();
  for (std::size_t kind = 0; kind < kStoreEventKinds; ++kind)
    page.events.at(kind) = control_.metrics().events(kind);
  page.directories = data_dirs();
  for (const std::unique_ptr<DataDir>& data_dir : directories_.data_dirs())
    page.device_costs[data_dir->path()] = data_dir->meter().cost();
  page.damaged_logs = registry_.damaged_count();
  const std::vector<std::shared_ptr<LogCore>> cores = registry_.cores();
  for (auto next = cores.begin(); next != cores.end();) {
    const auto end = next + std::min(kLogsAtOnce, cores.end() - next);
    ONCELOG_TRY(read_gauges(control_, {next, end}, page.logs));
    next = end;
  }
  if (const std::shared_ptr<StoreWatcher> coordinator = watcher()) {
    const auto count = [&] { return coordinator->count_prepared(); };
    ONCELOG_TRY_ASSIGN(page.prepared_transactions, run_and_wait<std::int64_t>(control_, count));
  }
  for (const std::unique_ptr<DataShard>& data : directories_.shards())
    page.recovery_bytes += data->journal_bytes();
  for (const LogGauges& log : page.logs)
    page.recovery_bytes += log.unsaved_bytes;
  for (const std::unique_ptr<Shard>& one : shards_->all())
    page.longest_iterations_ns.push_back(one->stalls().longest_ns());
  if (const auto measure = lag_source()) page.lags = measure();
  page.now_ms = io_->clock().wall_ms();
  if (options.sum_internal_topics) sum_internal_logs(page.logs);
  return encode_metrics(page);
}

Status StoreCore::close_log(const std::shared_ptr<LogCore>& log) {
  if (!log->is_closed())
    maintain_before_close(options_, control_, {log},
                          upload_before_close(options_, control_, {log}));
  return log->close_and_wait();
}

/// Returns one status per log, in order.
Result<std::vector<Status>> StoreCore::close_together(
    const std::vector<std::shared_ptr<LogCore>>& cores) {
  std::vector<Status> results(cores.size());
  std::size_t closing = cores.size() + directories_.shards().size();
  Shard::Waiter* caller = nullptr;
  std::atomic<std::int64_t> closed_logs{0};
  const auto finish_one = [&] {
    if (--closing == 0) caller->finish();
  };
  // No move is in progress, so each log is on exactly one shard.
  const auto close_own_logs = [&] {
    const auto group = std::make_shared<CloseGroup>();
    for (std::size_t i = 0; i < cores.size(); ++i) {
      const auto closed = [&, i](const Status& status) {
        results[i] = status;
        events_.report({StoreProgress::Phase::kClosing, ++closed_logs, std::ssize(cores)});
        control_.dispatch(finish_one);
      };
      if (cores[i]->route().is_here()) cores[i]->close(closed, group);
    }
    control_.dispatch(finish_one);
  };
  const auto close_all = [&](Shard::Waiter& waiter) {
    caller = &waiter;
    for (const std::unique_ptr<DataShard>& data : directories_.shards())
      data->shard().dispatch([&close_own_logs, &own = *data] {
        const JournalWriter* const journal = own.placement().journal();
        if (journal == nullptr) return close_own_logs();
        drain_journal(own, journal->next_sequence(), close_own_logs);
      });
  };
  ONCELOG_TRY(control_.run_blocking(close_all));
  ONCELOG_TRY(shards_->drain_callbacks());
  return results;
}

std::vector<Status> StoreCore::close_logs(const std::vector<TopicPartition>& names) {
  const CallGate::Call call(calls_);
  std::vector<Status> results(names.size(), call.status());
  std::vector<std::shared_ptr<LogCore>> cores;
  std::vector<std::size_t> positions;  // of `cores` in `names`
  for (std::size_t i = 0; i < names.size() && call.status().ok(); ++i) {
    std::shared_ptr<LogCore> core = registry_.find(names[i]).open;
    if (core == nullptr) continue;
    cores.push_back(std::move(core));
    positions.push_back(i);
  }
  if (cores.empty()) return results;
  const Result<std::vector<Status>> closed = close_together(cores);
  for (std::size_t i = 0; i < cores.size(); ++i)
    results[positions[i]] = closed.ok() ? (*closed)[i] : closed.status();
  return results;
}

/// Returns the first error in the order of the logs' names.
Status StoreCore::close_all_logs(std::int64_t upload_ms) {
  const std::vector<std::shared_ptr<LogCore>> cores = registry_.cores();
  if (cores.empty()) return shards_->drain_callbacks();
  maintain_before_close(options_, control_, cores, upload_ms);
  ONCELOG_TRY_ASSIGN(const std::vector<Status> results, close_together(cores));
  for (const Status& closed : results)
    ONCELOG_TRY(closed);
  return {};
}

Status StoreCore::close(std::int64_t broker_epoch) {
  ONCELOG_TRY(check_not_in_callback());
  const MutexLock lock(close_mutex_);
  const std::int64_t upload_ms = upload_before_close(options_, control_, registry_.cores());
  remote_.stop();
  async_.stop();
  if (!calls_.close()) return {};
  remote_.bucket_run().finish();
  clients_.on_closing();
  for (const std::unique_ptr<DataShard>& data : directories_.shards())
    data->print_space_before_close();  // `close_all_logs` waits for it
  // A deletion that fails again only keeps its data directory from getting the clean-shutdown
  // marker.
  static_cast<void>(
      delete_together(*io_, directories_, registry_, registry_.unfinished_deletions()));
  const auto close_directories = [&] {
    return directories_.close(
        registry_.unclean_directories(),
        was_interrupted() ? known_transactions(lost_logs(), registry_) : KnownTransactions(),
        broker_epoch);
  };
  Status logs_closed;
  try {
    logs_closed = close_all_logs(upload_ms);
  } catch (...) {  // from a callback; a second call would not finish the shutdown
    static_cast<void>(close_directories());
    throw;
  }
  const Status directories_closed = close_directories();
  return clients_.close_status(logs_closed.ok() ? directories_closed : logs_closed);
}

void StoreCore::shut_down() {
  const MutexLock lock(close_mutex_);
  remote_.stop();
  async_.stop();
  const bool was_open = calls_.close();
  directories_.abandon_replays();
  for (const std::shared_ptr<LogCore>& core : registry_.cores())
    static_cast<void>(core->abandon_and_wait("the store is closed"));
  if (was_open) directories_.abandon();
  if (options_.driver == Driver::kOwnThread) static_cast<void>(shards_->drain_callbacks());
  control_.drop_callbacks();
  registry_.clear();
}

}  // namespace oncelog

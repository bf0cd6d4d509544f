// Store core: opening and creating logs, one or all.
//
// Many logs are opened in steps, each for all of them: recover, sync the file system, give new
// sidecars their names. A sync for each file would be most of what it takes to open small logs.
//
// INVARIANTS
//   I11  nobody has a log before it, and a sidecar of ours that covers it, are durable.
//   A new sidecar has its name only after what it vouches for is durable.
#include <algorithm>
#include <atomic>
#include <thread>
#include <utility>

#include "index/derived_file.h"
#include "recovery/plan/recover.h"
#include "storage/io/background_thread.h"
#include "storage/segment/file_names.h"
#include "txn/store/store_core.h"

namespace oncelog {

/// A log on its way to being open. Its entry is reserved until `admit`.
struct StoreCore::Opening {
  TopicPartition name;
  LogOptions options;
  Place place;
  bool touched = false;
  std::shared_ptr<LogCore> core;
  bool unsynced = false;       // what recovery left is not durable yet
  bool sidecar_waits = false;  // for its name
  bool is_damaged = false;
  Status status = {};
};

Result<StoreCore::Place> StoreCore::create_log(const TopicPartition& name) {
  if (!failed_dirs_.empty()) {
    const FailedDir& failed = failed_dirs_.front();
    return make_error(ErrorCode::kIo, "the log may lie in a data directory that has failed")
        .at(failed.path);
  }
  DataDir* const root = emptiest_root();
  ONCELOG_TRY(root->failure());
  if (root->reserve().is_full()) {
    return make_error(ErrorCode::kDiskFull, "the disk is full").at(root->path());
  }
  // A checkpoint of an earlier log of that name says nothing about this one: one whose directory
  // went without `delete_log`, or whose deletion a crash cut short.
  ONCELOG_TRY(root->forget(name));
  FileSystem& files = io_->files();
  const std::string directory = root->path() + '/' + to_string(name);
  const Status made = files.make_directory(directory);
  if (!made.ok() && made.error().code != ErrorCode::kAlreadyExists) return made.error();
  // Metadata is on the disk before the first data append (FORMAT.md 15).
  const Uuid id = make_uuid(directory, io_->clock().wall_ms(), io_->clock().monotonic_ns());
  const std::string metadata = encode_partition_metadata(id);
  ONCELOG_TRY(replace_file(files, directory, std::string(kPartitionMetadataFile),
                           std::as_bytes(std::span(metadata)), false));
  ONCELOG_TRY(replace_file(files, directory, std::string(kLeaderEpochFile), {}));
  ONCELOG_TRY(files.sync_directory(root->path()));
  return Place{root, directory};
}

void StoreCore::create_if_missing(Opening& opening) {
  if (opening.place.root != nullptr || !opening.status.ok()) return;
  Result<Place> created = create_log(opening.name);
  opening.status = created.status();
  if (created.ok()) opening.place = *created;
}

/// Recovers the log. With `together` it may leave the syncing to the caller: see Opening.
Status StoreCore::load(Opening& opening, bool together) {
  // A crash at any step leaves what can be opened again; so does a full disk.
  return opening.place.root->reserve().run(Reserve::Use::kLog,
                                           [&] { return try_to_load(opening, together); });
}

Status StoreCore::try_to_load(Opening& opening, bool together) {
  FileSystem& files = io_->files();
  const TopicPartition& name = opening.name;
  DataDir& root = *opening.place.root;
  RecoverOptions recover = recover_options_of(opening.options);
  recover.now_ms = io_->clock().wall_ms();
  recover.clock = &io_->clock();
  RootFacts facts = root.facts_of(name);
  facts.clean = facts.clean && !opening.touched;  // withdrawn before the first change (H-074)
  if (opening.touched) ONCELOG_TRY(settle_journal(root, name));
  ONCELOG_TRY_ASSIGN(RecoveryPlanPtr plan, analyse(files, opening.place.directory, facts, recover));
  {
    const std::lock_guard lock(mutex_);
    logs_[name].touched = true;
  }
  RecoveryEffects effects;
  effects.before_cut = [&](Offset recovery_point) -> Status {
    ONCELOG_TRY(root.left_journal().settle());  // no replay brings back what goes
    root.set_recovery_point(name, recovery_point);
    return root.write();
  };
  if (together) effects.synced_later = root.device();
  opening.is_damaged = report_of(*plan).verdict == Verdict::kDamage;
  ONCELOG_TRY_ASSIGN(LoadedLog loaded, apply(files, std::move(plan), effects));
  opening.is_damaged = loaded.read_only;  // else what was damaged is cut
  if (!loaded.read_only) root.lower_cleaned_to(name, loaded.log_end);
  if (!loaded.read_only && root.lower_high_watermark(name, loaded.log_end)) {
    ONCELOG_TRY(root.write());  // before anything new stands below it
  }
  root.forget_replay(name);
  opening.unsynced = opening.unsynced || loaded.unsynced;
  const RecoveryReport& report = loaded.report;
  if (report.verdict == Verdict::kDamage) {
    notify(StoreEvent::Kind::kDamaged, name, to_string(report));
  } else if (report.verdict != Verdict::kNone) {  // zeros written ahead go without a word
    notify(StoreEvent::Kind::kCut, name, to_string(report));
  }
  const SidecarState sidecar{loaded.sidecar_covers, loaded.unsynced_bytes_max};
  const bool read_only = loaded.read_only;
  opening.core =
      std::make_shared<LogCore>(environment(root), name, opening.place.directory, opening.options);
  ONCELOG_TRY(opening.core->install(std::move(loaded)));
  return read_only ? Status{} : record_sidecar(opening, sidecar);
}

/// I11: before the first append, what a crash of this run may leave behind (W), where it began.
Status StoreCore::record_sidecar(Opening& opening, const SidecarState& found) {
  LogCore& core = *opening.core;
  const std::int64_t wanted = opening.options.durability == Durability::kDurable
                                  ? opening.options.unsynced_bytes_max
                                  : kUnsyncedUnlimited;
  const bool enough = found.unsynced_bytes_max == kUnsyncedUnlimited ||
                      (wanted >= 0 && wanted <= found.unsynced_bytes_max);
  if (found.covers && enough) {
    core.set_recorded_unsynced_bytes(found.unsynced_bytes_max);
    return {};
  }
  core.set_recorded_unsynced_bytes(wanted);
  const std::vector<std::byte> bytes = encode_sidecar(core.make_sidecar());
  const std::string name(kSidecarFile);
  opening.sidecar_waits = opening.unsynced;
  return opening.unsynced ? prepare_file(io_->files(), core.directory(), name, bytes)
                          : replace_file(io_->files(), core.directory(), name, bytes);
}

Result<StoreCore::Opening> StoreCore::reserve(const TopicPartition& name,
                                              const LogOptions& options) {
  ONCELOG_TRY(validate(options));
  ONCELOG_TRY(check_topic_name(name.topic));
  if (name.partition < 0) return make_error(ErrorCode::kInvalidArgument, "a negative partition");
  if (to_string(name).size() > kFileNameBytesMax) {
    return make_error(ErrorCode::kInvalidArgument, "topic and partition make too long a name");
  }
  Opening opening{name, options, {}, false, nullptr};
  std::shared_ptr<LogCore> earlier;  // destroyed without the lock
  const std::lock_guard lock(mutex_);
  Entry& entry = logs_[name];
  if (entry.opening || (entry.core && !entry.core->is_closed())) {
    return make_error(ErrorCode::kAlreadyExists, "the log is open").at(to_string(name));
  }
  opening.place = entry.place;
  opening.touched = entry.touched;
  earlier.swap(entry.core);
  entry.opening = true;
  return opening;
}

/// Ends the reservation: the log is open, or why it is not.
Result<std::shared_ptr<Log>> StoreCore::admit(Opening&& opening) {
  std::shared_ptr<StoreWatcher> told;
  {
    const std::lock_guard lock(mutex_);
    Entry& entry = logs_[opening.name];
    entry.opening = false;
    entry.unclean = true;  // until it is closed
    entry.place = opening.place;
    entry.damaged = opening.is_damaged;
    if (!opening.status.ok()) {
      if (opening.place.root == nullptr) logs_.erase(opening.name);
      return std::move(opening.status).error();
    }
    entry.core = opening.core;
    told = watcher_.lock();
  }
  if (told) shard_.post([told, core = opening.core] { told->on_log_opened(*core); });
  return std::make_shared<Log>(opening.core, shared_from_this());
}

Result<std::shared_ptr<Log>> StoreCore::open_log(const TopicPartition& name,
                                                 const LogOptions& options) {
  ONCELOG_TRY(refuse_if_in_callback());
  const Call call(*this);
  ONCELOG_TRY(call.status());
  ONCELOG_TRY_ASSIGN(Opening opening, reserve(name, options));
  create_if_missing(opening);
  if (opening.status.ok()) opening.status = load(opening, false);
  if (opening.status.ok()) notify_recovered(*opening.core);
  return admit(std::move(opening));
}

void StoreCore::notify_recovered(const LogCore& core) {
  // For thousands of logs the text alone takes its time.
  notify(StoreEvent::Kind::kRecovered, core.name(),
         options_.listener ? to_string(core.report()) : std::string());
}

/// Runs `task(i)` for all i below `count` on this thread and some others: as many as the options
/// say, and `more` for tasks that only wait.
void StoreCore::in_parallel(std::size_t count, const std::function<void(std::size_t)>& task,
                            int more) {
  std::atomic<std::size_t> next{0};
  const auto run_some = [&] {
    for (std::size_t i = next++; i < count; i = next++)
      task(i);
  };
  std::vector<std::thread> helpers;
  if (io_->has_threads()) {
    const std::size_t wanted =
        std::min(options_.recovery_threads + static_cast<std::size_t>(more), count);
    for (std::size_t i = 1; i < wanted; ++i) {
      Result<std::thread> started = start_background_thread("oncelog-open", run_some);
      if (started.ok()) helpers.push_back(std::move(*started));
    }
  }
  run_some();
  for (std::thread& helper : helpers)
    helper.join();
}

/// One sync per data directory that some of these logs wait for.
void StoreCore::sync_for(std::vector<Opening>& openings,
                         const std::function<bool(const Opening&)>& waits) {
  for (const std::unique_ptr<DataDir>& root : roots_) {
    const auto is_waiting = [&](const Opening& opening) {
      return opening.place.root == root.get() && opening.status.ok() && waits(opening);
    };
    if (std::none_of(openings.begin(), openings.end(), is_waiting)) continue;
    const Status synced = io_->files().sync_file_system(root->path());
    if (synced.ok()) continue;
    for (Opening& opening : openings) {
      if (is_waiting(opening)) opening.status = synced;
    }
  }
}

std::vector<OpenOutcome> StoreCore::open_logs(
    const std::function<LogOptions(const TopicPartition&)>& options_of) {
  std::vector<OpenOutcome> wanted;
  for (const LogSummary& summary : logs()) {
    if (!summary.open) wanted.push_back({summary.name, make_error(ErrorCode::kNotOpen, "")});
  }
  return open_together(std::move(wanted), options_of, Missing::kRefuse);
}

std::vector<OpenOutcome> StoreCore::open_logs(
    const std::vector<TopicPartition>& names,
    const std::function<LogOptions(const TopicPartition&)>& options_of) {
  std::vector<OpenOutcome> wanted;
  wanted.reserve(names.size());
  for (const TopicPartition& name : names)
    wanted.push_back({name, make_error(ErrorCode::kNotOpen, "")});
  return open_together(std::move(wanted), options_of, Missing::kCreate);
}

std::vector<OpenOutcome> StoreCore::open_together(
    std::vector<OpenOutcome> outcomes,
    const std::function<LogOptions(const TopicPartition&)>& options_of, Missing missing) {
  const Call call(*this);
  Status status = refuse_if_in_callback();
  if (status.ok()) status = call.status();
  std::vector<Opening> openings;
  std::vector<std::size_t> places;  // of their outcomes
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    const TopicPartition& name = outcomes[i].name;
    Result<Opening> opening =
        status.ok() ? reserve(name, options_of ? options_of(name) : LogOptions{}) : status.error();
    if (opening.ok()) {
      if (opening->place.root == nullptr && missing == Missing::kRefuse) {
        opening->status = make_error(ErrorCode::kNotFound, "deleted meanwhile").at(to_string(name));
      }
      openings.push_back(std::move(opening).value());
      places.push_back(i);
    } else {
      outcomes[i].log = std::move(opening).error();
    }
  }
  in_parallel(openings.size(), [&](std::size_t i) {
    create_if_missing(openings[i]);
    if (openings[i].status.ok()) openings[i].status = load(openings[i], true);
  });
  sync_for(openings, [](const Opening& opening) { return opening.unsynced; });
  for (Opening& opening : openings) {
    if (!opening.sidecar_waits || !opening.status.ok()) continue;
    opening.status = place_file(io_->files(), opening.place.directory, std::string(kSidecarFile));
  }
  sync_for(openings, [](const Opening& opening) { return opening.sidecar_waits; });
  for (std::size_t i = 0; i < openings.size(); ++i) {
    if (openings[i].status.ok()) notify_recovered(*openings[i].core);
    outcomes[places[i]].log = admit(std::move(openings[i]));
  }
  return outcomes;
}

}  // namespace oncelog

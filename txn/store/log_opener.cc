// The steps of opening a log: claim the name, create, recover, write the sidecar, register.
#include "txn/store/log_opener.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "index/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/store/parallel_for.h"

namespace oncelog {
namespace {

Status check_log_name(const TopicPartition& name) {
  ONCELOG_TRY(check_topic_name(name.topic));
  if (name.partition < 0) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the partition must not be negative, got " + std::to_string(name.partition));
  }
  const std::size_t bytes = to_string(name).size();
  if (bytes <= kFileNameBytesMax) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    "the partition directory name has " + std::to_string(bytes) +
                        " bytes; the maximum is " + std::to_string(kFileNameBytesMax));
}

/// The source of an interrupted move is the log only if its destination is known not to have it.
/// Otherwise appends to the source would be lost when the destination returns.
Status check_not_moved(FileSystem& files, const std::string& directory,
                       const DataDirSet& directories) {
  constexpr std::int64_t kPathBytesMax = 4096;
  const std::string marker = directory + '/' + std::string(kMovingFile);
  const Result<std::vector<std::byte>> bytes = read_whole_file(files, marker, kPathBytesMax);
  if (!bytes.ok()) return bytes.error().code == ErrorCode::kNotFound ? Status{} : bytes.status();
  const std::string destination(reinterpret_cast<const char*>(bytes->data()), bytes->size());
  for (const std::unique_ptr<DataDir>& root : directories.roots()) {
    // Startup would have preferred a committed copy in this directory.
    if (root->path() == destination && !root->has_failed()) return files.unlink(marker);
  }
  return make_error(ErrorCode::kIo, "the log may have been moved to the data directory " +
                                        destination +
                                        ", which is not online; open both directories, or delete "
                                        "this file if that one is lost")
      .at(marker);
}

}  // namespace

/// A log whose name is claimed, from `begin` to `finish`.
struct LogOpener::Opening {
  TopicPartition name;
  LogOptions options;
  RegisteredLog log;
  bool defers_syncs = false;
  bool is_unsynced = false;            // the result of recovery is not durable yet
  bool has_temporary_sidecar = false;  // it still has to be renamed
  Status status = {};
};

LogOpener::LogOpener(LogEnvironment environment, DataDirSet& directories, LogRegistry& registry,
                     const EventSink& events, std::uint32_t threads)
    : environment_(std::move(environment)),
      directories_(directories),
      registry_(registry),
      events_(events),
      threads_(threads) {}

LogOpener::Opened LogOpener::open(const TopicPartition& name, const LogOptions& options) const {
  ONCELOG_TRY_ASSIGN(Opening opening, begin(name, options));
  opening.status = create_and_load(opening, IfMissing::kCreate);
  return finish(opening);
}

std::vector<LogOpener::Opened> LogOpener::open_all(const std::vector<TopicPartition>& names,
                                                   const OptionsOf& options_of,
                                                   IfMissing if_missing) const {
  std::vector<Status> claims;
  std::vector<Opening> openings;
  for (const TopicPartition& name : names) {
    Result<Opening> opening = begin(name, options_of ? options_of(name) : LogOptions{});
    claims.push_back(opening.status());
    if (opening.ok()) openings.push_back(std::move(opening).value());
  }
  const bool defers_syncs = environment_.files->sync_file_system_reports_errors();
  parallel_for(environment_.shard->io(), threads_, openings.size(), [&](std::size_t i) {
    openings[i].defers_syncs = defers_syncs;
    openings[i].status = create_and_load(openings[i], if_missing);
  });
  sync_file_systems(openings, &Opening::is_unsynced);
  for (Opening& opening : openings) {
    if (!opening.has_temporary_sidecar || !opening.status.ok()) continue;
    opening.status =
        place_file(*environment_.files, opening.log.location.directory, std::string(kSidecarFile));
  }
  sync_file_systems(openings, &Opening::has_temporary_sidecar);
  std::vector<Opened> results;
  results.reserve(claims.size());
  std::size_t next = 0;
  for (const Status& claim : claims)
    results.push_back(claim.ok() ? finish(openings.at(next++)) : claim.error());
  return results;
}

Result<LogOpener::Opening> LogOpener::begin(const TopicPartition& name,
                                            const LogOptions& options) const {
  ONCELOG_TRY(validate(options));
  ONCELOG_TRY(check_log_name(name));
  ONCELOG_TRY_ASSIGN(RegisteredLog log, registry_.begin_open(name));
  log.is_unclean = true;
  log.is_damaged = false;
  return Opening{name, options, std::move(log)};
}

Status LogOpener::create_and_load(Opening& opening, IfMissing if_missing) const {
  ONCELOG_TRY(opening.log.run_cleanup());
  if (!opening.log.exists()) {
    if (if_missing == IfMissing::kFail) {
      return make_error(ErrorCode::kNotFound, "the log was deleted concurrently")
          .at(to_string(opening.name));
    }
    ONCELOG_TRY(create(opening));
  }
  DataDir& root = *opening.log.location.root;
  // Recovering a log whose journal entries were not restored would drop acknowledged records.
  ONCELOG_TRY(root.failure());
  ONCELOG_TRY(root.left_journal().failure(opening.name));
  ONCELOG_TRY(check_not_moved(*environment_.files, opening.log.location.directory, directories_));
  // Recovery is restartable at every step, so it can be repeated with space from the reserve.
  return root.reserve().run(Reserve::Use::kLog, [&] { return load(opening); });
}

Status LogOpener::create(Opening& opening) const {
  std::map<const DataDir*, std::size_t> log_counts;
  if (directories_.roots().size() > 1) log_counts = registry_.count_by_directory();
  ONCELOG_TRY_ASSIGN(DataDir* const root, directories_.choose_for_new_log(std::move(log_counts)));
  // Checkpoints may remain of an earlier log of this name that was not deleted completely.
  ONCELOG_TRY(root->forget(opening.name));
  const LogLocation location{root, root->path() + '/' + to_string(opening.name)};
  const Status made = environment_.files->make_directory(location.directory);
  if (!made.ok() && made.error().code != ErrorCode::kAlreadyExists) return made.error();
  Status initialised = initialise_partition_directory(environment_.shard->io(), location);
  if (initialised.ok()) {
    opening.log.location = location;
  } else if (made.ok()) {
    opening.log.cleanup = [&files = *environment_.files, location] {
      return discard_partition_directory(files, location);
    };
  }
  return initialised;
}

Result<LoadedLog> LogOpener::recover(Opening& opening) const {
  FileSystem& files = *environment_.files;
  const TopicPartition& name = opening.name;
  RegisteredLog& log = opening.log;
  DataDir& root = *log.location.root;
  RecoverOptions options = recover_options_of(opening.options);
  options.now_ms = environment_.clock->wall_ms();
  options.clock = environment_.clock;
  RootFacts facts = root.facts_of(name);
  facts.clean = facts.clean && !log.is_modified;
  if (log.is_modified) ONCELOG_TRY(directories_.journal(root).settle(name));
  ONCELOG_TRY_ASSIGN(RecoveryPlanPtr plan, analyse(files, log.location.directory, facts, options));
  log.is_modified = true;
  RecoveryEffects effects;
  effects.before_cut = [&](Offset recovery_point) -> Status {
    ONCELOG_TRY(root.left_journal().settle(name));  // a replay must not undo the truncation
    root.set_recovery_point(name, recovery_point);
    return root.write();
  };
  if (opening.defers_syncs) effects.synced_later = root.device();
  log.is_damaged = report_of(*plan).verdict == Verdict::kDamage;
  ONCELOG_TRY_ASSIGN(LoadedLog loaded, apply(files, std::move(plan), effects));
  log.is_damaged = loaded.read_only;  // otherwise the corruption has been truncated
  if (!loaded.read_only) {
    root.lower_cleaned_to(name, loaded.log_end);
    // A stale high watermark would expose the records that reuse the truncated offsets.
    if (root.lower_high_watermark(name, loaded.log_end)) ONCELOG_TRY(root.write());
  }
  root.forget_replay(name);
  return loaded;
}

Status LogOpener::load(Opening& opening) const {
  ONCELOG_TRY_ASSIGN(LoadedLog loaded, recover(opening));
  opening.is_unsynced = opening.is_unsynced || loaded.unsynced;
  if (loaded.report.verdict == Verdict::kDamage) {
    events_.emit(StoreEvent::Kind::kDamaged, opening.name, to_string(loaded.report));
  } else if (loaded.report.verdict != Verdict::kNone) {
    events_.emit(StoreEvent::Kind::kCut, opening.name, to_string(loaded.report));
  }
  // I11: before the first append, the sidecar must bound the unsynced bytes that a crash can leave.
  const std::int64_t recorded = loaded.unsynced_bytes_max;
  const std::int64_t wanted = opening.options.durability == Durability::kDurable
                                  ? opening.options.unsynced_bytes_max
                                  : kUnsyncedUnlimited;
  const bool keeps_sidecar = loaded.sidecar_covers && (recorded == kUnsyncedUnlimited ||
                                                       (wanted >= 0 && wanted <= recorded));
  const bool is_read_only = loaded.read_only;

  LogEnvironment environment = environment_;
  environment.root = opening.log.location.root;
  const std::string& directory = opening.log.location.directory;
  opening.log.core =
      std::make_shared<LogCore>(environment, opening.name, directory, opening.options);
  LogCore& core = *opening.log.core;
  ONCELOG_TRY(core.install(std::move(loaded)));
  if (is_read_only) return {};
  core.set_recorded_unsynced_bytes(keeps_sidecar ? recorded : wanted);
  if (keeps_sidecar) return {};

  const std::vector<std::byte> sidecar = encode_sidecar(core.make_sidecar());
  const std::string file(kSidecarFile);
  opening.has_temporary_sidecar = opening.is_unsynced;
  return opening.is_unsynced ? prepare_file(*environment_.files, directory, file, sidecar)
                             : replace_file(*environment_.files, directory, file, sidecar);
}

/// Syncs each data directory in which a log has the flag `needs_sync`.
void LogOpener::sync_file_systems(std::vector<Opening>& openings, bool Opening::*needs_sync) const {
  for (const std::unique_ptr<DataDir>& root : directories_.roots()) {
    const auto is_waiting = [&](const Opening& opening) {
      return opening.log.location.root == root.get() && opening.status.ok() && opening.*needs_sync;
    };
    if (std::none_of(openings.begin(), openings.end(), is_waiting)) continue;
    const Status synced = environment_.files->sync_file_system(root->path());
    for (Opening& opening : openings) {
      if (is_waiting(opening)) opening.status = synced;
    }
  }
}

LogOpener::Opened LogOpener::finish(Opening& opening) const {
  if (opening.status.ok()) {
    // Formatting the reports of thousands of logs takes measurable time.
    events_.emit(StoreEvent::Kind::kRecovered, opening.name,
                 events_.has_listener() ? to_string(opening.log.core->report()) : std::string());
  } else {
    opening.log.core = nullptr;
  }
  registry_.end_open(opening.name, opening.log);
  ONCELOG_TRY(opening.status);
  return opening.log.core;
}

}  // namespace oncelog

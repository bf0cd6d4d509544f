// Backups, restores and other work on the files of a store, and the checks of backups.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/partition_copy.h"
#include "oncelog/recorded_loss.h"
#include "oncelog/repair.h"

#include "storage/base/assert.h"
#include "storage/base/xxh3.h"
#include "tools/torture/store/records.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

constexpr std::size_t kBackupsMax = 2;

std::string partition_path(const std::string& directory, std::size_t log) {
  return directory + '/' + to_string(name_of_log(log));
}

std::vector<std::string> files_under(const SimDisk& disk, const std::string& prefix) {
  std::vector<std::string> files;
  for (const std::string& relative : disk.paths()) {
    std::string path = '/' + relative;
    if (path.starts_with(prefix) && !path.ends_with('/')) files.push_back(std::move(path));
  }
  return files;
}

/// What a copy of the log made now must contain.
Incarnation copy_of(const StoreWorld& world, Incarnation log) {
  log.sync();
  log.directory.clear();
  log.settings.clear();  // a restored log is opened with the options of its name
  // A record that was not stored yet can be missing, even if its transaction commits later.
  for (ModelRecord& record : log.records) {
    if (record.acknowledged || record.transaction == kNoTransaction) continue;
    if (world.known.outcomes[record.transaction] != Outcome::kCommitted) record.removable = true;
  }
  return log;
}

Backup& add_backup(StoreWorld& world) {
  std::vector<Backup>& backups = world.known.backups;
  if (backups.size() == kBackupsMax) backups.erase(backups.begin());
  backups.push_back({"/backup-" + std::to_string(++world.known.last_id)});
  return backups.back();
}

void require_end(NameModel& copy, Offset end) {
  copy.may_be_absent = false;
  for (Incarnation& candidate : copy.candidates) {
    candidate.end = end;
    candidate.start_min =
        std::min(candidate.start_min, end);  // an empty last segment may start lower
  }
}

void complete_backup(StoreWorld& world, Backup& backup, sim::Random& random) {
  for (const std::string& path : files_under(world.machine.disk(), backup.path + '/'))
    backup.files[path] = xxh3_64(*world.machine.disk().read_file(path));
  ONCELOG_ASSERT(!backup.files.empty() || backup.logs.empty());
  check_backup_opens(world, backup, random);
}

bool copy_directory(StoreWorld& world, const std::string& directory, const std::string& target,
                    sim::Random& random) {
  Io& io = *world.machine.io();
  const CopyOptions options{.hard_links = random.percent(50)};
  const bool lacks_partition = world.known.directories.lacking_partitions.contains(directory);
  const auto succeeded = [&](std::string_view call, const Status& status) {
    return lacks_partition ? world.succeeded(call, status, {ErrorCode::kDamaged})
                           : world.succeeded(call, status);
  };
  if (random.percent(50)) {
    return succeeded("copy_data_directory",
                     copy_data_directory(io, directory, target, options).status());
  }
  const auto copy = back_up_data_directory(io, directory, target, options);
  const bool is_incomplete = copy.ok() && !copy->missing.empty();
  return succeeded("back_up_data_directory",
                   is_incomplete ? Status(copy->missing.front().reason) : copy.status());
}

void back_up_directory(StoreWorld& world, const std::string& directory, sim::Random& random) {
  const std::string target = add_backup(world).path;
  world.trace("  " + directory + " to " + target);
  if (!copy_directory(world, directory, target, random)) return;
  Backup& backup = world.known.backups.back();
  for (std::size_t log = 0; log < world.swarm.logs; ++log) {
    const NameModel& name = world.known.names[log];
    if (name.may_be_absent || name.candidates.back().directory != directory) continue;
    backup.logs[log] = {{copy_of(world, name.candidates.back())}, false};
    if (log >= world.swarm.transactional_logs) backup.restorable.push_back(log);
  }
  complete_backup(world, backup, random);
}

/// What an operator does with `mv`. REQUIRES: the store was closed cleanly.
void remove_partition(StoreWorld& world, std::size_t log) {
  NameModel& name = world.known.names[log];
  if (name.is_absent()) return;
  const auto process = world.machine.operator_process();
  for (const std::string& directory : world.known.directories.paths) {
    const std::string removed = "/removed-" + std::to_string(++world.known.last_id);
    if (!process->files().rename(partition_path(directory, log), removed).ok()) continue;
    world.trace("  removed " + partition_path(directory, log));
    world.known.directories.lacking_partitions.insert(directory);
    const bool synced = process->files().sync_directory("/").ok() &&
                        process->files().sync_directory(directory).ok();
    ONCELOG_ASSERT(synced);
  }
  name = {};
  world.known.directories.joined = false;
}

void repair_directory(StoreWorld& world, const std::string& directory, sim::Random& random) {
  for (const std::string& path : files_under(world.machine.disk(), directory + "/t-")) {
    if (path.ends_with("index") && random.percent(30))
      static_cast<void>(world.machine.disk().remove_file(path));
  }
  FileSystem& files = world.machine.io()->files();
  if (random.percent(50)) {
    world.succeeded("repair_partitions", repair_partitions(files, directory).status());
    return;
  }
  const Result<RepairPlan> plan = plan_repair(files, directory);
  if (world.succeeded("plan_repair", plan.status()))
    world.succeeded("apply_repair", apply_repair(files, *plan).status());
}

/// No step loses committed records, so a recorded loss is a false alarm.
void check_recorded_losses(StoreWorld& world) {
  for (std::size_t log = 0; log < world.swarm.logs; ++log) {
    if (world.known.names[log].may_be_absent || world.incarnation(log).directory.empty()) continue;
    const auto losses = accept_recorded_losses(
        world.machine.io()->files(), partition_path(world.incarnation(log).directory, log));
    if (world.succeeded("accept_recorded_losses", losses.status()) && !losses->empty())
      world.fail(Invariant::kUnexpectedError, log, to_string(losses->front()));
  }
}

const std::string& pick_directory(const StoreWorld& world, sim::Random& random) {
  const std::vector<std::string>& paths = world.known.directories.paths;
  return paths[random.below(paths.size())];
}

}  // namespace

void back_up(StoreWorld& world, std::size_t log, sim::Random& random) {
  world.drain();
  Log& handle = *world.session.logs[log];
  if (random.percent(15)) return back_up_directory(world, data_directory_of(handle), random);
  const Result<LogState> state = handle.state();
  // A marker ends its transaction in `state` when it is accepted, before a copy can contain it.
  const LogOffsets offsets = handle.offsets();
  const bool is_decided =
      state.ok() && state->open_txns.empty() && offsets.last_stable == offsets.log_end;
  Backup& backup = add_backup(world);
  NameModel& copy = backup.logs[log] = {{copy_of(world, world.incarnation(log))}, true};
  world.trace("  " + handle.directory() + " to " + backup.path);
  if (random.percent(25)) {
    interfere_with_copy(world, log, backup.path, random,
                        [&] { copy.candidates.push_back(copy_of(world, world.incarnation(log))); });
  }
  const bool by_log = random.percent(45);
  const Result<Offset> end = [&]() -> Result<Offset> {
    if (by_log) return handle.checkpoint_to(backup.path);
    ONCELOG_TRY_ASSIGN(const PartitionCopy made,
                       copy_partition_directory(*world.machine.io(), handle.directory(),
                                                backup.path, {.hard_links = random.percent(75)}));
    return made.log_end;
  }();
  world.interference = nullptr;
  if (!world.succeeded(by_log ? "Log::checkpoint_to" : "copy_partition_directory", end.status(),
                       {ErrorCode::kBusy}))
    return;
  // A copy with the earlier end must hold the earlier state.
  if (*end == offsets.log_end && *end != handle.offsets().log_end && by_log &&
      log >= world.swarm.transactional_logs && !world.is_disturbed())
    copy.candidates.resize(1);
  require_end(copy, *end);
  if (is_decided && !world.is_disturbed()) backup.restorable.push_back(log);
  complete_backup(world, backup, random);
}

void restore_backup(StoreWorld& world, sim::Random& random) {
  if (world.known.backups.empty() || world.is_disturbed()) return;
  const Backup backup = world.known.backups[random.below(world.known.backups.size())];
  if (backup.restorable.empty()) return;
  const std::size_t log = backup.restorable[random.below(backup.restorable.size())];
  NameModel& name = world.known.names[log];
  if (random.percent(60)) {
    world.release(log);
    name.may_be_absent = true;
    if (!world.succeeded("Store::delete_log",
                         world.session.backend.store->delete_log(name_of_log(log)),
                         {ErrorCode::kNotFound}))
      return;
    name = {};
    stop_store(world, random);
  } else {
    if (!close_store(world)) return;
    remove_partition(world, log);
  }
  const std::string& directory = pick_directory(world, random);
  world.trace("  " + partition_path(backup.path, log) + " to " + directory);
  name = {backup.logs.at(log).candidates, true};
  for (Incarnation& candidate : name.candidates) {
    candidate.end.reset();
    candidate.directory = directory;
  }
  world.known.directories.joined = false;
  world.machine.start_process(random.next());
  const auto restored =
      copy_partition_directory(*world.machine.io(), partition_path(backup.path, log), directory,
                               {.hard_links = random.percent(50)});
  // A journal left by a crash may hold records of the deleted log.
  if (world.succeeded("copy_partition_directory", restored.status(), {ErrorCode::kAlreadyExists}))
    name.may_be_absent = false;
  world.machine.disk().kill(0);
}

void work_offline(StoreWorld& world, sim::Random& random) {
  if (world.is_disturbed() || !close_store(world)) return;
  world.machine.start_process(random.next());
  check_recorded_losses(world);
  const std::uint64_t choice = random.below(5);
  if (choice < 2) {
    back_up_directory(world, pick_directory(world, random), random);
  } else if (choice < 4) {
    repair_directory(world, pick_directory(world, random), random);
  } else {
    remove_partition(world, random.below(world.swarm.logs));
  }
  world.machine.disk().kill(0);
}

void check_backups_unchanged(StoreWorld& world) {
  for (const Backup& backup : world.known.backups) {
    if (!backup.files.empty()) world.count_check(Invariant::kBackupChanged);
    for (const auto& [path, hash] : backup.files) {
      const auto bytes = world.machine.disk().read_file(path);
      // Nothing depends on the lock file, which a copy need not sync.
      if ((bytes.ok() && xxh3_64(*bytes) == hash) || path.ends_with("/.lock")) continue;
      world.fail(Invariant::kBackupChanged, 0, path + (bytes.ok() ? " changed" : " is missing"));
    }
  }
}

void check_backup_opens(StoreWorld& world, const Backup& backup, sim::Random& random) {
  if (backup.logs.empty()) return;
  const std::shared_ptr<SimDisk> disk = world.machine.disk().clone();
  disk->power_cut(one_of(random, {PowerCut::kNoneKept, PowerCut::kSubset}), random.next());
  const auto clock = std::make_shared<SimClock>(world.machine.clock().wall_ms());
  const auto store = Store::open({.data_dirs = {backup.path},
                                  .io = std::make_shared<SimIo>(disk, SimOptions{1, clock}),
                                  .driver = Driver::kCaller,
                                  .background = false});
  const auto fail = [&](Invariant invariant, std::size_t log, const std::string& what) {
    world.fail(invariant, log, "the backup " + backup.path + ": " + what);
  };
  if (!store.ok()) return fail(Invariant::kDoesNotOpen, 0, to_string(store.error()));
  const std::vector<LogSummary> listed = (*store)->logs();
  for (auto [log, model] : backup.logs) {
    std::optional<Violation> finding;
    if (std::ranges::count(listed, name_of_log(log), &LogSummary::name) == 0) {
      finding = reconcile_absent(model);
    } else {
      const auto opened = (*store)->open_log(name_of_log(log), world.known.options[log]);
      const Result<ObservedLog> observed = opened.ok() ? observe(**opened) : opened.error();
      if (!observed.ok()) return fail(Invariant::kDoesNotOpen, log, to_string(observed.error()));
      Outcomes outcomes = world.known.outcomes;
      finding = reconcile(model, *observed, outcomes);
    }
    if (finding) return fail(finding->invariant, log, finding->what);
  }
}

}  // namespace oncelog::torture::store_level

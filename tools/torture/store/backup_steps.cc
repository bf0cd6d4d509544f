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

Backup& add_backup(Node& node) {
  std::vector<Backup>& backups = node.known.backups;
  if (backups.size() == kBackupsMax) backups.erase(backups.begin());
  backups.push_back({"/backup-" + std::to_string(++node.known.last_id)});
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

void complete_backup(Node& node, Backup& backup, sim::Random& random) {
  for (const std::string& path : files_under(node.machine.disk(), backup.path + '/'))
    backup.files[path] = xxh3_64(*node.machine.disk().read_file(path));
  ONCELOG_ASSERT(!backup.files.empty() || backup.logs.empty());
  check_backup_opens(node, backup, random);
}

bool copy_directory(Node& node, const std::string& directory, const std::string& target,
                    sim::Random& random) {
  Io& io = *node.machine.io();
  // The model checks each partition of such a copy by itself.
  const CopyOptions options{.hard_links = random.percent(50) && !node.swarm.corrupts,
                            .allows_inconsistent = node.session.backend.store != nullptr};
  const bool lacks_partition = node.known.directories.lacking_partitions.contains(directory);
  const auto succeeded = [&](std::string_view call, const Status& status) {
    return lacks_partition ? node.succeeded(call, status, {ErrorCode::kDamaged})
                           : node.succeeded(call, status);
  };
  const auto copy = back_up_data_directory(io, directory, target, options);
  const bool is_incomplete = copy.ok() && !copy->missing.empty();
  return succeeded("back_up_data_directory",
                   is_incomplete ? Status(copy->missing.front().reason) : copy.status());
}

void back_up_directory(Node& node, const std::string& directory, sim::Random& random) {
  const std::string target = add_backup(node).path;
  node.trace("  " + directory + " to " + target);
  if (!copy_directory(node, directory, target, random)) return;
  Backup& backup = node.known.backups.back();
  for (std::size_t log = 0; log < node.swarm.logs; ++log) {
    node.allow_maintenance(log);
    const NameModel& name = node.known.names[log];
    if (name.may_be_absent || name.candidates.back().directory != directory) continue;
    backup.logs[log] = {{copy_of(node, name.candidates.back())}, false};
    if (node.swarm.is_plain(log)) backup.restorable.push_back(log);
  }
  complete_backup(node, backup, random);
}

/// What an operator does with `mv` and `recover --accept-loss`.
/// REQUIRES: the store was closed cleanly.
void remove_partition(Node& node, std::size_t log) {
  NameModel& name = node.known.names[log];
  if (name.is_absent()) return;
  const auto process = node.machine.operator_process();
  for (const std::string& directory : node.known.directories.paths) {
    check_lost_directory(node, log, partition_path(directory, log));
    const std::string removed = "/removed-" + std::to_string(++node.known.last_id);
    if (!process->files().rename(partition_path(directory, log), removed).ok()) continue;
    node.trace("  removed " + partition_path(directory, log));
    node.known.directories.lacking_partitions.insert(directory);
    const bool synced = process->files().sync_directory("/").ok() &&
                        process->files().sync_directory(directory).ok();
    ONCELOG_ASSERT(synced);
    // A log that never had records is no loss.
    node.succeeded(
        "accept_recorded_losses",
        accept_recorded_losses(process->files(), partition_path(directory, log)).status(),
        {ErrorCode::kNotFound});
  }
  name = {};
  if (node.swarm.is_tiered(log)) forget_backups(node, log);
  node.known.directories.joined = false;
}

void repair_directory(Node& node, const std::string& directory, sim::Random& random) {
  for (const std::string& path : files_under(node.machine.disk(), directory + "/t-")) {
    if (path.ends_with("index") && random.percent(30))
      static_cast<void>(node.machine.disk().remove_file(path));
  }
  FileSystem& files = node.machine.io()->files();
  if (random.percent(50)) {
    node.succeeded("repair_partitions", repair_partitions(files, directory).status());
    return;
  }
  const Result<RepairPlan> plan = plan_repair(files, directory);
  if (node.succeeded("plan_repair", plan.status()))
    node.succeeded("apply_repair", apply_repair(files, *plan).status());
}

/// No step loses committed records, so a recorded loss is a false alarm.
void check_recorded_losses(Node& node) {
  for (std::size_t log = 0; log < node.swarm.logs; ++log) {
    if (node.known.names[log].may_be_absent || node.incarnation(log).directory.empty()) continue;
    const auto losses = accept_recorded_losses(
        node.machine.io()->files(), partition_path(node.incarnation(log).directory, log));
    if (node.succeeded("accept_recorded_losses", losses.status()) && !losses->empty())
      node.fail(Invariant::kUnexpectedError, log, to_string(losses->front()));
  }
}

const std::string& pick_directory(const Node& node, sim::Random& random) {
  const std::vector<std::string>& paths = node.known.directories.paths;
  return paths[random.below(paths.size())];
}

void check_copied_faults(Node& node, std::size_t log, const Operation& operation,
                         const std::string& path, const Status& copied) {
  // A segment can also be shortened during the backup.
  const bool is_shortened = std::ranges::any_of(operation.faults(), &FileFault::shortens) ||
                            std::ranges::any_of(present_faults(node, log), &FileFault::shortens);
  for (const FileFault& fault : operation.lasting_faults()) {
    if (copied.ok()) {
      node.expect(
          is_present(node.machine.disk(), path + '/' + to_string(operation.log().name()), fault),
          Invariant::kCorruptionBlocks, log, "a backup lacks the bytes of " + describe(fault));
      expect_reported(node, log, "checkpoint_to");
    } else if (copied.error().code != ErrorCode::kBusy && !is_shortened) {
      node.expect_ok(copied, Invariant::kCorruptionBlocks, log, "a backup");
    }
  }
}

/// A log that has changed during its backup may have been copied before or after the change.
void allow_later_state(Node& node, std::size_t log, NameModel& copy, Offset end) {
  node.allow_maintenance(log);
  Incarnation later = copy_of(node, node.incarnation(log));
  for (ModelRecord& record : later.records) {
    const auto earlier = std::ranges::find(copy.candidates[0].records, record.id, &ModelRecord::id);
    const bool is_new = earlier == copy.candidates[0].records.end();
    if (!is_new) earlier->removable = earlier->removable || record.removable;
    if (record.offset >= end && (is_new || !earlier->acknowledged))
      record.survives = Survives::kNothing;
  }
  later.start_min = std::min(later.start_min, copy.candidates[0].start_min);
  copy.candidates.push_back(std::move(later));
}

/// Whether a copy that is made now can be restored: no transaction of the coordinator is open, and
/// no power loss can make a tiered log differ from it.
bool prepare_restorable(Node& node, std::size_t log) {
  if (node.world.is_overlapping || node.has_file_faults()) return false;
  if (node.swarm.is_tiered(log) && !node.handle(log).flush().ok()) return false;
  if (log >= node.swarm.transactional_logs) return true;
  const Result<LogState> state = node.handle(log).state();
  // A marker ends its transaction in `state` when it is accepted, before a copy can contain it.
  const LogOffsets offsets = node.handle(log).offsets();
  return state.ok() && state->open_txns.empty() && offsets.last_stable == offsets.log_end;
}

}  // namespace

Incarnation copy_of(const Node& node, Incarnation log) {
  log.sync();
  log.directory.clear();
  log.settings.clear();  // a restored log is opened with the options of its name
  // A record that was not stored yet can be missing, even if its transaction commits later.
  for (ModelRecord& record : log.records) {
    if (record.acknowledged || record.transaction == kNoTransaction) continue;
    if (node.known.outcomes[record.transaction] != Outcome::kCommitted) record.removable = true;
  }
  return log;
}

void back_up(Node& node, std::size_t log, sim::Random& random) {
  const Operation operation(node, log, "backup");
  Log& handle = operation.log();
  const bool is_quiet =
      !node.world.is_overlapping && !node.has_file_faults() && log < node.swarm.logs;
  if (is_quiet && !node.swarm.maintains && random.percent(15))
    return back_up_directory(node, data_directory_of(handle), random);
  const bool is_restorable = prepare_restorable(node, log);
  node.allow_maintenance(log);
  Backup backup{"/backup-" + std::to_string(++node.known.last_id)};
  NameModel& copy = backup.logs[log] = {{copy_of(node, node.incarnation(log))}, true};
  if (is_quiet) add_backup(node) = backup;  // crash states check the unfinished copy
  const bool by_log = !is_quiet || node.swarm.maintains || random.percent(45);
  const Result<Offset> end = [&]() -> Result<Offset> {
    if (by_log) return handle.checkpoint_to(backup.path);
    ONCELOG_TRY_ASSIGN(
        const PartitionCopy made,
        copy_partition_directory(*node.machine.io(), handle.directory(), backup.path,
                                 {.hard_links = random.percent(75) && !node.swarm.corrupts}));
    return made.log_end;
  }();
  const bool is_copied =
      operation.succeeded(by_log ? "Log::checkpoint_to" : "copy_partition_directory", end.status());
  check_copied_faults(node, log, operation, backup.path, end.status());
  if (!is_copied || node.swarm.is_internal(log)) return;
  allow_later_state(node, log, copy, *end);
  require_end(copy, *end);
  if (node.has_file_faults()) {
    if (!node.is_disturbed() && !operation.was_truncated())
      check_backup_opens(node, backup, random);
    return;
  }
  if (is_restorable && !node.is_disturbed()) backup.restorable.push_back(log);
  complete_backup(node, backup, random);
  (is_quiet ? node.known.backups.back() : add_backup(node)) = backup;
}

void forget_backups(Node& node, std::size_t log) {
  for (Backup& backup : node.known.backups) {
    std::erase(backup.restorable, log);
    backup.logs.erase(log);
  }
}

std::optional<Backup> find_backup(const Node& node, std::size_t log) {
  for (const Backup& backup : node.known.backups) {
    if (std::ranges::count(backup.restorable, log) > 0) return backup;
  }
  return std::nullopt;
}

bool copy_back(Node& node, std::size_t log, const Backup& backup, sim::Random& random) {
  const std::string& directory = pick_directory(node, random);
  node.trace("  " + partition_path(backup.path, log) + " to " + directory);
  for (Incarnation& candidate : node.known.names[log].candidates) {
    candidate.end.reset();
    candidate.directory = directory;
  }
  node.known.directories.joined = false;
  node.machine.start_process(random.next());
  const auto restored =
      copy_partition_directory(*node.machine.io(), partition_path(backup.path, log), directory,
                               {.hard_links = random.percent(50) && !node.swarm.corrupts});
  node.machine.disk().kill(0);
  // A journal left by a crash may hold records of the deleted log.
  return node.succeeded("copy_partition_directory", restored.status(), {ErrorCode::kAlreadyExists});
}

bool discard_local_log(Node& node, std::size_t log) {
  if (!node.can_use(log) || node.is_disturbed()) return false;
  node.known.names[log].may_be_absent = true;
  Incarnation& model = node.incarnation(log);
  model.awaits_bucket = true;
  model.start_min = 0;
  model.directory.clear();
  model.settings.clear();
  node.release(log);
  node.succeeded("Store::delete_log", node.store().delete_log(name_of_log(log)));
  close_store(node);
  return true;
}

void restore_backup(Node& node, sim::Random& random) {
  if (node.known.backups.empty() || node.is_disturbed()) return;
  const Backup backup = node.known.backups[random.below(node.known.backups.size())];
  if (backup.restorable.empty()) return;
  const std::size_t log = backup.restorable[random.below(backup.restorable.size())];
  if (node.swarm.is_tiered(log)) return;
  NameModel& name = node.known.names[log];
  if (random.percent(60)) {
    node.release(log);
    name.may_be_absent = true;
    if (!node.succeeded("Store::delete_log", node.store().delete_log(name_of_log(log)),
                        {ErrorCode::kNotFound}))
      return;
    name = {};
    stop_store(node, random);
  } else {
    if (!close_store(node)) return;
    remove_partition(node, log);
  }
  name = {backup.logs.at(log).candidates, true};
  if (copy_back(node, log, backup, random)) name.may_be_absent = false;
}

void work_offline(Node& node, sim::Random& random) {
  if (node.is_disturbed() || !close_store(node)) return;
  node.machine.start_process(random.next());
  check_recorded_losses(node);
  const std::uint64_t choice = random.below(5);
  if (choice < 2) {
    back_up_directory(node, pick_directory(node, random), random);
  } else if (choice < 4) {
    repair_directory(node, pick_directory(node, random), random);
  } else {
    remove_partition(node, random.below(node.swarm.logs));
  }
  node.machine.disk().kill(0);
}

void check_backups_unchanged(Node& node) {
  for (const Backup& backup : node.known.backups) {
    if (!backup.files.empty()) node.count_check(Invariant::kBackupChanged);
    for (const auto& [path, hash] : backup.files) {
      const auto bytes = node.machine.disk().read_file(path);
      // Nothing depends on the lock file, which a copy need not sync.
      if ((bytes.ok() && xxh3_64(*bytes) == hash) || path.ends_with("/.lock")) continue;
      node.fail(Invariant::kBackupChanged, 0, path + (bytes.ok() ? " changed" : " is missing"));
    }
  }
}

void check_backup_opens(Node& node, const Backup& backup, sim::Random& random) {
  if (backup.logs.empty()) return;
  const std::shared_ptr<SimDisk> disk = node.machine.disk().clone();
  disk->set_capacity(-1);  // the backup may have filled the node's disk
  disk->power_cut(one_of(random, {PowerCut::kNoneKept, PowerCut::kSubset}), random.next());
  for (const auto& [log, model] : backup.logs) {
    if (!backup.files.empty()) break;  // a backup that is kept was made before any corruption
    for (const FileFault& fault : node.known.files[log].faults)
      undo(*disk, partition_path(backup.path, log), fault);
  }
  // The bucket may have changed since, so only the local part is compared.
  const auto bucket = std::make_shared<SimBucket>();
  bucket->on_request([](const BucketRequest&) { return BucketFault::kOutage; });
  const auto clock = std::make_shared<SimClock>(node.machine.clock().wall_ms());
  const auto store = Store::open({.data_dirs = {backup.path},
                                  .io = std::make_shared<SimIo>(disk, SimOptions{1, clock}),
                                  .driver = Driver::kCaller,
                                  .background = false,
                                  .remote = {.store = bucket}});
  const auto fail = [&](Invariant invariant, std::size_t log, const std::string& what) {
    node.fail(invariant, log, "the backup " + backup.path + ": " + what);
  };
  if (!store.ok()) return fail(Invariant::kDoesNotOpen, 0, to_string(store.error()));
  const std::vector<LogSummary> listed = (*store)->logs();
  for (auto [log, model] : backup.logs) {
    std::optional<Violation> finding;
    if (std::ranges::count(listed, name_of_log(log), &LogSummary::name) == 0) {
      finding = reconcile_absent(model);
    } else {
      LogOptions options = node.known.options[log];
      options.sole_writer = false;
      const auto opened = (*store)->open_log(name_of_log(log), options);
      const Result<ObservedLog> observed =
          opened.ok() ? observe(**opened, (*opened)->offsets().local_start) : opened.error();
      if (!observed.ok()) return fail(Invariant::kDoesNotOpen, log, to_string(observed.error()));
      Outcomes outcomes = node.known.outcomes;
      finding = reconcile(model, *observed, outcomes);
    }
    if (finding) return fail(finding->invariant, log, finding->what);
  }
}

}  // namespace oncelog::torture::store_level

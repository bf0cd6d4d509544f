// Steps that add and reorder data directories, and take one away for a while.
#include <string>
#include <vector>

#include "storage/base/assert.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

constexpr std::size_t kDirectoriesMax = 4;
constexpr const char* kUnmounted = "/unmounted";

bool is_unmounted(Absence absence) {
  return absence == Absence::kMountPoint || absence == Absence::kNoPath ||
         absence == Absence::kForeign || absence == Absence::kLeftOutAndGone;
}

void rename_durably(FileSystem& files, const std::string& from, const std::string& to) {
  const bool renamed = files.rename(from, to).ok() && files.sync_directory("/").ok();
  ONCELOG_ASSERT(renamed);
}

void add_directory(Directories& directories, sim::Random& random) {
  if (directories.paths.size() == kDirectoriesMax) return;
  const auto place = static_cast<std::ptrdiff_t>(random.below(directories.paths.size() + 1));
  directories.paths.insert(directories.paths.begin() + place, directories.new_path());
  directories.joined = false;
}

/// The other node is in the same cluster if the swarm names one, and has the same partitions.
void mount_foreign_disk(StoreWorld& world, const std::string& path) {
  const auto store = Store::open({.data_dirs = {path},
                                  .io = world.machine.operator_process(),
                                  .driver = Driver::kCaller,
                                  .background = false,
                                  .cluster_id = world.swarm.cluster_id,
                                  .node_id = 2});
  ONCELOG_ASSERT(store.ok());
  for (std::size_t log = 0; log < world.swarm.logs; ++log) {
    if (world.known.names[log].is_absent() || world.incarnation(log).directory != path) continue;
    static_cast<void>((*store)->open_log(name_of_log(log), {}));
  }
  static_cast<void>((*store)->close());
}

void begin_outage(StoreWorld& world, Absence absence, const std::string& path) {
  world.trace("  outage " + std::to_string(static_cast<int>(absence)) + " of " + path);
  world.known.directories.absence = absence;
  world.known.directories.missing = path;
  world.known.directories.joined = false;
  if (!is_unmounted(absence)) return;
  const auto process = world.machine.operator_process();
  const bool has_path = absence == Absence::kMountPoint || absence == Absence::kForeign;
  if (has_path) {
    const Status made = process->files().make_directory("/mount-point");
    ONCELOG_ASSERT(made.ok());
  }
  rename_durably(process->files(), path, kUnmounted);
  if (has_path) rename_durably(process->files(), "/mount-point", path);
  if (absence == Absence::kForeign) mount_foreign_disk(world, path);
}

/// Transactions whose state is lost with a disk cannot be checked.
bool may_retire(const StoreWorld& world) {
  const Directories& directories = world.known.directories;
  const bool stays_missing = directories.absence == Absence::kLeftOutAndGone ||
                             directories.absence == Absence::kUnreadable;
  return world.is_running() && stays_missing && directories.has_other_member &&
         directories.retirement == Retirement::kNone && world.swarm.transactional_logs == 0;
}

void retire_directory(StoreWorld& world) {
  Directories& directories = world.known.directories;
  directories.retirement = Retirement::kInDoubt;
  for (NameModel& name : world.known.names) {
    for (const Incarnation& log : name.candidates) {
      if (log.directory.empty() || log.directory == directories.missing) name.may_be_absent = true;
    }
  }
  if (!world.succeeded("Store::retire_data_dir",
                       world.session.backend.store->retire_data_dir(directories.missing)))
    return;
  directories.retirement = Retirement::kDone;
  for (NameModel& name : world.known.names) {
    std::erase_if(name.candidates,
                  [&](const Incarnation& log) { return log.directory == directories.missing; });
  }
}

}  // namespace

void change_directories(StoreWorld& world, sim::Random& random) {
  stop_store(world, random);
  if (random.percent(50)) add_directory(world.known.directories, random);
  random.shuffle(world.known.directories.paths);
  start_store(world, random);
}

void begin_or_end_outage(StoreWorld& world, sim::Random& random) {
  if (may_retire(world) && random.percent(60)) return retire_directory(world);
  // The other directories know of a log only if its creation or deletion completed.
  const bool is_settled = world.is_running() && !world.is_disturbed();
  if (world.session.backend.store != nullptr) stop_store(world, random);
  if (world.has_outage()) return end_outage(world);
  Directories& directories = world.known.directories;
  if (!directories.joined) return;
  const std::string path = directories.paths[random.below(directories.paths.size())];
  Absence absence =
      one_of(random, {Absence::kUnreadable, Absence::kUnreadable, Absence::kMountPoint,
                      Absence::kMountPoint, Absence::kNoPath, Absence::kForeign});
  if (is_settled && !world.is_disturbed() && random.percent(45))
    absence = one_of(random, {Absence::kLeftOut, Absence::kLeftOutAndGone});
  directories.has_other_member = directories.paths.size() > 1;
  if (!directories.has_other_member) absence = Absence::kUnreadable;
  if (!directories.has_other_member || random.percent(10)) add_directory(directories, random);
  begin_outage(world, absence, path);
}

void discard_retired_disk(StoreWorld& world) {
  world.trace("  the retired disk is removed");
  rename_durably(world.machine.operator_process()->files(), world.known.directories.missing,
                 "/removed-" + std::to_string(++world.known.last_id));
  world.known.directories.retirement = Retirement::kNone;
}

void end_outage(StoreWorld& world) {
  Directories& directories = world.known.directories;
  const Absence absence = std::exchange(directories.absence, Absence::kNone);
  const std::string path = directories.missing;
  if (absence != Absence::kNone) world.trace("  " + path + " returns");
  if (!is_unmounted(absence)) return;
  const auto process = world.machine.operator_process();
  if (const auto entries = process->files().list(path); entries.ok()) {
    if (absence != Absence::kForeign) world.count_check(Invariant::kWrongDirectory);
    if (absence != Absence::kForeign && !entries->empty()) {
      world.fail(Invariant::kWrongDirectory, 0,
                 entries->back().name + " was written to the empty mount point " + path);
    }
    rename_durably(process->files(), path, "/removed-" + std::to_string(++world.known.last_id));
  }
  rename_durably(process->files(), kUnmounted, path);
}

}  // namespace oncelog::torture::store_level

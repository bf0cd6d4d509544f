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
void mount_foreign_disk(Node& node, const std::string& path) {
  const auto store = Store::open({.data_dirs = {path},
                                  .io = node.machine.operator_process(),
                                  .driver = Driver::kCaller,
                                  .background = false,
                                  .cluster_id = node.swarm.cluster_id,
                                  .node_id = 2});
  ONCELOG_ASSERT(store.ok());
  for (std::size_t log = 0; log < node.swarm.logs; ++log) {
    if (node.known.names[log].is_absent() || node.incarnation(log).directory != path) continue;
    static_cast<void>((*store)->open_log(name_of_log(log), {}));
  }
  static_cast<void>((*store)->close());
}

void begin_outage(Node& node, Absence absence, const std::string& path) {
  node.trace("  outage " + std::to_string(static_cast<int>(absence)) + " of " + path);
  node.known.directories.absence = absence;
  node.known.directories.missing = path;
  node.known.directories.joined = false;
  if (!is_unmounted(absence)) return;
  const auto process = node.machine.operator_process();
  const bool has_path = absence == Absence::kMountPoint || absence == Absence::kForeign;
  if (has_path) {
    const Status made = process->files().make_directory("/mount-point");
    ONCELOG_ASSERT(made.ok());
  }
  rename_durably(process->files(), path, kUnmounted);
  if (has_path) rename_durably(process->files(), "/mount-point", path);
  if (absence == Absence::kForeign) mount_foreign_disk(node, path);
}

/// Transactions whose state is lost with a disk cannot be checked.
bool may_retire(const Node& node) {
  const Directories& directories = node.known.directories;
  const bool stays_missing = directories.absence == Absence::kLeftOutAndGone ||
                             directories.absence == Absence::kUnreadable;
  return node.is_running() && stays_missing && directories.has_other_member &&
         directories.retirement == Retirement::kNone && node.swarm.transactional_logs == 0;
}

void retire_directory(Node& node) {
  Directories& directories = node.known.directories;
  directories.retirement = Retirement::kInDoubt;
  for (NameModel& name : node.known.names) {
    for (const Incarnation& log : name.candidates) {
      if (log.directory.empty() || log.directory == directories.missing) name.may_be_absent = true;
    }
  }
  if (!node.succeeded("Store::retire_data_dir", node.store().retire_data_dir(directories.missing)))
    return;
  directories.retirement = Retirement::kDone;
  for (NameModel& name : node.known.names) {
    std::erase_if(name.candidates,
                  [&](const Incarnation& log) { return log.directory == directories.missing; });
  }
}

}  // namespace

void change_directories(Node& node, sim::Random& random) {
  stop_store(node, random);
  if (random.percent(50)) add_directory(node.known.directories, random);
  random.shuffle(node.known.directories.paths);
  start_store(node, random);
}

void begin_or_end_outage(Node& node, sim::Random& random) {
  if (may_retire(node) && random.percent(60)) return retire_directory(node);
  // The other directories know of a log only if its creation or deletion completed.
  const bool is_settled = node.is_running() && !node.is_disturbed();
  if (node.session.backend.store != nullptr) stop_store(node, random);
  if (node.has_outage()) return end_outage(node);
  Directories& directories = node.known.directories;
  if (!directories.joined) return;
  const std::string path = directories.paths[random.below(directories.paths.size())];
  Absence absence =
      one_of(random, {Absence::kUnreadable, Absence::kUnreadable, Absence::kMountPoint,
                      Absence::kMountPoint, Absence::kNoPath, Absence::kForeign});
  if (is_settled && !node.is_disturbed() && random.percent(45))
    absence = one_of(random, {Absence::kLeftOut, Absence::kLeftOutAndGone});
  directories.has_other_member = directories.paths.size() > 1;
  if (!directories.has_other_member) absence = Absence::kUnreadable;
  if (!directories.has_other_member || random.percent(10)) add_directory(directories, random);
  begin_outage(node, absence, path);
}

void discard_retired_disk(Node& node) {
  node.trace("  the retired disk is removed");
  rename_durably(node.machine.operator_process()->files(), node.known.directories.missing,
                 "/removed-" + std::to_string(++node.known.last_id));
  node.known.directories.retirement = Retirement::kNone;
}

void end_outage(Node& node) {
  Directories& directories = node.known.directories;
  const Absence absence = std::exchange(directories.absence, Absence::kNone);
  const std::string path = directories.missing;
  if (absence != Absence::kNone) node.trace("  " + path + " returns");
  if (!is_unmounted(absence)) return;
  const auto process = node.machine.operator_process();
  if (const auto entries = process->files().list(path); entries.ok()) {
    if (absence != Absence::kForeign) node.count_check(Invariant::kWrongDirectory);
    if (absence != Absence::kForeign && !entries->empty()) {
      node.fail(Invariant::kWrongDirectory, 0,
                entries->back().name + " was written to the empty mount point " + path);
    }
    rename_durably(process->files(), path, "/removed-" + std::to_string(++node.known.last_id));
  }
  rename_durably(process->files(), kUnmounted, path);
}

}  // namespace oncelog::torture::store_level

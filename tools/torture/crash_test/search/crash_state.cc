// Builds crash states on the simulated disk.
#include "tools/torture/crash_test/search/crash_state.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "storage/base/assert.h"
#include "storage/sim/random.h"

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kCheckpoints = 16;

/// The recorder applied each operation to such a tree before, so none can fail.
void replay_operation(const Operation& operation, FileTree& tree) {
  const bool applied = tree.apply(operation).ok();
  ONCELOG_ASSERT(applied);
}

/// Long runs are likelier than with a coin toss for each sector.
std::vector<sim::LostChange> draw_sectors(const Operation& write, sim::Random& random) {
  const std::uint64_t mean_run = 2 + write.data.size() / sim::kSectorBytes / (2 + random.below(30));
  const std::int64_t end = write.position + std::ssize(write.data);
  std::vector<sim::LostChange> parts;
  bool is_lost = random.percent(50);
  for (std::int64_t at = write.position - write.position % sim::kSectorBytes; at < end;
       at += sim::kSectorBytes) {
    if (random.below(mean_run) == 0) is_lost = !is_lost;
    if (!is_lost) continue;
    if (parts.empty() || parts.back().end != at) parts.push_back({write.sequence, at, at, true});
    parts.back().end += sim::kSectorBytes;
  }
  return parts;
}

sim::LostChange lost_change(const Operation& operation, const Loss& loss) {
  sim::LostChange lost{operation.sequence};
  if (loss.kind == LossKind::kTail || loss.kind == LossKind::kDataOfTail)
    lost.begin = loss.boundary;
  if (loss.kind == LossKind::kDataOfHead) lost.end = loss.boundary;
  lost.keeps_size = loss.kind != LossKind::kWhole && loss.kind != LossKind::kTail;
  return lost;
}

/// The changes that are unsynced during a replay. An operation costs time only for its own file.
class UnsyncedChanges {
 public:
  UnsyncedChanges(const Trace& trace, std::vector<std::size_t>& last_points)
      : operations_(trace.operations), last_points_(last_points) {}

  /// REQUIRES: the operation at `index` was applied to `disk` last.
  void follow(std::size_t index, const sim::DiskState& disk) {
    const Operation& operation = operations_[index];
    if (is_change(operation)) {
      (changes_directory(operation) ? names_ : files_[operation.file]).push_back(index);
      last_points_[index] = operations_.size();
    }
    retain(names_, disk.names().pending(), &sim::NameChange::sequence, index);
    const bool may_affect_all =
        operation.kind == OperationKind::kSyncAll || operation.kind == OperationKind::kFailedSync;
    if (may_affect_all || files_.size() > sweep_at_files_) {
      for (auto file = files_.begin(); file != files_.end();)
        file = update(file, disk, index);
      sweep_at_files_ = 2 * files_.size();
    } else if (const auto file = files_.find(operation.file); file != files_.end()) {
      update(file, disk, index);
    }
  }

 private:
  using ChangesByFile = std::map<sim::InodeId, std::vector<std::size_t>>;

  ChangesByFile::iterator update(ChangesByFile::iterator file, const sim::DiskState& disk,
                                 std::size_t index) {
    std::span<const sim::FileChange> pending;
    if (disk.has_file(file->first)) pending = disk.file(file->first).pending();
    retain(
        file->second, pending, [](const sim::FileChange& change) { return change.stamp.sequence; },
        index);
    return file->second.empty() ? files_.erase(file) : std::next(file);
  }

  template <class Pending, class SequenceOf>
  void retain(std::vector<std::size_t>& changes, const Pending& pending, SequenceOf sequence_of,
              std::size_t index) {
    if (changes.size() == pending.size()) return;
    std::erase_if(changes, [&](std::size_t change) {
      if (std::ranges::binary_search(pending, operations_[change].sequence, {}, sequence_of))
        return false;
      last_points_[change] = std::max(index, change + 1);
      return true;
    });
  }

  const std::vector<Operation>& operations_;
  std::vector<std::size_t>& last_points_;
  std::vector<std::size_t> names_;
  ChangesByFile files_;
  std::size_t sweep_at_files_ = 0;  // a sweep finds the files that were deleted for good
};

}  // namespace

std::vector<sim::LostChange> lost_parts(const Operation& change, const Loss& loss) {
  if (loss.kind == LossKind::kDataOfMiddle)
    return {{change.sequence, loss.boundary, loss.end, true}};
  if (loss.kind != LossKind::kDataOfSectors) return {lost_change(change, loss)};
  std::vector<sim::LostChange> parts;
  for (sim::Random random(loss.seed); parts.empty();)
    parts = draw_sectors(change, random);
  return parts;
}

Durability::Durability(const Trace& trace, MetadataMode ordering)
    : last_unsynced_point_(trace.operations.size()) {
  FileTree tree(ordering);
  UnsyncedChanges unsynced(trace, last_unsynced_point_);
  for (std::size_t index = 0; index < trace.operations.size(); ++index) {
    replay_operation(trace.operations[index], tree);
    unsynced.follow(index, tree.disk());
  }
}

CrashState Durability::losing_everything(std::size_t point) const {
  CrashState state{point};
  for (std::size_t index = 0; index < point; ++index) {
    if (last_unsynced_point_[index] >= point) state.losses.push_back({index});
  }
  return state;
}

Replayer::Replayer(const Trace& trace, MetadataMode ordering, std::set<std::uint64_t> synced_sites)
    : trace_(trace), synced_sites_(std::move(synced_sites)), tree_(ordering) {
  checkpoints_.emplace(0, *tree_);
}

void Replayer::seek(std::size_t point) {
  const auto checkpoint = std::prev(checkpoints_.upper_bound(point));
  if (point < point_ || checkpoint->first > point_) {
    tree_.emplace(checkpoint->second);
    point_ = checkpoint->first;
  }
  const std::size_t interval = trace_.operations.size() / kCheckpoints + 1;
  while (point_ < point) {
    const Operation& operation = trace_.operations[point_++];
    replay_operation(operation, *tree_);
    if (is_change(operation) && synced_sites_.contains(operation.site))
      tree_->sync_change(operation);
    if (point_ % interval == 0) checkpoints_.try_emplace(point_, *tree_);
  }
}

FileTree Replayer::crash(const CrashState& state) {
  seek(state.point);
  std::vector<sim::LostChange> lost;
  lost.reserve(state.losses.size());
  for (const Loss& loss : state.losses)
    std::ranges::copy(lost_parts(trace_.operations[loss.operation], loss),
                      std::back_inserter(lost));
  FileTree tree = *tree_;
  tree.lose_changes(std::move(lost));
  return tree;
}

}  // namespace oncelog::crash_test

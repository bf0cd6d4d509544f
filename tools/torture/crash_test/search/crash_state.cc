// Builds crash states on the simulated disk.
#include "tools/torture/crash_test/search/crash_state.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kCheckpoints = 16;

/// The recorder applied each operation to such a tree before, so none can fail.
void replay_operation(const Operation& operation, FileTree& tree) {
  const bool applied = tree.apply(operation).ok();
  ONCELOG_ASSERT(applied);
}

sim::LostChange lost_change(const Operation& operation, const Loss& loss) {
  sim::LostChange lost{operation.sequence};
  if (loss.kind == LossKind::kTail || loss.kind == LossKind::kDataOfTail)
    lost.begin = loss.boundary;
  if (loss.kind == LossKind::kDataOfHead) lost.end = loss.boundary;
  lost.keeps_size = loss.kind != LossKind::kWhole && loss.kind != LossKind::kTail;
  return lost;
}

}  // namespace

Durability::Durability(const Trace& trace, MetadataMode ordering)
    : last_unsynced_point_(trace.operations.size()) {
  FileTree tree(ordering);
  std::vector<std::size_t> unsynced;
  for (std::size_t index = 0; index < trace.operations.size(); ++index) {
    const Operation& operation = trace.operations[index];
    replay_operation(operation, tree);
    if (is_change(operation)) {
      unsynced.push_back(index);
      last_unsynced_point_[index] = trace.operations.size();
    } else if (operation.kind != OperationKind::kLine) {
      const std::vector<std::uint64_t> sequences = tree.disk().unsynced_sequences();
      std::erase_if(unsynced, [&](std::size_t change) {
        if (std::ranges::binary_search(sequences, trace.operations[change].sequence)) return false;
        last_unsynced_point_[change] = index;
        return true;
      });
    }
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
    lost.push_back(lost_change(trace_.operations[loss.operation], loss));
  FileTree tree = *tree_;
  tree.lose_changes(std::move(lost));
  return tree;
}

}  // namespace oncelog::crash_test

// Decides after each pass whether to accept it.
#include "recovery/inspect/stable_read.h"

#include <algorithm>
#include <map>
#include <utility>

namespace oncelog {
namespace {

/// Counts in how many consecutive passes each fault was found.
class FaultStreaks {
 public:
  void add_pass(const FaultPlaces& faults) {
    auto before = std::exchange(streaks_, {});
    for (const auto& place : faults)
      streaks_[place] = before[place] + 1;
  }
  bool empty() const { return streaks_.empty(); }
  bool are_all_repeated() const {
    return std::ranges::all_of(streaks_, [](const auto& streak) { return streak.second > 1; });
  }
  /// A log that never stops changing must not hide its corruption.
  bool is_any_lasting() const {
    return std::ranges::any_of(streaks_, [](const auto& streak) { return streak.second > 3; });
  }

 private:
  std::map<FaultPlaces::value_type, int> streaks_;
};

bool had_writer(FileSystem& files, const PartitionDirectory& before) {
  if (before.in_use) return true;
  const Result<PartitionDirectory> now = find_partition(files, before.path);
  return !now.ok() || now->in_use || now->checkpoints != before.checkpoints;
}

}  // namespace

Status read_until_stable(FileSystem& files, const std::string& path, ReadGoal goal,
                         const ReadPass& pass) {
  constexpr int kPassesMax = 20;
  FaultStreaks streaks;
  bool was_current = false;
  for (int attempt = 1; attempt <= kPassesMax; ++attempt) {
    ONCELOG_TRY_ASSIGN(const PartitionDirectory partition, find_partition(files, path));
    ONCELOG_TRY_ASSIGN(const PartitionView view, PartitionView::open(files, partition));
    const Result<FaultPlaces> found = pass(partition, view);
    // A pass that a truncation or a deletion has disturbed can find a fault in any place.
    const bool follows_current_pass = std::exchange(was_current, false);
    if (found.ok()) {
      if (found->empty() && goal == ReadGoal::kFaults) return {};
      streaks.add_pass(*found);
    } else {
      const Error& error = found.error();
      if (error.code == ErrorCode::kNotFound && attempt < kPassesMax) continue;
      if (error.sys_errno != 0) return error;
      streaks.add_pass({{error.path, error.position, error.offset}});
    }
    if (streaks.is_any_lasting()) return found.status();
    ONCELOG_TRY_ASSIGN(was_current, view.has_only_grown(partition, attempt));
    const bool is_settled = streaks.empty() || (follows_current_pass && streaks.are_all_repeated());
    if (was_current && (is_settled || !had_writer(files, partition))) return found.status();
  }
  return make_error(ErrorCode::kBusy, "the log changed during each of " +
                                          std::to_string(kPassesMax) + " attempts to read it")
      .at(path);
}

}  // namespace oncelog

// Simulates process crashes and power loss for the whole disk.
#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "storage/sim/disk_state.h"

namespace oncelog::sim {

void DiskState::apply_some_in_flight(std::uint64_t process, Random& random, std::int64_t now_ms) {
  std::vector<InFlightWrite> applied;
  for (auto write = in_flight_.begin(); write != in_flight_.end();) {
    if (process != 0 && write->second.process != process) {
      ++write;
      continue;
    }
    if (random.percent(50)) applied.push_back(write->second);
    write = in_flight_.erase(write);
  }
  random.shuffle(applied);
  for (const InFlightWrite& write : applied) {
    if (files_.find(write.inode) == nullptr) continue;
    mutable_file(write.inode)
        .write(write.position, *write.bytes,
               {next_sequence(),
                std::max({now_ms, write.submitted_ms, file(write.inode).live().modified_ms})},
               new_pages_max());
  }
}

void DiskState::kill(std::uint64_t process, Random& random, std::int64_t now_ms) {
  apply_some_in_flight(process, random, now_ms);
  for (auto handle = handles_.begin(); handle != handles_.end();) {
    const auto next = std::next(handle);
    if (process == 0 || handle->second.process == process) close_handle(handle->first);
    handle = next;
  }
  if (process == 0) ++epoch_;
}

std::vector<std::uint64_t> DiskState::unsynced_sequences() const {
  std::vector<std::uint64_t> changes;
  for (const NameChange& change : names_->pending())
    changes.push_back(change.sequence);
  for (const auto& [inode, node] : files_) {
    for (const FileChange& change : node->pending())
      changes.push_back(change.stamp.sequence);
  }
  std::sort(changes.begin(), changes.end());
  return changes;
}

PowerLossPlan DiskState::plan_power_loss(PowerCut mode, Random& random) const {
  PowerLossPlan plan;
  plan.metadata = metadata_;
  plan.random = &random;
  plan.unwritten = unwritten_;
  if (unwritten_ == UnwrittenPages::kOldBytes) plan.old_pages = durable_pages();
  const std::vector<std::uint64_t> changes = unsynced_sequences();
  const std::uint64_t kept = random.below(changes.size() + 1);
  const std::uint64_t kept_through = kept == 0 ? kNoSequence : changes[kept - 1];
  switch (mode) {
    case PowerCut::kNoneKept:
      break;
    case PowerCut::kAllKept:
      plan.kept_through = last_sequence_;
      break;
    case PowerCut::kPrefix:
      plan.kept_through = kept_through;
      break;
    case PowerCut::kTorn:
    case PowerCut::kSubset:
      plan.kept_through = kept_through;
      plan.any_subset = mode == PowerCut::kSubset || random.percent(50);
      plan.tear_pages = mode == PowerCut::kTorn && plan.any_subset;
      if (!plan.any_subset && kept < changes.size()) plan.torn = changes[kept];
      plan.newest_percent = random.below(3) * 30;
      plan.oldest_percent = random.below(2) * 30;
      break;
  }
  return plan;
}

void DiskState::power_cut(PowerCut mode, std::uint64_t seed) {
  Random random(seed);
  std::int64_t now_ms = 0;
  for (const auto& [inode, node] : files_)
    now_ms = std::max(now_ms, node->live().modified_ms);
  if (mode == PowerCut::kNoneKept) in_flight_.clear();
  apply_some_in_flight(0, random, now_ms);
  const PowerLossPlan plan = plan_power_loss(mode, random);
  if (names_->unsynced_changes() > 0) mutable_names().power_cut(plan);
  for (const auto& [inode, node] : files_) {
    if (node->dirty()) mutable_file(inode).power_cut(plan);
  }
  restart();
}

std::vector<std::uint64_t> DiskState::uncommitted_metadata() const {
  std::vector<std::uint64_t> changes;
  for (const NameChange& change : names_->pending())
    changes.push_back(change.sequence);
  for (const auto& [inode, node] : files_) {
    for (const FileChange& change : node->pending()) {
      if (change.truncation && !change.committed) changes.push_back(change.stamp.sequence);
    }
  }
  std::ranges::sort(changes);
  return changes;
}

void DiskState::lose_changes(std::vector<LostChange> lost) {
  const auto is_lost = [&](std::uint64_t sequence) {
    return std::ranges::binary_search(lost, sequence, {}, &LostChange::sequence);
  };
  std::ranges::stable_sort(lost, {}, &LostChange::sequence);
  if (metadata_ == MetadataMode::kJournalled) {
    // The journal is committed up to its first lost change, and loses the rest.
    const std::vector<std::uint64_t> journal = uncommitted_metadata();
    auto change = std::ranges::find_if(journal, is_lost);
    commit_journal(change == journal.end() ? last_sequence_ : *change - 1);
    for (; change != journal.end(); ++change)
      lost.push_back({*change});
    std::ranges::stable_sort(lost, {}, &LostChange::sequence);
  }
  in_flight_.clear();
  mutable_names().lose_changes([&](const NameChange& change) { return is_lost(change.sequence); });
  for (const auto& [inode, node] : files_) {
    if (node->dirty()) mutable_file(inode).lose_changes(lost);
  }
  restart();
}

void DiskState::restart() {
  handles_.clear();
  locks_.clear();
  ++epoch_;
  drop_unreachable_files();
}

void DiskState::drop_unreachable_files() {
  const std::vector<InodeId> named = names_->named();
  files_.erase_if([&](const auto& file) {
    return !std::binary_search(named.begin(), named.end(), file.first) && !is_open(file.first);
  });
  collect_at_file_count_ = std::max<std::size_t>(64, files_.size() * 2);
}

void DiskState::collect_garbage_if_due() {
  if (files_.size() < collect_at_file_count_) return;
  mutable_names().drop_unreachable();
  drop_unreachable_files();
}

}  // namespace oncelog::sim

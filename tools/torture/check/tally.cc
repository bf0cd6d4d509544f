// Sums of counts.
#include "tools/torture/check/tally.h"

#include <utility>

namespace oncelog::torture {
namespace {

constexpr std::array<std::string_view, kFaultKinds> kFaultNames{
    "write_error",      "read_error",   "sync_error",  "short_write",  "disk_full",
    "read_only",        "retried",      "cancelled",   "slow_sync",    "clock_step",
    "bit_flip",         "misdirected",  "stale_block", "derived_lost", "no_descriptors",
    "directory_failed", "store_dropped"};

}  // namespace

std::string_view to_string(FaultKind kind) noexcept {
  return kFaultNames[static_cast<std::size_t>(kind)];
}

void Tally::add(const Tally& other) {
  states += other.states;
  store_states += other.store_states;
  security_states += other.security_states;
  producer_states += other.producer_states;
  corruption_states += other.corruption_states;
  tiered_states += other.tiered_states;
  producer_commits += other.producer_commits;
  single_frame_commits += other.single_frame_commits;
  fast_device_states += other.fast_device_states;
  for (const auto& [combination, count] : other.combinations)
    combinations[combination] += count;
  for (const auto& [pair, count] : other.overlaps)
    overlaps[pair] += count;
  for (const auto& [call, count] : other.calls)
    calls[call] += count;
  recoveries += other.recoveries;
  acknowledged_checked += other.acknowledged_checked;
  violations += other.violations;
  checks.add(other.checks);
  open_txn += other.open_txn;
  three_segments += other.three_segments;
  crashed_in_recovery += other.crashed_in_recovery;
  after_kill += other.after_kill;
  shared_journal += other.shared_journal;
  for (std::size_t i = 0; i < faults.size(); ++i)
    faults[i] += other.faults[i];
  for (std::size_t i = 0; i < operations.size(); ++i)
    operations[i] += other.operations[i];
  for (const Failure& failure : other.failures) {
    if (failures.size() < kFailuresMax || failures.back().seed != failure.seed)
      failures.push_back(failure);
  }
}

void Tally::fail(Failure failure) {
  ++violations;
  if (failures.size() < kFailuresMax) failures.push_back(std::move(failure));
}

std::vector<std::uint64_t> Tally::failing_seeds() const {
  std::vector<std::uint64_t> seeds;
  for (const Failure& failure : failures) {
    if (seeds.empty() || seeds.back() != failure.seed) seeds.push_back(failure.seed);
  }
  return seeds;
}

std::uint64_t Tally::operations_median() const {
  std::uint64_t below = 0;
  for (std::size_t i = 0; i < operations.size(); ++i) {
    below += operations[i];
    if (below * 2 >= states) return i;
  }
  return 0;
}

}  // namespace oncelog::torture

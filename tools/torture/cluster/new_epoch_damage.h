// Corrupts the first batch of a leader epoch while it is the victim's last write. Recovery takes it
// for a torn write, so only a survey that accepts a follower with a later epoch finds it.
#pragma once

#include <cstdint>

#include "tools/torture/cluster/ledger.h"

namespace oncelog::tools::broker::simulation {

class NewEpochDamage {
 public:
  NewEpochDamage(RunContext& run, Ledger& ledger) : run_(run), ledger_(ledger) {}

  /// Chooses the victim, and after about a third of `ms` starts epochs until one can be hit.
  void plan(std::int64_t ms);
  void on_committed(const TopicPartition& name, const RecordBatchView& batch);

 private:
  void start_epoch();
  bool can_hit(Offset end);
  void hit();
  void restore_eligibility();
  void set_others_eligible(bool is_eligible);

  RunContext& run_;
  Ledger& ledger_;
  const TopicPartition name_{kEventsTopic, 0};
  bool is_armed_ = false;
};

}  // namespace oncelog::tools::broker::simulation

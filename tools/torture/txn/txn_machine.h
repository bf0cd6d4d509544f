// The simulated machine of a transaction workload. The journal of a process can fail, and sometimes
// a segment after that.
#pragma once

#include <cstddef>
#include <cstdint>

#include "oncelog/store.h"

#include "storage/sim/random.h"
#include "tools/torture/harness/machine.h"
#include "tools/torture/txn/journal_use.h"

namespace oncelog::torture {

class TxnMachine : public Machine {
 public:
  /// Starts a process without faults.
  void restart(std::uint64_t seed);
  /// Options for the store of the current process. A few do not have the `usual` strategy, so that
  /// a store opens the files of either.
  StoreOptions draw_store_options(CommitStrategy usual, sim::Random& random);
  bool has_journal() const { return has_journal_; }

  /// Fails one of the next journal writes or syncs. Half of the time it also fails one of the next
  /// segment writes or syncs. Only the first call in a process has an effect.
  void fail_journal(sim::Random& random);
  /// As `fail_journal`, and the next write to a partition of the topic `t` finds the disk full
  /// once.
  void fail_journal_and_next_write();
  /// Whether a valid call may return `error`. A failed journal alone explains none, because the
  /// logs then sync their own files.
  bool explains(const Error& error) const;

  /// Counts a commit that began when `syncs` returned `syncs_before`.
  void count_commit(std::uint64_t syncs_before);
  JournalUse journal_use() const;

 private:
  bool has_hit(std::size_t rule) const;

  bool has_journal_ = false;
  JournalUse use_;  // without the failures of the current process
};

}  // namespace oncelog::torture

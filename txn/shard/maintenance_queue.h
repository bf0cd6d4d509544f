// Where a store's upkeep runs, so that appends do not feel it: a thread of low priority for what
// computes, and turns for who gives space back to the disk.
//
// One log at a time removes a piece, and then the disk is left to others for some times as long as
// that took. Removal keeps ahead of appends all the same.
// THREADS  the shard's driver.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>

#include "storage/io/thread_executor.h"
#include "txn/shard/maintenance_throttle.h"
#include "txn/shard/shard.h"

namespace oncelog {

class UpkeepLane {
 public:
  explicit UpkeepLane(Shard& shard) : shard_(shard) {}

  /// For what takes long and nobody waits for. Its thread is started when this is first asked for;
  /// where there are none it is the executor of all.
  Executor& executor();
  /// For rolls and checkpoints, which mostly wait for flushes. It adds threads on demand, and
  /// CheckpointQueue uses only a few, so a roll does not wait for other logs' work.
  Executor& flush_executor();

  /// Says whether it uses its turn; then `end_turn` follows.
  using Turn = std::function<bool()>;
  /// Calls `turn` when it has come, never at once.
  void ask_for_turn(Turn turn);
  /// The removal of `bytes` took so long. `hurry`: somebody waits for the space.
  void end_turn(std::int64_t bytes, std::int64_t took_ns, bool hurry);

 private:
  void call_next();

  Shard& shard_;
  std::optional<UpkeepPace> pace_;  // of removals, from the first one on
  std::unique_ptr<ThreadExecutor> executor_;
  std::unique_ptr<ThreadExecutor> flush_executor_;
  std::deque<Turn> waiting_;
  bool is_called_ = false;       // somebody has his turn, or will be given it
  std::int64_t free_at_ns_ = 0;  // then the next one has
};

}  // namespace oncelog

// Appends a decision, with its markers if one journal orders them.
#include "txn/coordinator/decision_writer.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace oncelog {
namespace {

/// `done` owns the write, so it is moved out to break that cycle.
void finish_write(DecisionWrite& write) {
  if (--write.writes_left == 0) std::exchange(write.done, nullptr)(write.decided);
}

void write_with_markers(LogCore& log, const std::shared_ptr<DecisionWrite>& write) {
  write->writes_left = 2;  // the decision, and this function
  const auto on_decided = [write](const Status& status) {
    write->decided = status;
    finish_write(*write);
  };
  if (!append_in_order(log, std::move(write->record), write->logs, AppendSync::kNow, on_decided))
    return finish_write(*write);
  write->unmarked.emplace();
  for (const std::shared_ptr<LogCore>& partition : write->logs) {
    ++write->writes_left;
    write_marker(
        partition, write->marker, [&shard = log.shard(), write, &partition](const Status& status) {
          shard.dispatch([write, &partition, is_marked = status.ok()] {  // it may have moved
            if (!is_marked) write->unmarked->push_back(partition->name());
            finish_write(*write);
          });
        });
  }
  finish_write(*write);
}

void append_decision(LogCore& log, const std::shared_ptr<DecisionWrite>& write,
                     ShardAppend::Then done) {
  const bool is_shared = share_journal(log, write->logs);
  if (UnsyncedCommit* const unsynced = write->unsynced.get()) {
    const auto has_batches = [unsynced](const std::shared_ptr<LogCore>& partition) {
      return !unsynced->has_batches || unsynced->has_batches(*partition);
    };
    if (!is_shared || !std::ranges::all_of(write->logs, has_batches))
      return done(unsynced->refuse());
  }
  if (!is_shared)
    return ShardAppend::start(log, std::move(write->record), std::move(done), AppendSync::kNow);
  write->done = std::move(done);
  write_with_markers(log, write);
}

}  // namespace

Error UnsyncedCommit::refuse() {
  needs_sync = true;
  return make_error(ErrorCode::kBusy, "the transaction's batches have to be synced first");
}

void write_decision(const std::shared_ptr<LogCore>& log, std::shared_ptr<DecisionWrite> write,
                    ShardAppend::Then done) {
  log->route().dispatch([log, decision = std::move(write), then = std::move(done)]() mutable {
    append_decision(*log, decision, std::move(then));
  });
}

}  // namespace oncelog

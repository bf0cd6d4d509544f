// Appends a decision, with its markers if one journal orders them.
#include "txn/coordinator/decision_writer.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace oncelog {
namespace {

void write_with_markers(LogCore& log, const std::shared_ptr<DecisionWrite>& write,
                        const ShardAppend::Then& done) {
  struct Progress {
    std::size_t left = 2;  // the decision, and this function
    Status decided;
  };
  const auto progress = std::make_shared<Progress>();
  const auto finish_one = [progress, done] {
    if (--progress->left == 0) done(progress->decided);
  };
  const auto on_decided = [progress, finish_one](const Status& status) {
    progress->decided = status;
    finish_one();
  };
  if (!append_in_order(log, std::move(write->record), write->logs, AppendSync::kNow, on_decided))
    return finish_one();
  for (const std::shared_ptr<LogCore>& partition : write->logs) {
    ++progress->left;
    write_marker(partition, write->marker,
                 [&shard = log.shard(), write, partition, finish_one](const Status& status) {
                   shard.dispatch([write, partition, finish_one, status] {  // it may have moved
                     if (status.ok()) write->marked.push_back(partition->name());
                     finish_one();
                   });
                 });
  }
  finish_one();
}

void append_decision(LogCore& log, const std::shared_ptr<DecisionWrite>& write,
                     const ShardAppend::Then& done) {
  const bool is_shared = !write->logs.empty() && share_journal(log, write->logs);
  if (UnsyncedCommit* const unsynced = write->unsynced.get()) {
    const auto has_batches = [unsynced](const std::shared_ptr<LogCore>& partition) {
      return unsynced->has_batches(*partition);
    };
    if (!is_shared || !std::ranges::all_of(write->logs, has_batches))
      return done(unsynced->refuse());
  }
  if (is_shared) return write_with_markers(log, write, done);
  ShardAppend::start(log, std::move(write->record), done, AppendSync::kNow);
}

}  // namespace

Error UnsyncedCommit::refuse() {
  needs_sync = true;
  return make_error(ErrorCode::kBusy, "the transaction's batches have to be synced first");
}

void write_decision(const std::shared_ptr<LogCore>& log, std::shared_ptr<DecisionWrite> write,
                    ShardAppend::Then done) {
  log->route().dispatch([log, decision = std::move(write), then = std::move(done)] {
    append_decision(*log, decision, then);
  });
}

}  // namespace oncelog

// Coordinator appends that start on the log's shard.
#include "txn/log/shard_append.h"

namespace oncelog {

void ShardAppend::start(LogCore& log, Buffer bytes, Then then, AppendSync sync) {
  start_for_result(
      log, std::move(bytes),
      [done = std::move(then)](const Result<AppendResult>& outcome) { done(outcome.status()); },
      sync);
}

void ShardAppend::start_for_result(LogCore& log, Buffer bytes, ResultThen then, AppendSync sync) {
  auto append = std::make_unique<ShardAppend>(std::move(then));
  append->options.origin = AppendOrigin::kCoordinator;
  append->options.durability = Durability::kDurable;
  append->may_wait = true;
  append->defer_sync = sync == AppendSync::kDeferred;
  Status input = log.validate(std::move(bytes), *append);
  if (!input.ok()) {
    append.release()->complete(std::move(input).error());
    return;
  }
  log.append(*append.release());  // `complete` takes ownership back
}

void ShardAppend::complete(Result<AppendResult> outcome) {
  const std::unique_ptr<ShardAppend> self(this);
  then_(outcome);
}

}  // namespace oncelog

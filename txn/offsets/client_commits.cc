// Commits of offsets that a producer does not wait to become durable.
#include "txn/offsets/client_commits.h"

#include <utility>

#include "txn/log/append_together.h"

namespace oncelog {

OffsetsAppend::OffsetsAppend(const std::shared_ptr<OffsetLog>& log, const std::string& group,
                             const std::vector<GroupOffset>& offsets)
    : committing_(log, group),
      log_(*log),
      group_(group),
      offsets_(offsets),
      loads_(log->core()->loads()) {}

DeferredCommit OffsetsAppend::on_appended(const AppendResult& result) const {
  if (!result.durable) {
    OffsetLog::Unread unread{{}, result.last_offset + 1, loads_};
    for (const GroupOffset& offset : offsets_)
      unread.keys.emplace_back(group_, offset.partition);
    log_.add_unread(std::move(unread));
  }
  return {log(), loads_, result.durable};
}

Result<DeferredCommit> commit_deferred(OffsetStore& store, const std::string& group,
                                       const std::vector<GroupOffset>& offsets,
                                       const OffsetCommit& how) {
  ONCELOG_TRY_ASSIGN(OffsetsAppend::Batch batch, OffsetsAppend::encode(store, group, offsets, how));
  const OffsetsAppend commit(batch.log, group, offsets);
  const AppendOptions options{
      .origin = AppendOrigin::kCoordinator, .durability = Durability::kDurable, .guard = how.guard};
  std::vector<LogAppend> append;
  append.push_back({commit.log(), std::move(batch.bytes), options,
                    commit.log()->shard().is_control(), BatchLimit::kNone});
  const std::vector<Result<AppendResult>> results = append_together(std::move(append));
  ONCELOG_TRY(results.at(0).status());
  return commit.on_appended(*results.at(0));
}

}  // namespace oncelog

// Deletes the records that all named groups have consumed.
#include <algorithm>

#include "oncelog/backend.h"

#include "txn/client/assigned_partition.h"
#include "txn/client/prompt_removal.h"
#include "txn/offsets/client_commits.h"
#include "txn/records/internal_records.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/store_core.h"

namespace oncelog {
namespace {

/// The consumed bytes that each partition may keep. Many partitions share one budget.
double postponed_bytes_max(std::int32_t partitions) {
  constexpr double kTopicBytes = 16 << 20;
  return std::clamp<double>(kTopicBytes / partitions, 64 << 10, 4 << 20);
}

/// A deletion takes several flushes, so it waits until it covers a segment or `bytes_min`.
/// The shard's driver only.
bool is_worth_deleting(const LogCore& log, Offset start, Offset end, double bytes_min) {
  const auto list = log.view().segments();
  if (list == nullptr || list->segments.empty() || log.data_dir().reserve().is_full()) return true;
  const LogSegment& first = *list->segments.front();
  if (start < first.base_offset()) return end > start;  // in a bucket
  if (list->segments.size() > 1 && list->segments[1]->base_offset() <= end) return true;
  const Offset all = std::max<Offset>(1, first.next_offset() - first.base_offset());
  const double share = static_cast<double>(end - start) / static_cast<double>(all);
  return share * static_cast<double>(first.size()) >= bytes_min;
}

class ConsumedInput {
 public:
  explicit ConsumedInput(std::shared_ptr<StoreCore> store) : store_(std::move(store)) {}

  Status add_group(OffsetStore& offsets, const std::string& group) {
    ONCELOG_TRY_ASSIGN(groups_.emplace_back(), stored_offsets(offsets, group));
    ONCELOG_TRY_ASSIGN(const TopicPartition name, offsets.log_of(group));
    ONCELOG_TRY_ASSIGN(offset_logs_.emplace_back(), store_->find_log(name));
    return {};
  }

  Status delete_from(const std::shared_ptr<LogCore>& core, double bytes_min) const {
    Log log(core, store_);
    const LogOffsets offsets = log.offsets();
    const Offset end = consumed_end(log, offsets);
    if (end <= 0) return {};
    const auto is_due = [&] {
      return core->is_closed() || is_worth_deleting(*core, offsets.log_start, end, bytes_min);
    };
    ONCELOG_TRY_ASSIGN(const bool deletes, run_and_wait<bool>(core->route(), is_due));
    if (!deletes) return {};
    ONCELOG_TRY_ASSIGN(const bool matches, matches_fingerprints(core));
    if (!matches) return {};
    for (const std::shared_ptr<Log>& commits : offset_logs_) {
      const LogOffsets now = commits->offsets();
      if (now.durable_end < now.high_watermark) ONCELOG_TRY(commits->flush());
    }
    ONCELOG_TRY(log.delete_records(end));
    const auto drop = [&](const auto& done) { core->catch_up_on_retention(false, done); };
    ONCELOG_TRY(wait_for<std::size_t>(core->route(), drop));
    return remove_deleted_files_now(store_->shard().io().files(), log.directory());
  }

 private:
  /// -1 unless every group has a commit in the log's range.
  Offset consumed_end(const Log& log, const LogOffsets& offsets) const {
    const std::string topic_id = log.topic_id();
    Offset end = offsets.last_stable;
    for (const auto& group : groups_) {
      const auto found = group.find(log.name());
      if (found == group.end()) return kNoOffset;
      const StoredOffset& stored = found->second;
      if (stored.origin.kind != OffsetKind::kCommit) return kNoOffset;
      if (stored.offset < offsets.log_start ||
          stored.offset > std::max(offsets.log_end, offsets.high_watermark))
        return kNoOffset;
      if (!stored.topic_id.empty() && !topic_id.empty() && stored.topic_id != topic_id)
        return kNoOffset;
      end = std::min(end, stored.offset);
    }
    return end;
  }

  Result<bool> matches_fingerprints(const std::shared_ptr<LogCore>& core) const {
    const ConsumerOptions options;
    AssignedPartition reader(core, store_, options, [] {});
    for (const auto& group : groups_) {
      reader.resume_at(group.at(core->name()));
      ONCELOG_TRY_ASSIGN(const std::string divergence, reader.find_divergence());
      if (!divergence.empty()) return false;
    }
    return true;
  }

  const std::shared_ptr<StoreCore> store_;
  std::vector<std::map<TopicPartition, StoredOffset>> groups_;
  std::vector<std::shared_ptr<Log>> offset_logs_;
};

}  // namespace

Status Backend::delete_consumed(const std::string& topic,
                                const std::vector<std::string>& groups) const {
  if (store == nullptr || offsets == nullptr || is_replicated(*offsets)) {
    return make_error(ErrorCode::kInvalidArgument,
                      "delete_consumed requires a store, and an offset store without replication");
  }
  if (groups.empty())
    return make_error(ErrorCode::kInvalidArgument, "the list of groups is empty").at(topic);
  if (is_internal_topic(topic))
    return make_error(ErrorCode::kInvalidTopic, "cannot delete from an internal topic").at(topic);
  ONCELOG_TRY(check_not_in_callback());
  const std::shared_ptr<StoreCore>& core = StoreCore::of(*store);
  ONCELOG_TRY_ASSIGN(const std::int32_t count, core->partition_count(topic));
  std::vector<std::shared_ptr<LogCore>> logs;
  for (TopicPartition name{topic, 0}; name.partition < count; ++name.partition) {
    const StoreCore::Presence found = core->find(name);
    if (!found.exists) continue;
    if (found.open == nullptr)
      return make_error(ErrorCode::kNotOpen, "the log is not open").at(to_string(name));
    if (found.open->options().cleanup_compact) {
      return make_error(
                 ErrorCode::kPolicyViolation,
                 "cleanup.policy includes compact, so consumed records can still be current values")
          .at(to_string(name));
    }
    logs.push_back(found.open);
  }
  ConsumedInput input(core);
  for (const std::string& group : groups)
    ONCELOG_TRY(input.add_group(*offsets, group));
  Status first;
  for (const std::shared_ptr<LogCore>& log : logs) {
    const Status deleted = input.delete_from(log, postponed_bytes_max(count));
    if (first.ok()) first = deleted;
  }
  return first;
}

}  // namespace oncelog

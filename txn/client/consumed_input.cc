// Deletes the records that all the given groups have consumed.
#include <algorithm>

#include "oncelog/backend.h"
#include "oncelog/consumer.h"

#include "txn/client/assigned_partition.h"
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

/// Where the groups are in one log.
struct Consumption {
  Offset end = 0;            ///< the lowest position of those that have one
  Offset committed_end = 0;  ///< the same, but an initial offset counts as the log start
  bool is_complete = true;   ///< every group has a position
  std::vector<std::string> without_offset = {};
};

class ConsumedInput {
 public:
  explicit ConsumedInput(const Backend& backend)
      : backend_(backend), store_(StoreCore::of(*backend.store)) {}

  Status add_group(const std::string& group) {
    ONCELOG_TRY_ASSIGN(groups_[group], stored_offsets(*backend_.offsets, group));
    ONCELOG_TRY_ASSIGN(const TopicPartition name, backend_.offsets->log_of(group));
    ONCELOG_TRY_ASSIGN(offset_logs_.emplace_back(), store_->find_log(name));
    return {};
  }

  Status delete_from(const std::shared_ptr<LogCore>& core, double bytes_min) const {
    Log log(core, store_);
    const LogOffsets offsets = log.offsets();
    const Consumption consumed = find_consumption(log, offsets);
    const auto is_due = [&](Offset end) -> Result<bool> {
      if (end <= 0) return false;
      return run_and_wait<bool>(core->route(), [&] {
        return core->is_closed() || is_worth_deleting(*core, offsets.log_start, end, bytes_min);
      });
    };
    ONCELOG_TRY_ASSIGN(bool deletes, is_due(consumed.end));
    if (!deletes) return {};
    if (!consumed.is_complete) {
      if (consumed.end > offsets.log_start) warn_of(*core, consumed.without_offset);
      return {};
    }
    Offset end = consumed.end;
    if (consumed.committed_end < end) {
      ONCELOG_TRY_ASSIGN(end, first_committed_offset(core, offsets.log_start, end));
      ONCELOG_TRY_ASSIGN(deletes, is_due(end));
      if (!deletes) return {};
    }
    ONCELOG_TRY_ASSIGN(const bool matches, matches_fingerprints(core));
    if (!matches) return {};
    for (const std::shared_ptr<Log>& commits : offset_logs_) {
      const LogOffsets now = commits->offsets();
      if (now.durable_end < now.high_watermark) ONCELOG_TRY(commits->flush());
    }
    ONCELOG_TRY(log.delete_records(end));
    const auto drop = [&](const auto& done) { core->catch_up_on_retention(false, done); };
    ONCELOG_TRY(wait_for<std::size_t>(core->route(), drop));
    return wait_for_status(core->route(),
                           [&](const Done& done) { core->remove_deleted_files(done); });
  }

 private:
  Consumption find_consumption(const Log& log, const LogOffsets& offsets) const {
    const std::string topic_id = log.topic_id();
    const auto is_in_log = [&](const StoredOffset& stored) {
      return stored.offset >= offsets.log_start &&
             stored.offset <= std::max(offsets.log_end, offsets.high_watermark) &&
             (stored.topic_id.empty() || topic_id.empty() || stored.topic_id == topic_id);
    };
    Consumption consumed{offsets.last_stable, offsets.last_stable};
    for (const auto& [group, stored] : groups_) {
      const auto found = stored.find(log.name());
      if (found != stored.end() && found->second.origin.kind == OffsetKind::kProvisional) {
        consumed.is_complete = false;  // its consumer has opened, and is about to read
      } else if (found == stored.end() || !is_in_log(found->second)) {
        consumed.is_complete = false;
        consumed.without_offset.push_back(group);
      } else {
        const bool is_commit = found->second.origin.kind == OffsetKind::kCommit;
        consumed.end = std::min(consumed.end, found->second.offset);
        consumed.committed_end =
            std::min(consumed.committed_end, is_commit ? found->second.offset : offsets.log_start);
      }
    }
    return consumed;
  }

  void warn_of(const LogCore& log, const std::vector<std::string>& groups) const {
    for (const std::string& group : groups) {
      if (!store_->clients().add_blocking_group(log.name().topic, group)) continue;
      log.notify(StoreEvent::Kind::kWarning,
                 "delete_consumed keeps the input, because the group \"" + group +
                     "\" has no offset in this log; start its consumer, or correct the list of "
                     "groups");
    }
  }

  /// At most `end`. An initial offset, such as that of kLatest, has not consumed what it skips.
  /// An idle partition can stay in that state for many calls, so the store remembers the result.
  Result<Offset> first_committed_offset(const std::shared_ptr<LogCore>& core, Offset start,
                                        Offset end) const {
    const std::uint64_t generation = core->view().generation();
    const ProtectedRecord known = store_->clients().protected_record(core->name());
    if (known.log.lock() == core && known.generation == generation && known.offset >= start)
      return std::min(end, known.offset);
    ONCELOG_TRY_ASSIGN(
        const auto reader,
        Consumer::open(backend_, {core->name()}, {.bytes_max = 16 << 10, .records_max = 1}));
    ONCELOG_TRY_ASSIGN(const auto records, reader->poll());
    if (records.empty()) return std::min(end, reader->positions().at(0).offset);
    const Offset first = records.front().record.offset;
    store_->clients().set_protected_record(core->name(), {core, generation, first});
    return std::min(end, first);
  }

  Result<bool> matches_fingerprints(const std::shared_ptr<LogCore>& core) const {
    const ConsumerOptions options;
    AssignedPartition reader(core, store_, options, [] {});
    for (const auto& [group, stored] : groups_) {
      reader.resume_at(stored.at(core->name()));
      ONCELOG_TRY_ASSIGN(const std::string divergence, reader.find_divergence());
      if (!divergence.empty()) return false;
    }
    return true;
  }

  const Backend& backend_;
  const std::shared_ptr<StoreCore> store_;
  std::map<std::string, std::map<TopicPartition, StoredOffset>> groups_;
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
  ConsumedInput input(*this);
  for (const std::string& group : groups)
    ONCELOG_TRY(input.add_group(group));
  Status first;
  for (const std::shared_ptr<LogCore>& log : logs) {
    const Status deleted = input.delete_from(log, postponed_bytes_max(count));
    if (first.ok()) first = deleted;
  }
  return first;
}

}  // namespace oncelog

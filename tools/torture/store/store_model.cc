// The transitions of the model, and its comparison with a store.
#include "tools/torture/store/store_model.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace oncelog::torture::store_level {
namespace {

using Finding = std::optional<Violation>;

constexpr RecordId kAnyRecord = UINT32_MAX;

Violation finding(Invariant invariant, std::string what) {
  return {invariant, 0, std::move(what)};
}

std::string name_of(RecordId id, Offset offset) {
  return "record " + std::to_string(id) + " at offset " + std::to_string(offset);
}

/// Records evidence of a transaction's outcome. False if it contradicts what is known.
bool record_outcome(Outcomes& outcomes, TransactionId transaction, bool committed) {
  if (transaction == kNoTransaction) return true;
  const Outcome seen = committed ? Outcome::kCommitted : Outcome::kNotCommitted;
  if (outcomes[transaction] == Outcome::kInDoubt) outcomes[transaction] = seen;
  return outcomes[transaction] == seen;
}

Finding check_missing(const ModelRecord& record, bool has_successor, Outcomes& outcomes) {
  if (record.removable) return {};
  const auto missing = [&](Invariant invariant, const char* why) {
    return finding(invariant, name_of(record.id, record.offset) + " is missing" + why);
  };
  if (record.survives != Survives::kNothing) return missing(Invariant::kAcknowledgedLost, "");
  if (record.acknowledged && has_successor) return missing(Invariant::kHole, ", unlike later ones");
  if (!record_outcome(outcomes, record.transaction, false))
    return missing(Invariant::kTransactionSplit, " from a committed transaction");
  return {};
}

Finding check_present(const ModelRecord& record, const ObservedRecord& seen, Outcomes& outcomes) {
  const bool moved = record.offset != kNoOffset && record.offset != seen.offset;
  const bool transactional = seen.verdict != BatchVerdict::kNonTransactional;
  if (moved || record.value_bytes != seen.value_bytes ||
      transactional != record.is_transactional()) {
    return finding(Invariant::kValueChanged, name_of(seen.id, seen.offset) +
                                                 " differs from its append at offset " +
                                                 std::to_string(record.offset));
  }
  const bool committed = seen.verdict == BatchVerdict::kCommitted;
  if (!transactional || seen.verdict == BatchVerdict::kOpen) return {};
  if (record.batch ? record.batch->commits == committed
                   : record_outcome(outcomes, record.transaction, committed))
    return {};
  return finding(committed ? Invariant::kAbortedVisible : Invariant::kTransactionSplit,
                 name_of(seen.id, seen.offset) + (committed ? " is committed" : " is aborted") +
                     ", unlike its transaction");
}

Finding check_bounds(const Incarnation& log, const ObservedLog& observed) {
  if (observed.start < log.start_min) {
    return finding(Invariant::kWatermarkBack, "the log starts at " +
                                                  std::to_string(observed.start) + ", below " +
                                                  std::to_string(log.start_min));
  }
  if (log.end && observed.end != *log.end) {
    return finding(Invariant::kAcknowledgedLost, "the copy ends at " +
                                                     std::to_string(observed.end) + " instead of " +
                                                     std::to_string(*log.end));
  }
  if (log.directory.empty() || log.directory == observed.directory) return {};
  return finding(Invariant::kWrongDirectory,
                 "the log is in " + observed.directory + " instead of " + log.directory);
}

/// Moves each sent record behind those that were allowed to overtake it, and did.
void place_sent_records(std::vector<ModelRecord>& records, const ObservedLog& observed) {
  const auto place_of = [&observed](const ModelRecord& record) {
    return std::ranges::find(observed.records, record.id, &ObservedRecord::id);
  };
  // A partial read cannot place the sent records before the first one that it sees.
  const auto first = std::ranges::find_if(records, [&](const ModelRecord& record) {
    return record.may_follow &&
           (observed.read_from <= observed.start || place_of(record) != observed.records.end());
  });
  for (auto sent = records.end(); sent != first;) {
    const std::optional<RecordId> limit = (--sent)->may_follow;
    if (!limit) continue;
    const auto place = place_of(*sent);  // the end, if it is still to be sent again
    auto last = sent;
    for (auto other = sent + 1; other != records.end(); ++other) {
      if (other->may_follow || other->id > *limit) break;
      if (place_of(*other) < place) last = other;
    }
    std::rotate(sent, sent + 1, last + 1);
  }
}

bool is_same(const ModelRecord& record, const ObservedRecord& seen) {
  if (seen.id != 0) return record.id == seen.id;
  return record.value_bytes == 0 && record.offset == seen.offset && !record.is_marker();
}

/// Whether the log may hold the record although the observation cannot show it.
bool is_unread(const ModelRecord& record, const ObservedLog& observed) {
  if (record.offset == kNoOffset) return observed.read_from > observed.start;
  return record.offset >= observed.start &&
         record.offset < (record.is_marker() ? observed.end : observed.read_from);
}

bool is_removable(const ModelRecord& record, const ObservedLog& observed) {
  if (record.removable || !record.replaceable_by) return record.removable;
  const auto sent =
      std::ranges::find(observed.records, *record.replaceable_by, &ObservedRecord::id);
  return sent != observed.records.end() && sent->offset > record.offset &&
         sent->verdict != BatchVerdict::kAborted && sent->verdict != BatchVerdict::kOpen;
}

void confirm(ModelRecord& record) {
  record.acknowledged = true;
  record.may_follow.reset();
  record.survives = std::max(record.survives, Survives::kKill);
}

/// Only the log's end is known, which decides only the fate of a `Batch`. The offset of another
/// record may be uncertain, or may have gone to a marker after a power loss.
ModelRecord assume_kept(ModelRecord record) {
  if (record.batch) confirm(record);
  if (record.survives == Survives::kNothing) record.acknowledged = false;
  return record;
}

/// The observed records must be a subsequence of the model's that omits no required one.
Finding narrow(Incarnation& log, const ObservedLog& observed, Outcomes& outcomes) {
  std::vector<ModelRecord> remaining;
  auto seen = observed.records.begin();
  for (const ObservedRecord& one : observed.records) {
    if (one.id == 0 ||
        std::ranges::find(log.records, one.id, &ModelRecord::id) != log.records.end())
      continue;
    return finding(Invariant::kCameBack,
                   name_of(one.id, one.offset) + " was removed or belongs to another log");
  }
  place_sent_records(log.records, observed);
  for (ModelRecord& record : log.records) {
    record.removable = is_removable(record, observed);
    const bool has_more = seen != observed.records.end();
    if (has_more && is_same(record, *seen)) {
      if (Finding found = check_present(record, *seen, outcomes)) return found;
      record.offset = seen++->offset;
      confirm(record);
      remaining.push_back(record);
    } else if (is_unread(record, observed)) {
      remaining.push_back(assume_kept(record));
    } else {
      if (Finding found = check_missing(record, has_more, outcomes)) return found;
      if (record.batch ? record.offset < observed.end : record.removable)
        remaining.push_back(record);
    }
  }
  if (seen != observed.records.end()) {
    return finding(Invariant::kValueChanged,
                   name_of(seen->id, seen->offset) + " is repeated or out of order");
  }
  if (Finding found = check_bounds(log, observed)) return found;
  log.records = std::move(remaining);
  log.topic_id = observed.topic_id;
  return {};
}

/// For each record, whether it is in a `Batch` of a transaction that has no marker yet.
std::vector<bool> find_undecided(const std::vector<ModelRecord>& records) {
  std::vector<bool> is_undecided(records.size());
  std::set<ProducerId> decided;
  for (std::size_t i = records.size(); i-- > 0;) {
    if (!records[i].batch || !records[i].is_transactional()) continue;
    const ProducerId producer = records[i].batch->header.producer_id;
    if (records[i].is_marker()) decided.insert(producer);
    is_undecided[i] = !decided.contains(producer);
  }
  return is_undecided;
}

/// Notes the records that a sent record replaces if they have overtaken it.
void note_replaceable(std::vector<ModelRecord>& records, const Outcomes& outcomes) {
  for (auto sent = records.begin(); sent != records.end(); ++sent) {
    const std::optional<RecordId> limit = sent->may_follow;
    if (!limit || sent->outcome(outcomes) == Outcome::kNotCommitted) continue;
    for (auto other = sent + 1; other != records.end() && other->id <= *limit; ++other) {
      if (!other->may_follow && other->offset != kNoOffset && other->key == sent->key)
        other->replaceable_by = sent->id;
    }
  }
}

}  // namespace

void Incarnation::begin_send(RecordId id) {
  const auto record = std::ranges::find(records, id, &ModelRecord::id);
  if (record != records.end()) record->may_follow = kAnyRecord;
}

void Incarnation::settle_sends() {
  for (ModelRecord& record : records) {
    if (record.may_follow == kAnyRecord) record.may_follow = records.back().id;
  }
}

void Incarnation::acknowledge(RecordId id, Offset offset, bool durable) {
  const auto record = std::ranges::find(records, id, &ModelRecord::id);
  if (record == records.end()) return;
  record->offset = offset;
  record->acknowledged = true;
  record->survives = std::max(record->survives, Survives::kKill);
  for (auto earlier = records.begin(); durable && earlier <= record; ++earlier) {
    if (earlier->survives == Survives::kKill) earlier->survives = Survives::kPowerLoss;
  }
}

void Incarnation::sync(Offset below) {
  for (ModelRecord& record : records) {
    if (record.offset < below && record.survives == Survives::kKill)
      record.survives = Survives::kPowerLoss;
  }
}

void Incarnation::begin_truncation(Offset offset) {
  start_min = 0;  // truncating inside a gap can lower the log start offset
  for (ModelRecord& record : records) {
    if (record.offset >= offset) record.survives = Survives::kNothing;
  }
}

void Incarnation::end_truncation(Offset offset) {
  std::erase_if(records, [&](const ModelRecord& record) { return record.offset >= offset; });
}

void Incarnation::allow_removal_below(Offset offset) {
  for (ModelRecord& record : records)
    record.removable = record.removable || record.offset < offset;
}

void Incarnation::store_settings(const LogOptions& options, bool is_certain) {
  if (is_certain) settings.clear();
  if (is_certain || !settings.empty()) settings.push_back(options);
}

Outcome ModelRecord::outcome(const Outcomes& outcomes) const {
  if (transaction != kNoTransaction) return outcomes[transaction];
  return is_transactional() && !batch->commits ? Outcome::kNotCommitted : Outcome::kCommitted;
}

void Incarnation::allow_compaction(const Outcomes& outcomes) {
  const std::vector<bool> is_undecided = find_undecided(records);
  std::set<std::uint32_t> later_keys;
  for (std::size_t i = records.size(); i-- > 0;) {
    ModelRecord& record = records[i];
    const Outcome outcome = record.outcome(outcomes);
    if (outcome != Outcome::kCommitted || record.value_bytes == 0 ||
        later_keys.contains(record.key))
      record.removable = true;
    if (outcome != Outcome::kNotCommitted && !is_undecided[i] && !record.is_marker())
      later_keys.insert(record.key);
  }
  note_replaceable(records, outcomes);
}

void Incarnation::allow_retention(const LogOptions& options, TimestampMs now_ms) {
  std::int64_t later_bytes = 0;
  for (std::size_t i = records.size(); i-- > 0;) {
    ModelRecord& record = records[i];
    if ((options.retention_ms >= 0 && now_ms - record.time_ms > options.retention_ms) ||
        (options.retention_bytes >= 0 && later_bytes >= options.retention_bytes))
      record.removable = true;
    if (!record.batch) {
      later_bytes += static_cast<std::int64_t>(record.value_bytes + kBatchOverheadBytes);
    } else if (record.offset == record.batch->header.base_offset) {
      later_bytes += std::ssize(record.batch->bytes);
    }
  }
}

void NameModel::lose_power() {
  for (Incarnation& log : candidates) {
    for (ModelRecord& record : log.records) {
      if (record.survives == Survives::kKill) record.survives = Survives::kNothing;
    }
  }
}

std::optional<Violation> reconcile(NameModel& name, const ObservedLog& observed,
                                   Outcomes& outcomes) {
  Finding first;
  for (auto candidate = name.candidates.rbegin(); candidate != name.candidates.rend();
       ++candidate) {
    if (candidate->topic_id && *candidate->topic_id != observed.topic_id) continue;
    Incarnation log = *candidate;
    Outcomes narrowed = outcomes;
    if (Finding found = narrow(log, observed, narrowed)) {
      if (!first) first = std::move(found);
      continue;
    }
    outcomes = std::move(narrowed);
    name = {{std::move(log)}, false};
    return {};
  }
  if (first) return first;
  const std::string found = "topic id '" + observed.topic_id + "' and " +
                            std::to_string(observed.records.size()) + " records in " +
                            observed.directory;
  if (name.may_be_absent) return finding(Invariant::kCameBack, "a deleted log has " + found);
  return finding(Invariant::kAcknowledgedLost, "the log was replaced by one with " + found);
}

std::optional<Violation> check_settings(const NameModel& name, const Result<LogOptions>& stored) {
  const auto violation = [](std::string what) {
    Violation found;
    found.invariant = Invariant::kAcknowledgedLost;
    found.what = std::move(what);
    return found;
  };
  if (!stored.ok() && stored.error().code == ErrorCode::kDamaged)
    return violation(to_string(stored.error()));
  if (!stored.ok() || name.candidates.empty()) return std::nullopt;  // opening it shows the rest
  const auto is_stored = [&stored, config = stored_config(*stored)](const LogOptions& options) {
    return stored_config(options) == config && options.user_data == stored->user_data;
  };
  for (const Incarnation& log : name.candidates) {
    if (log.settings.empty() || std::ranges::any_of(log.settings, is_stored)) return std::nullopt;
  }
  std::string found;
  const auto last = stored_config(name.candidates.back().settings.back());
  for (const auto& setting : stored_config(*stored)) {
    if (std::ranges::find(last, setting) == last.end())
      found += ' ' + setting.first + '=' + setting.second;
  }
  return violation("the stored settings are not those that were last set:" + found);
}

std::optional<Violation> reconcile_absent(NameModel& name) {
  if (!name.may_be_absent) return finding(Invariant::kAcknowledgedLost, "the log does not exist");
  name = {};
  return {};
}

std::optional<Violation> reconcile(Register& writes, std::int64_t observed, Outcomes& outcomes) {
  if (writes.empty()) writes.push_back({.acknowledged = true});
  // The newest write that took effect wins.
  for (auto write = writes.rbegin(); write != writes.rend(); ++write) {
    if (write->value == observed) {
      if (!record_outcome(outcomes, write->transaction, true)) {
        return finding(Invariant::kAbortedVisible,
                       "the group has value " + std::to_string(observed) + " of an aborted commit");
      }
      writes = {{observed, kNoTransaction, true}};
      return {};
    }
    const bool is_plain = write->transaction == kNoTransaction;
    if (!write->acknowledged || (!is_plain && record_outcome(outcomes, write->transaction, false)))
      continue;
    return finding(is_plain ? Invariant::kAcknowledgedLost : Invariant::kTransactionSplit,
                   "the group has value " + std::to_string(observed) + " instead of " +
                       std::to_string(write->value));
  }
  return finding(Invariant::kValueChanged, "the group has value " + std::to_string(observed));
}

std::optional<Violation> check_shown(const Incarnation& log, const ObservedLog& reading,
                                     const Outcomes& outcomes) {
  const std::vector<bool> is_undecided = find_undecided(log.records);
  Offset previous = kNoOffset;
  for (const ObservedRecord& seen : reading.records) {
    const auto wrong = [&seen](Invariant invariant, const char* what) {
      return finding(invariant, name_of(seen.id, seen.offset) + what);
    };
    const auto record = std::ranges::find_if(
        log.records, [&seen](const ModelRecord& one) { return is_same(one, seen); });
    if (record == log.records.end() || record->value_bytes != seen.value_bytes ||
        (record->offset != kNoOffset && record->offset != seen.offset))
      return wrong(Invariant::kValueChanged, " was not appended there");
    if (std::exchange(previous, seen.offset) >= seen.offset)
      return wrong(Invariant::kValueChanged, " is repeated or out of order");
    if (record->batch && seen.leader_epoch &&
        *seen.leader_epoch != record->batch->header.leader_epoch)
      return wrong(Invariant::kValueChanged, " has another leader epoch");
    if (record->outcome(outcomes) == Outcome::kNotCommitted ||
        is_undecided[static_cast<std::size_t>(record - log.records.begin())])
      return wrong(Invariant::kAbortedVisible, " is shown but not committed");
  }
  return {};
}

std::optional<Violation> check_complete(const Incarnation& log, const ObservedLog& reading,
                                        const Outcomes& outcomes) {
  std::map<std::uint32_t, const ModelRecord*> values;  // by key, as a consumer holds them so far
  for (const ModelRecord& record : log.records) {
    if (record.offset < reading.read_from || record.offset >= reading.end || record.is_marker() ||
        record.survives == Survives::kNothing || record.outcome(outcomes) != Outcome::kCommitted)
      continue;
    const auto seen =
        std::ranges::lower_bound(reading.records, record.offset, {}, &ObservedRecord::offset);
    const bool is_shown = seen != reading.records.end() && is_same(record, *seen);
    if (is_shown || reading.unreadable.contains(record.offset)) {
      values[record.key] = is_shown && record.value_bytes > 0 ? &record : nullptr;
    } else if (!is_removable(record, reading)) {
      return finding(Invariant::kAcknowledgedLost,
                     name_of(record.id, record.offset) + " is committed but missing");
    } else if (const ModelRecord* const value = values[record.key];
               value != nullptr && record.value_bytes == 0) {
      return finding(Invariant::kCameBack, name_of(value->id, value->offset) +
                                               " outlived its tombstone at " +
                                               std::to_string(record.offset));
    }
  }
  return {};
}

}  // namespace oncelog::torture::store_level

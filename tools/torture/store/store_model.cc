// The transitions of the model, and its comparison with a store.
#include "tools/torture/store/store_model.h"

#include <algorithm>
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
      transactional != (record.transaction != kNoTransaction)) {
    return finding(Invariant::kValueChanged, name_of(seen.id, seen.offset) +
                                                 " differs from its append at offset " +
                                                 std::to_string(record.offset));
  }
  const bool committed = seen.verdict == BatchVerdict::kCommitted;
  if (seen.verdict == BatchVerdict::kOpen ||
      record_outcome(outcomes, record.transaction, committed))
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
  for (auto sent = records.end(); sent != records.begin();) {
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

/// The observed records must be a subsequence of the model's that omits no required one.
Finding narrow(Incarnation& log, const ObservedLog& observed, Outcomes& outcomes) {
  std::vector<ModelRecord> remaining;
  auto seen = observed.records.begin();
  for (const ObservedRecord& one : observed.records) {
    if (std::ranges::count(log.records, one.id, &ModelRecord::id) > 0) continue;
    return finding(Invariant::kCameBack,
                   name_of(one.id, one.offset) + " was removed or belongs to another log");
  }
  place_sent_records(log.records, observed);
  for (ModelRecord record : log.records) {
    const bool has_more = seen != observed.records.end();
    if (!has_more || seen->id != record.id) {
      if (Finding found = check_missing(record, has_more, outcomes)) return found;
      if (record.removable) remaining.push_back(record);
      continue;
    }
    if (Finding found = check_present(record, *seen, outcomes)) return found;
    record.offset = seen++->offset;
    record.acknowledged = true;
    record.may_follow.reset();
    record.survives = std::max(record.survives, Survives::kKill);
    remaining.push_back(record);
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
  record->survives = Survives::kKill;
  for (auto earlier = records.begin(); durable && earlier <= record; ++earlier) {
    if (earlier->survives == Survives::kKill) earlier->survives = Survives::kPowerLoss;
  }
}

void Incarnation::sync() {
  for (ModelRecord& record : records) {
    if (record.survives == Survives::kKill) record.survives = Survives::kPowerLoss;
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

void Incarnation::allow_compaction(const Outcomes& outcomes) {
  std::set<std::uint32_t> later_keys;
  for (std::size_t i = records.size(); i-- > 0;) {
    ModelRecord& record = records[i];
    const Outcome outcome =
        record.transaction == kNoTransaction ? Outcome::kCommitted : outcomes[record.transaction];
    if (outcome != Outcome::kCommitted || later_keys.contains(record.key)) record.removable = true;
    if (outcome != Outcome::kNotCommitted) later_keys.insert(record.key);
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
  const auto is_stored = [config = stored_config(*stored)](const LogOptions& options) {
    return stored_config(options) == config;
  };
  for (const Incarnation& log : name.candidates) {
    if (log.settings.empty() || std::ranges::any_of(log.settings, is_stored)) return std::nullopt;
  }
  return violation("the stored settings are not those that were last set");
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

}  // namespace oncelog::torture::store_level

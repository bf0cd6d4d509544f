// Compares a reading with each state of the model.
#include "tools/torture/store/timeline.h"

#include <algorithm>
#include <string>
#include <utility>

namespace oncelog::torture::store_level {
namespace {

const ModelRecord* find_model_record(const NameModel& name, RecordId id) {
  for (const Incarnation& log : name.candidates) {
    const auto found = std::ranges::find(log.records, id, &ModelRecord::id);
    if (found != log.records.end()) return &*found;
  }
  return nullptr;
}

}  // namespace

bool Timeline::may_be_absent() const {
  return std::ranges::any_of(states_, [](const State& state) { return state.name.may_be_absent; });
}

/// Whether a read of the first state had to return the record.
bool Timeline::was_due(RecordId id, const Reading& reading) const {
  const State& first = states_.front();
  const ModelRecord* const record = find_model_record(first.name, id);
  if (record == nullptr || record->removable || record->is_marker() ||
      record->survives == Survives::kNothing)
    return false;
  if (!reading.last_stable) return true;
  return record->offset != kNoOffset && record->offset < *reading.last_stable &&
         record->outcome(first.outcomes) == Outcome::kCommitted;
}

std::optional<Violation> Timeline::compare(Incarnation log, const Reading& reading) const {
  ObservedLog observed{.start = reading.start, .records = reading.records};
  Outcomes outcomes = states_.back().outcomes;
  for (ModelRecord& record : log.records) {
    const bool is_plain = !record.is_transactional();
    if (!was_due(record.id, reading)) {
      record.survives = Survives::kNothing;
      record.removable = record.removable || !is_plain;
    }
    const auto seen =
        record.value_bytes == 0
            ? std::ranges::find(observed.records, record.offset, &ObservedRecord::offset)
            : std::ranges::find(observed.records, record.id, &ObservedRecord::id);
    if (seen == observed.records.end()) continue;
    // A reading of uncommitted records does not show their outcomes, so they come from the model.
    const bool may_be_committed = record.outcome(outcomes) != Outcome::kNotCommitted;
    seen->verdict =
        reading.last_stable || may_be_committed ? BatchVerdict::kCommitted : BatchVerdict::kOpen;
    if (is_plain) seen->verdict = BatchVerdict::kNonTransactional;
  }
  for (const State& state : states_) {
    for (const Incarnation& other : state.name.candidates)
      log.start_min = std::min(log.start_min, other.start_min);
  }
  log.topic_id.reset();
  log.directory.clear();
  NameModel name{{std::move(log)}, false};
  return reconcile(name, observed, outcomes);
}

/// Compaction removes a record only for a later one with its key, which the reading must then have.
std::optional<Violation> Timeline::check_keys(const Reading& reading) const {
  if (may_be_absent() || reading.last_stable) return std::nullopt;
  const NameModel& last = states_.back().name;
  for (const State& state : states_) {
    for (const ModelRecord& record : state.name.candidates.back().records) {
      const ModelRecord* const now = find_model_record(last, record.id);
      if (now == nullptr || now->survives < record.survives) return std::nullopt;  // truncated
    }
  }
  for (const ModelRecord& record : states_.front().name.candidates.back().records) {
    const auto has_key = [&](const ObservedRecord& seen) {
      const ModelRecord* const other = find_model_record(last, seen.id);
      return other != nullptr && other->key == record.key && seen.offset >= record.offset;
    };
    // The key of a `Batch` may have a tombstone.
    if (record.batch || record.transaction != kNoTransaction || record.offset < reading.start ||
        !was_due(record.id, reading) || std::ranges::any_of(reading.records, has_key))
      continue;
    return Violation{Invariant::kAcknowledgedLost, 0,
                     "the key of record " + std::to_string(record.id) + " at offset " +
                         std::to_string(record.offset) + " is missing"};
  }
  return std::nullopt;
}

std::optional<Violation> Timeline::check(const Reading& reading) const {
  std::optional<Violation> finding = Violation{Invariant::kCameBack, 0, "the log was deleted"};
  for (const State& state : states_) {
    for (const Incarnation& log : state.name.candidates) {
      finding = compare(log, reading);
      if (!finding) return check_keys(reading);
    }
  }
  return finding;
}

}  // namespace oncelog::torture::store_level

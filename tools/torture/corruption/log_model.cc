// Derives the outcomes of transactions and the effect of compaction from the entries.
#include "tools/torture/corruption/log_model.h"

#include <algorithm>
#include <map>
#include <utility>

namespace oncelog::torture::corruption {
namespace {

Violation violation_at(Invariant invariant, Offset offset, const std::string& what) {
  return {invariant, 0, "offset " + std::to_string(offset) + ' ' + what};
}

}  // namespace

void LogModel::submit(std::vector<Entry> batch) {
  batch.front().starts_batch = true;
  for (Entry& entry : batch) {
    entry.offset = end_++;
    entries_.push_back(std::move(entry));
  }
}

void LogModel::begin_truncation(Offset offset) {
  const std::vector<bool> is_obsolete = obsolete(outcomes());
  for (std::size_t i = 0; i < entries_.size(); ++i)
    entries_[i].may_be_compacted = is_obsolete[i];
  certain_end_ = std::min(certain_end_, offset);
}

void LogModel::allow_start(Offset offset) {
  start_max_ = std::max(start_max_, offset);
}

std::optional<Violation> LogModel::settle(Offset log_end) {
  if (log_end > std::max(end_, start_max_)) {
    return violation_at(Invariant::kCameBack, log_end,
                        "is the log end, but the last write ended at " + std::to_string(end_));
  }
  for (; !entries_.empty() && entries_.back().offset >= log_end; entries_.pop_back()) {
    const Entry& last = entries_.back();
    const bool may_be_missing =
        last.offset >= certain_end_ || last.may_be_compacted || last.offset < start_max_;
    if (may_be_missing) continue;
    return violation_at(Invariant::kAcknowledgedLost, last.offset,
                        "was acknowledged, but the log ends at " + std::to_string(log_end));
  }
  end_ = certain_end_ = log_end;
  return std::nullopt;
}

std::vector<Offset> LogModel::batch_offsets(Offset from) const {
  std::vector<Offset> offsets;
  for (const Entry& entry : entries_) {
    if (entry.starts_batch && entry.offset >= from) offsets.push_back(entry.offset);
  }
  return offsets;
}

std::vector<LogModel::Outcome> LogModel::outcomes() const {
  std::vector<Outcome> outcome(entries_.size());
  std::map<ProducerId, Outcome> next_marker{{kNoProducerId, Outcome::kCommitted}};
  for (std::size_t i = entries_.size(); i-- > 0;) {
    const Entry& entry = entries_[i];
    Outcome& next = next_marker.try_emplace(entry.producer, Outcome::kOpen).first->second;
    if (entry.kind != Entry::Kind::kRecord)
      next = entry.kind == Entry::Kind::kCommit ? Outcome::kCommitted : Outcome::kAborted;
    outcome[i] = next;
  }
  return outcome;
}

/// The entries that compaction may remove: markers, tombstones, and aborted or replaced records.
std::vector<bool> LogModel::obsolete(const std::vector<Outcome>& outcome) const {
  std::vector<bool> is_obsolete(entries_.size());
  std::set<std::string> later_keys;
  for (std::size_t i = entries_.size(); is_compacted_ && i-- > 0;) {
    const Entry& entry = entries_[i];
    is_obsolete[i] = entry.may_be_compacted || !entry.value || outcome[i] == Outcome::kAborted ||
                     later_keys.contains(entry.key);
    if (outcome[i] == Outcome::kCommitted) later_keys.insert(entry.key);
  }
  return is_obsolete;
}

std::optional<Violation> LogModel::check_shown(const Reading& reading) const {
  const std::vector<Outcome> outcome = outcomes();
  for (const Entry& shown : reading.records) {
    const auto entry = std::ranges::lower_bound(entries_, shown.offset, {}, &Entry::offset);
    if (entry == entries_.end() || entry->offset != shown.offset || entry->key != shown.key ||
        entry->value != shown.value)
      return violation_at(Invariant::kValueChanged, shown.offset, "has another record");
    if (entry->leader_epoch != shown.leader_epoch) {
      return violation_at(Invariant::kValueChanged, shown.offset,
                          "has leader epoch " + std::to_string(shown.leader_epoch) + ", not " +
                              std::to_string(entry->leader_epoch));
    }
    if (outcome[static_cast<std::size_t>(entry - entries_.begin())] != Outcome::kCommitted)
      return violation_at(Invariant::kAbortedVisible, shown.offset, "is shown but not committed");
  }
  return std::nullopt;
}

std::optional<Violation> LogModel::check_complete(const Reading& reading) const {
  if (reading.start > start_max_)
    return violation_at(Invariant::kAcknowledgedLost, reading.start, "became the log start");
  const std::vector<Outcome> outcome = outcomes();
  const std::vector<bool> is_obsolete = obsolete(outcome);
  std::map<std::string, Offset> shown_values;  // the keys that a consumer holds so far
  auto shown = reading.records.begin();
  for (std::size_t i = 0; i < entries_.size() && outcome[i] != Outcome::kOpen; ++i) {
    const Entry& entry = entries_[i];
    if (entry.offset < reading.start) continue;
    if (entry.offset >= reading.end) {
      if (is_obsolete[i]) continue;
      return violation_at(Invariant::kLsoWrong, reading.end, "is stable, but reads end there");
    }
    if (entry.kind != Entry::Kind::kRecord || outcome[i] != Outcome::kCommitted) continue;
    const bool is_shown = shown != reading.records.end() && shown->offset == entry.offset;
    if (is_shown) ++shown;
    if (is_shown || reading.excused.contains(entry.offset)) {
      shown_values.erase(entry.key);
      if (is_shown && entry.value) shown_values.emplace(entry.key, entry.offset);
    } else if (!is_obsolete[i]) {
      return violation_at(Invariant::kAcknowledgedLost, entry.offset, "is committed but missing");
    } else if (!entry.value && shown_values.contains(entry.key)) {
      return violation_at(Invariant::kCameBack, shown_values.at(entry.key),
                          "outlived its tombstone at " + std::to_string(entry.offset));
    }
  }
  return std::nullopt;
}

}  // namespace oncelog::torture::corruption

// Open and completed transactions, and the last stable offset.
#include "index/ongoing_txns.h"

#include <algorithm>

namespace oncelog {

void OngoingTxns::start(const OngoingTxn& txn) {
  is_empty_ = false;
  open_.insert_or_assign(open_.end(), txn.first_offset, txn);
}

Offset OngoingTxns::stable_offset_at(const CompletedTxn& txn) const {
  for (const auto& [first_offset, other] : open_) {
    if (other.producer_id != txn.producer_id) return first_offset;
  }
  return txn.last_offset + 1;
}

void OngoingTxns::complete(const CompletedTxn& txn) {
  const auto open = open_.find(txn.first_offset);
  if (open == open_.end() || open->second.producer_id != txn.producer_id) return;
  open_.erase(open);
  // Without a known high watermark, a replay keeps every transaction. The hints spare it a search.
  unreplicated_.emplace_hint(unreplicated_.end(), txn.first_offset, txn.producer_id);
  unreplicated_by_end_.emplace_hint(unreplicated_by_end_.end(), txn.last_offset, txn.first_offset);
}

void OngoingTxns::remove_completed_below(Offset end) {
  if (is_empty_) return;
  while (!unreplicated_by_end_.empty() && unreplicated_by_end_.begin()->first < end) {
    unreplicated_.erase(unreplicated_by_end_.begin()->second);
    unreplicated_by_end_.erase(unreplicated_by_end_.begin());
  }
  is_empty_ = open_.empty() && unreplicated_.empty();
}

void OngoingTxns::on_high_watermark(Offset high_watermark) {
  remove_completed_below(high_watermark);
}

void OngoingTxns::on_log_start(Offset log_start) {
  remove_completed_below(log_start);
}

void OngoingTxns::inherit_completed(const OngoingTxns& before, Offset log_end) {
  unreplicated_.clear();
  unreplicated_by_end_.clear();
  for (const auto& [marker_offset, first_offset] : before.unreplicated_by_end_) {
    if (marker_offset >= log_end) break;
    is_empty_ = false;
    unreplicated_.emplace(first_offset, before.unreplicated_.at(first_offset));
    unreplicated_by_end_.emplace(marker_offset, first_offset);
  }
}

std::optional<Offset> OngoingTxns::first_unstable(Offset log_start) const {
  if (is_empty_) return std::nullopt;
  std::optional<Offset> first;
  if (!open_.empty()) first = open_.begin()->first;
  if (!unreplicated_.empty()) {
    const Offset completed = unreplicated_.begin()->first;
    first = first.has_value() ? std::min(*first, completed) : completed;
  }
  if (!first.has_value()) return std::nullopt;
  return std::max(*first, log_start);
}

Offset OngoingTxns::last_stable(Offset log_start, Offset high_watermark) const {
  const std::optional<Offset> first = first_unstable(log_start);
  return first.has_value() && *first < high_watermark ? *first : high_watermark;
}

std::vector<OngoingTxn> OngoingTxns::open() const {
  std::vector<OngoingTxn> out;
  out.reserve(open_.size());
  for (const auto& [first_offset, txn] : open_)
    out.push_back(txn);
  return out;
}

std::vector<OngoingTxn> OngoingTxns::undecided(Offset seen_end) const {
  std::vector<OngoingTxn> out = open();
  for (auto at = unreplicated_by_end_.lower_bound(seen_end); at != unreplicated_by_end_.end(); ++at)
    out.push_back({unreplicated_.at(at->second), at->second});
  return out;
}

std::optional<OngoingTxn> OngoingTxns::first_open() const {
  if (open_.empty()) return std::nullopt;
  return open_.begin()->second;
}

bool OngoingTxns::is_open(ProducerId producer_id) const {
  return std::any_of(open_.begin(), open_.end(), [producer_id](const auto& entry) {
    return entry.second.producer_id == producer_id;
  });
}

void OngoingTxns::clear() {
  open_.clear();
  unreplicated_.clear();
  unreplicated_by_end_.clear();
}

}  // namespace oncelog

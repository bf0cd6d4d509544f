// Transactions during a compaction pass.
#include "txn/log/compaction/cleaned_txns.h"

namespace oncelog {

void CleanedTxns::begin_up_to(Offset offset) {
  while (!upcoming_.empty() && upcoming_.begin()->first <= offset) {
    const AbortedTxn& txn = upcoming_.begin()->second;
    aborted_.insert_or_assign(txn.producer_id, Aborted{txn, false});
    upcoming_.erase(upcoming_.begin());
  }
}

bool CleanedTxns::add_data(const BatchHeader& header) {
  begin_up_to(header.last_offset());
  if (!header.is_transactional()) return false;
  const auto aborted = aborted_.find(header.producer_id);
  if (aborted == aborted_.end() || header.base_offset > aborted->second.txn.last_offset) {
    committed_.insert(header.producer_id);
    return false;
  }
  aborted->second.has_data = true;
  return true;
}

CleanedTxns::Marker CleanedTxns::add_control(const BatchHeader& header,
                                             std::optional<ControlType> type) {
  begin_up_to(header.last_offset());
  Marker out;
  if (!type) {  // emptied by an earlier pass
    out.dead = true;
  } else if (*type == ControlType::kAbort) {
    const auto aborted = aborted_.find(header.producer_id);
    const bool is_indexed =
        aborted != aborted_.end() && aborted->second.txn.last_offset == header.last_offset();
    const bool is_retained = is_indexed && (aborted->second.has_data || unread_);
    if (is_retained) out.entry = aborted->second.txn;
    if (is_indexed) aborted_.erase(aborted);
    out.dead = !is_retained && !unread_;
  } else if (*type == ControlType::kCommit) {
    out.dead = committed_.erase(header.producer_id) == 0 && !unread_;
  }
  return out;
}

}  // namespace oncelog

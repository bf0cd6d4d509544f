// Keeps the counts and subsets of transactional ids up to date.
#include "txn/coordinator/transaction_index.h"

#include <tuple>
#include <utility>

#include "txn/coordinator/transaction_rules.h"
#include "txn/coordinator/transaction_table.h"

namespace oncelog {

bool TransactionIndex::OldestFirst::operator()(const TxnMetadata* a, const TxnMetadata* b) const {
  return std::tie(a->record.last_update_ms, a->transactional_id) <
         std::tie(b->record.last_update_ms, b->transactional_id);
}

TransactionIndex::ByLastUpdate* TransactionIndex::subset_of(const TxnMetadata& txn) {
  const TransactionState state = txn.record.state;
  if (state == TransactionState::kOngoing || is_prepared(state)) return &unfinished_;
  return can_expire(txn.record) ? &expirable_ : nullptr;
}

void TransactionIndex::add(TxnMetadata& txn) {
  if (txn.record.producer_id == kNoProducerId) return;
  ++counts_[txn.record.state];
  if (ByLastUpdate* const subset = subset_of(txn); subset != nullptr && spare_node_.empty()) {
    subset->insert(subset->end(), &txn);
  } else if (subset != nullptr) {
    spare_node_.value() = &txn;
    subset->insert(subset->end(), std::exchange(spare_node_, {}));
  }
  if (!txn.record.interrupted.empty()) interrupted_.insert(&txn);
}

void TransactionIndex::remove(TxnMetadata& txn) {
  if (txn.record.producer_id == kNoProducerId) return;
  --counts_[txn.record.state];
  if (ByLastUpdate* const subset = subset_of(txn)) spare_node_ = subset->extract(&txn);
  if (!txn.record.interrupted.empty()) interrupted_.erase(&txn);
}

}  // namespace oncelog

// Counts and subsets of a partition's transactional ids, so that routine work need not visit all.
//
// THREADS  those of its `TransactionTable`.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "oncelog/transaction_state.h"

namespace oncelog {

struct TxnMetadata;

class TransactionIndex {
 public:
  struct OldestFirst {
    bool operator()(const TxnMetadata* a, const TxnMetadata* b) const;
  };
  using ByLastUpdate = std::set<TxnMetadata*, OldestFirst>;

  /// REQUIRES: the id's record does not change between `add` and `remove`.
  void add(TxnMetadata& txn);
  void remove(TxnMetadata& txn);

  const std::map<TransactionState, std::int64_t>& counts() const { return counts_; }
  /// The ids whose transaction is open or decided.
  std::vector<TxnMetadata*> unfinished() const { return {unfinished_.begin(), unfinished_.end()}; }
  /// The ids that expire if they stay unused.
  const ByLastUpdate& expirable() const { return expirable_; }
  /// The ids that have interrupted transactions.
  const ByLastUpdate& interrupted() const { return interrupted_; }

 private:
  ByLastUpdate* subset_of(const TxnMetadata& txn);

  std::map<TransactionState, std::int64_t> counts_;
  ByLastUpdate unfinished_;
  ByLastUpdate expirable_;
  ByLastUpdate interrupted_;
  ByLastUpdate::node_type spare_node_;  // saves an allocation each time that a record changes
};

}  // namespace oncelog

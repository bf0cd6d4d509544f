// Compares the transaction log with the producer state of every log, one log at a time, to find the
// interrupted transactions and any sign that records are missing. Modifies nothing.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/transaction_recovery.h"

#include "txn/records/txn_log_records.h"
#include "txn/store/store_core.h"

namespace oncelog {

struct TransactionPlan {
  std::vector<RecoveredTransaction> transactions;
  std::set<std::string> abandoned;  ///< the ids whose own record must be completed or aborted
  std::set<TopicPartition> logs;    ///< all that may be written
  std::vector<std::string> obstacles;
};

class TransactionSurvey {
 public:
  TransactionSurvey(StoreCore& store, bool accepts_losses);

  void inspect(const Log& log);
  void add_obstacle(std::string description) { obstacles_.push_back(std::move(description)); }
  /// Empty if nothing suggests an interrupted transaction.
  TransactionPlan plan() const;
  std::int32_t state_partitions() const { return state_partitions_; }

 private:
  struct SeenProducer {
    std::map<ProducerEpoch, std::vector<TopicPartition>> open;
    ProducerEpoch last_epoch = kNoProducerEpoch;
    TopicPartition last_partition;  ///< one that has `last_epoch`
  };

  Status read_producers(const Log& log);
  Status read_state_log(const TopicPartition& name);
  void check_losses(const std::string& directory, std::vector<std::string>& obstacles) const;
  std::vector<std::string> store_obstacles() const;
  void plan_open(const std::string& id, const TxnLogValue& record, ProducerId producer_id,
                 TransactionPlan& planned) const;
  void plan_id(const std::string& id, const TxnLogValue& record, TransactionPlan& planned) const;

  StoreCore& store_;
  const bool accepts_losses_;
  const std::int32_t state_partitions_;
  std::set<TopicPartition> inspected_;
  std::map<ProducerId, SeenProducer> producers_;  // the transactional ones
  std::map<std::string, TxnLogValue> records_;    // of the ids that a `Producer` has used
  std::set<ProducerId> recorded_;                 // of all ids
  std::vector<std::string> obstacles_;
};

}  // namespace oncelog

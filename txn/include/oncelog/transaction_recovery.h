// Ends the transactions that a crash of a `Producer` interrupted, without its application.
//
// A `Producer` can write a batch before __transaction_state lists its partition, and Kafka would
// never end such a transaction. `Backend::open` does, so only an offline tool needs this class.
// It creates no topic, and changes no setting.
//
// THREADS  one at a time. Calls block.
//
// STABILITY  stable
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

namespace oncelog {

class TransactionSurvey;

struct RecoveredTransaction {
  std::string transactional_id;
  ProducerIdentity producer = {};  ///< as in its batches
  bool committed = false;
  std::vector<TopicPartition> partitions = {};  ///< in which it was open
};

struct TransactionRecoveryReport {
  std::vector<RecoveredTransaction> ended = {};
  /// Why nothing was ended, although a transaction may be interrupted. The wording may change.
  std::vector<std::string> obstacles = {};
};

class TransactionRecovery {
 public:
  using OpenLog = std::function<Result<std::shared_ptr<Log>>(const TopicPartition&)>;

  /// With `accepts_losses`, recorded losses are not obstacles, and a transaction's partition that
  /// the store lacks counts as deleted.
  /// REQUIRES: `store` is not null, has no replicas, and gets no appends until `finish` returns.
  explicit TransactionRecovery(std::shared_ptr<Store> store, bool accepts_losses = false);
  TransactionRecovery(const TransactionRecovery&) = delete;
  TransactionRecovery& operator=(const TransactionRecovery&) = delete;
  ~TransactionRecovery();

  /// Notes the transactions of a log that was just opened. It may be closed afterwards. Any log can
  /// hold a part of a transaction, so one that is corrupt or never inspected is an obstacle.
  void inspect(const Log& log);
  /// Adds an obstacle that only the caller knows, such as a missing partition.
  void add_obstacle(std::string description);
  /// Unless there is an obstacle, durably completes the stored decisions and aborts the undecided
  /// transactions. Keeps prepared transactions and those of other clients. Opens the logs that it
  /// needs with `open`, or else with their stored settings, and leaves them open. Call it once;
  /// after an error or a crash, start again with a new object. Once they have ended, a clean
  /// `Store::close` lets Kafka start again. Errors:
  /// - kAlreadyExists: the store has a transaction coordinator.
  /// - kIo: a marker or a record could not be written.
  /// - Those of the open, Log::fetch and Log::flush.
  Result<TransactionRecoveryReport> finish(const OpenLog& open = nullptr);

 private:
  std::shared_ptr<Store> store_;
  std::unique_ptr<TransactionSurvey> survey_;
};

}  // namespace oncelog

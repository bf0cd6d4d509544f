// Three logs and a coordinator on a simulated machine, and producers that write as they should.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/transaction_coordinator.h"

#include "tests/txn/log_support.h"
#include "txn/records/txn_log_records.h"

namespace oncelog::testing {

inline const std::vector<std::string> kTopics{"a", "b", "c"};

class Machine {
 public:
  /// Opens everything, or all but the coordinator.
  explicit Machine(std::shared_ptr<SimDisk> disk = nullptr, bool with_coordinator = true);
  /// Two partitions of the transaction log: few files, and more than one.
  static CoordinatorOptions options();

  /// The process dies, and everything is opened again.
  void kill_and_reopen();
  /// The store is closed; `open` opens all of it again.
  void close();
  void open();
  void open_logs();
  /// The coordinator's answer, and the coordinator when there is one.
  Status open_coordinator();
  void drop_coordinator() { coordinator_.reset(); }

  TransactionCoordinator& coordinator() { return *coordinator_; }
  Log& log(const std::string& topic) { return *logs_.at(topic); }
  void close_log(const std::string& topic);
  void open_log(const std::string& topic);
  SimStore& sim() { return store_; }
  void advance_ms(std::int64_t ms) { store_.io().clock().advance_ms(ms); }

  /// Values that an application reads.
  std::vector<std::string> values(const std::string& topic,
                                  Isolation isolation = Isolation::kReadCommitted);
  /// Whether nothing is undecided in the log.
  bool is_settled(const std::string& topic);
  /// Puts a record into the transaction log as it is. While no coordinator is open.
  void store_record(const std::string& transactional_id, const TxnLogValue& value);

 private:
  SimStore store_;
  std::map<std::string, std::shared_ptr<Log>> logs_;
  std::shared_ptr<TransactionCoordinator> coordinator_;
};

/// A producer that has to be told its identity, and asks nobody but the coordinator.
class TxnProducer {
 public:
  TxnProducer(Machine& machine, std::string transactional_id, int transaction_version = 2);

  /// Becomes the only producer of its id. Expects success.
  void init(std::int32_t timeout_ms = 60'000);
  /// Verifies, adds the partition, appends one record.
  Status send(const std::string& topic, const std::string& value);
  /// The append alone, with the guard that it is given.
  Status append(const std::string& topic, const std::string& value, VerificationToken guard);
  /// Ends the transaction, waits until it is complete, and takes the next identity.
  Status end(bool commit);
  const TransactionalProducer& who() const { return who_; }

 private:
  Machine& machine_;
  TransactionalProducer who_;
  std::map<std::string, Sequence> next_sequences_;
};

/// The code of an error; fails the test when there is none.
ErrorCode code_of(const Status& status);
TopicPartition partition(const std::string& topic);

}  // namespace oncelog::testing

// A table's exclusive right to its changelog, and its link to its producer.
//
// Uncommitted changes may not have reached the log, so another table's restore cannot see them. Yet
// the producer can still commit them after the table was destroyed or its log was reopened. So the
// producer shares the claim, which then excludes other tables until the transaction ends.
//
// THREADS  any.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "txn/client/producer_session.h"

namespace oncelog {

class TransactionalState {
 public:
  virtual ~TransactionalState() = default;
  virtual void on_ended(bool commit) = 0;
};

class TableClaim {
 public:
  /// Fails if the producer is fenced, or another claim on the log is in force. Blocks.
  static Result<std::shared_ptr<TableClaim>> acquire(const ProducerSession& session,
                                                     const std::shared_ptr<LogCore>& log,
                                                     std::weak_ptr<TransactionalState> table);
  /// Notifies the tables, and removes the claims of destroyed ones. The producer's thread only.
  static void end_transaction(std::vector<std::shared_ptr<TableClaim>>& claims, bool commit);

  void on_change() { has_changes_.store(true, std::memory_order_release); }
  void revoke() { is_revoked_ = true; }
  void on_producer_destroyed() {
    revoke();
    has_changes_ = false;
  }
  /// Success implies that the producer still exists.
  Status check() const;
  /// False once the producer has continued with another coordinator.
  bool belongs_to(const ProducerSession& session) const { return session.lease() == lease_; }

 private:
  Status read_fences(const ProducerSession& session);
  bool excludes(const TableClaim& next) const;
  Error fenced() const;

  std::string transactional_id_;
  std::weak_ptr<TransactionCoordinator> coordinator_;
  std::weak_ptr<LogCore> log_;
  std::weak_ptr<TransactionalState> table_;
  std::shared_ptr<const IdLease> lease_;
  std::uint64_t fences_ = 0;
  std::atomic<bool> has_changes_{false};
  std::atomic<bool> is_revoked_{false};
};

}  // namespace oncelog

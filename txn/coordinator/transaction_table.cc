// Looks up transactional ids, and serializes their changes.
#include "txn/coordinator/transaction_table.h"

#include "storage/base/assert.h"
#include "txn/coordinator/transaction_rules.h"

namespace oncelog {
namespace {

constexpr std::size_t kWaitersMax = 1000;  // per transactional id

}  // namespace

void TransactionTable::stop(const Error& why) {
  running_ = why;
  std::vector<Then> waiters;
  for (TxnMetadata* const txn : changing_) {
    for (Then& waiter : std::exchange(txn->change->waiters, {}))
      waiters.push_back(std::move(waiter));
  }
  for (const Then& waiter : waiters)
    waiter(why);
  deadlines_->fail_all(why);
}

std::shared_ptr<void> TransactionTable::release_idle() {
  ONCELOG_ASSERT(!running_.ok());
  auto idle = std::make_shared<std::pair<TxnsById, TransactionIndex>>(std::exchange(txns_, {}),
                                                                      std::exchange(index_, {}));
  for (TxnMetadata* const txn : changing_) {
    txns_.insert(idle->first.extract(txn->transactional_id));
    index_.add(*txn);
  }
  return idle;
}

void TransactionTable::set_record(TxnMetadata& txn, TxnLogValue record) {
  index_.remove(txn);
  txn.record = std::move(record);
  index_.add(txn);
}

void TransactionTable::load(const std::string& transactional_id, TxnLogValue record) {
  const auto [entry, is_new] = txns_.try_emplace(transactional_id);
  TxnMetadata& txn = entry->second;
  if (is_new) txn.transactional_id = transactional_id;
  set_record(txn, std::move(record));
  if (txn.record.producer_id == kNoProducerId) txns_.erase(entry);
}

Result<TxnMetadata*> TransactionTable::find(const std::string& transactional_id,
                                            ErrorCode when_unknown) {
  ONCELOG_TRY(running_);
  ONCELOG_TRY(failure_);
  const auto found = txns_.find(transactional_id);
  if (found != txns_.end()) return &found->second;
  return make_error(when_unknown, "transactional id \"" + transactional_id + "\" is not known");
}

Result<TxnMetadata*> TransactionTable::find_or_add(const std::string& transactional_id) {
  ONCELOG_TRY(running_);
  ONCELOG_TRY(failure_);
  TxnMetadata& txn = txns_[transactional_id];
  txn.transactional_id = transactional_id;
  return &txn;
}

void TransactionTable::begin_change(TxnMetadata& txn) {
  ONCELOG_ASSERT(txn.change == nullptr);  // T3
  txn.change = std::make_unique<Change>();
  txn.change->position = changing_.size();
  changing_.push_back(&txn);
}

Then TransactionTable::begin_request(TxnMetadata& txn, const Then& done) {
  begin_change(txn);
  return [this, &txn, reply = deadlines_->bound(done)](const Status& outcome) {
    reply(outcome);
    end_change(txn);
  };
}

void TransactionTable::end_change(TxnMetadata& txn) {
  ONCELOG_ASSERT(txn.change != nullptr && txn.change->blocked.ok());
  changing_.back()->change->position = txn.change->position;
  changing_[txn.change->position] = changing_.back();
  changing_.pop_back();
  const std::unique_ptr<Change> ended = std::move(txn.change);
  ONCELOG_ASSERT(ended->writes_in_flight == 0 && !is_prepared(txn.record.state));
  if (txn.record.producer_id == kNoProducerId) txns_.erase(std::string(txn.transactional_id));
  for (const Then& waiter : ended->waiters)
    waiter({});
}

void TransactionTable::wait(TxnMetadata& txn, Then waiter) {
  ONCELOG_ASSERT(txn.change != nullptr);
  if (!running_.ok()) return waiter(running_);
  Change& change = *txn.change;
  if (!change.blocked.ok()) unblock_(txn);  // the log may be available again
  if (!change.blocked.ok()) return waiter(change.blocked);
  if (change.waiters.size() >= kWaitersMax) {
    waiter(make_error(ErrorCode::kConcurrentTransactions,
                      "the last transaction of \"" + txn.transactional_id + "\" is not complete"));
    return;
  }
  change.waiters.push_back(
      deadlines_->bound(std::move(waiter), ErrorCode::kConcurrentTransactions));
}

}  // namespace oncelog

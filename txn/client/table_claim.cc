// Grants and revokes the claims of a store's tables.
#include "txn/client/table_claim.h"

#include <utility>

#include "storage/base/assert.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {

Result<std::shared_ptr<TableClaim>> TableClaim::acquire(const ProducerSession& session,
                                                        const std::shared_ptr<LogCore>& log,
                                                        std::weak_ptr<TransactionalState> table) {
  ONCELOG_ASSERT(log != nullptr && !table.expired());
  auto claim = std::make_shared<TableClaim>();
  claim->transactional_id_ = session.options().transactional_id;
  claim->coordinator_ = session.backend().coordinator;
  claim->log_ = log;
  claim->table_ = std::move(table);
  claim->lease_ = session.lease();
  ONCELOG_TRY(wait_for_status(session.store().shard(),
                              [&](const Done& done) { done(claim->read_fences(session)); }));
  TableClaims& claims = session.store().clients().table_claims();
  const MutexLock lock(claims.mutex);
  std::erase_if(claims.by_topic, [](const auto& entry) { return entry.second.expired(); });
  std::weak_ptr<TableClaim>& current = claims.by_topic[log->name().topic];
  if (const std::shared_ptr<TableClaim> holder = current.lock()) {
    if (holder->excludes(*claim)) {
      return make_error(ErrorCode::kAlreadyExists,
                        "the topic has a table of \"" + holder->transactional_id_ +
                            "\"; destroy that table and end its transaction first")
          .at(log->name().topic);
    }
    holder->revoke();
  }
  current = claim;
  return claim;
}

bool TableClaim::excludes(const TableClaim& next) const {
  ONCELOG_ASSERT(this != &next && lease_ != nullptr);  // only granted claims are registered
  if (coordinator_.lock() != next.coordinator_.lock() || lease_->fences() != fences_) return false;
  return has_changes_ || (!table_.expired() && !is_revoked_ && log_.lock() == next.log_.lock());
}

/// The control shard's driver only, so that no fence falls between the comparison and the count.
Status TableClaim::read_fences(const ProducerSession& session) {
  ONCELOG_ASSERT(session.store().shard().is_driven_here());
  ONCELOG_TRY_ASSIGN(const TxnMetadata* const txn, session.coordinator().find(transactional_id_));
  const ProducerIdentity current{txn->record.producer_id, txn->record.producer_epoch};
  if (lease_ == nullptr || current != session.identity() || current == lease_->last_fenced())
    return fenced();
  fences_ = lease_->fences();
  return {};
}

void TableClaim::end_transaction(std::vector<std::shared_ptr<TableClaim>>& claims, bool commit) {
  for (const std::shared_ptr<TableClaim>& claim : claims) {
    if (!claim->has_changes_.exchange(false)) continue;
    if (const auto table = claim->table_.lock()) table->on_ended(commit);
  }
  std::erase_if(claims, [](const auto& claim) { return claim->table_.expired(); });
}

Error TableClaim::fenced() const {
  return make_error(
      ErrorCode::kProducerFenced,
      "the producer \"" + transactional_id_ +
          "\" was fenced, or its transaction timed out; open a new producer and table");
}

Status TableClaim::check() const {
  if (lease_->fences() != fences_) return fenced();
  if (!is_revoked_) return {};
  return make_error(ErrorCode::kNotOpen,
                    "the table's producer was destroyed, its log or coordinator was closed, or a "
                    "callback interrupted a change; open the table again");
}

}  // namespace oncelog

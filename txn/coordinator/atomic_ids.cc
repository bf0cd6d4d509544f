// Lends the internal transactional ids, and initializes them.
#include "txn/coordinator/atomic_ids.h"

#include <cstdint>

namespace oncelog {

void AtomicIds::take(ResultCallback<AtomicId*> taker) {
  if (is_closed_)
    return taker(make_error(ErrorCode::kNotOpen, "the transaction coordinator is closed"));
  takers_.push_back(std::move(taker));
  for (AtomicId* const id : std::exchange(failed_, {}))
    initialize(*id);
  serve();
}

void AtomicIds::give_back(AtomicId& id) {
  --in_use_;
  ready_.push_back(&id);
  serve_at_round_end();
}

void AtomicIds::give_back_unfinished(AtomicId& id) {
  --in_use_;
  initialize(id);
  serve_at_round_end();
}

void AtomicIds::close(std::function<void()> idle) {
  is_closed_ = true;
  idle_.push_back(std::move(idle));
  serve();
}

void AtomicIds::initialize(AtomicId& id) {
  constexpr std::int32_t kTransactionTimeoutMs = 60'000;
  const ResultCallback<ProducerIdentity> done = [this, core = context_.work.keep_alive(),
                                                 &id](const Result<ProducerIdentity>& identity) {
    // The request's change of the id ends only after this function.
    context_.store.shard().at_round_end(core,
                                        [this, &id, identity] { on_initialized(id, identity); });
  };
  ++initializing_;
  const auto coordinator = coordinator_of_(id.producer.transactional_id);
  if (!coordinator.ok()) return done(coordinator.error());
  id.coordinator = *coordinator;
  id.coordinator->requests().init({.transactional_id = id.producer.transactional_id,
                                   .timeout_ms = kTransactionTimeoutMs,
                                   .mode = {.defers_sync = true, .is_library = true}},
                                  done);
}

void AtomicIds::on_initialized(AtomicId& id, const Result<ProducerIdentity>& identity) {
  --initializing_;
  const Result<TxnMetadata*> txn =
      id.coordinator == nullptr
          ? Result<TxnMetadata*>(identity.error())
          : id.coordinator->table().find(id.producer.transactional_id, ErrorCode::kBusy);
  if (identity.ok() && txn.ok()) {
    id.producer.identity = *identity;
    id.lease = (*txn)->ensure_lease();
    ready_.push_back(&id);
    return serve();
  }
  if (txn.ok()) (*txn)->is_abandoned = true;  // so that the periodic work aborts its transaction
  last_failure_ = identity.ok() ? txn.error() : identity.error();
  failed_.push_back(&id);
  // An id that waits for a log's marker is no obstacle, but no other id avoids the other errors.
  if (last_failure_.code != ErrorCode::kConcurrentTransactions &&
      takers_.size() > initializing_ + ready_.size())
    next_taker()(last_failure_);
  serve();
}

void AtomicIds::serve() {
  while (!takers_.empty() && !ready_.empty()) {
    AtomicId* const id = ready_.back();
    ready_.pop_back();
    ++in_use_;
    next_taker()(id);
  }
  while (initializing_ < takers_.size() && ids_.size() < kAtomicIdsMax) {
    ids_.push_back({{std::string(kAtomicIdPrefix) + std::to_string(ids_.size())}});
    initialize(ids_.back());
  }
  while (!takers_.empty() && failed_.size() == kAtomicIdsMax)
    next_taker()(last_failure_);
  if (!takers_.empty() || in_use_ > 0) return;
  for (const std::function<void()>& idle : std::exchange(idle_, {}))
    idle();
}

void AtomicIds::serve_at_round_end() {
  context_.store.shard().at_round_end(context_.work.keep_alive(), [this] { serve(); });
}

ResultCallback<AtomicId*> AtomicIds::next_taker() {
  ResultCallback<AtomicId*> taker = std::move(takers_.front());
  takers_.pop_front();
  return taker;
}

}  // namespace oncelog

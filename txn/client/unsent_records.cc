// The reports about a producer's dropped records.
#include "txn/client/unsent_records.h"

#include <string>
#include <utility>

namespace oncelog {

UnsentRecords::UnsentRecords(const ProducerSession& session) : session_(session) {
  // With `reopen`, the records can still go to the next store.
  if (!session.options().reopen) registration_.emplace(session.store().clients(), *this);
}

/// The closing thread cannot flush, because another one may be using the producer.
Status UnsentRecords::on_closing() {
  const std::size_t buffered = buffered_.load(std::memory_order_relaxed);
  const std::size_t submitted = submitted_.load(std::memory_order_relaxed);
  reported_ = buffered + submitted;
  if (reported_ == 0) return {};
  std::string cause = "the store was closed";
  if (submitted > 0)
    cause += ", and " + std::to_string(submitted) + " earlier ones are submitted but unconfirmed";
  Error error = describe(buffered, make_error(ErrorCode::kNotOpen, cause));
  session_.store().events().emit(StoreEvent::Kind::kWarning, {}, error.message);
  return session_.is_transactional() ? Status() : Status(std::move(error));
}

void UnsentRecords::on_destroyed(const std::vector<PendingBatch>& batches) {
  set_count(0, 0);
  std::size_t records = 0;
  const Error* cause = nullptr;
  for (const PendingBatch& batch : batches) {
    if (!batch.outcome || batch.outcome->ok()) continue;
    if (cause == nullptr) cause = &batch.outcome->error();
    records += batch.record_count;
  }
  if (cause == nullptr || records <= reported_) return;
  const Error error = describe(records - reported_, *cause);
  StoreCore& store = session_.store();
  if (!session_.is_transactional()) store.clients().on_dropped(error);
  if (!store.clients().is_closing()) {
    store.events().emit(StoreEvent::Kind::kWarning, {}, to_string(error));
  } else if (store.shard().io().has_threads()) {  // a simulation destroys producers at each crash
    print_problem({StoreEvent::Kind::kWarning, {}, to_string(error), store.clock().wall_ms()});
  }
}

Error UnsentRecords::describe(std::size_t records, Error cause) const {
  cause.message =
      "a producer dropped " + std::to_string(records) +
      (records == 1 ? " unsent record: " : " unsent records: ") + cause.message +
      (session_.is_transactional() ? "; call commit or abort first" : "; call flush first");
  return cause;
}

}  // namespace oncelog

// The warning about a producer's dropped records.
#include "txn/client/unsent_records.h"

namespace oncelog {

UnsentRecords::UnsentRecords(const ProducerSession& session, const RecordAccumulator& accumulator)
    : session_(session), accumulator_(accumulator) {
  // With `reopen`, the records can still go to the next store.
  if (!session.options().reopen) registration_.emplace(session.store().clients(), *this);
}

void UnsentRecords::on_closing() {
  reported_ = accumulator_.record_count();
  if (reported_ > 0) warn(reported_, "the store was closed", true);
}

void UnsentRecords::on_destroyed(const std::vector<PendingBatch>& batches) {
  std::size_t records = 0;
  std::string cause;
  for (const PendingBatch& batch : batches) {
    if (!batch.outcome || batch.outcome->ok()) continue;
    if (records == 0) cause = to_string(batch.outcome->error());
    records += batch.callbacks.size();
  }
  if (records > reported_)
    warn(records - reported_, cause, !session_.store().clients().is_closing());
}

void UnsentRecords::warn(std::size_t records, const std::string& cause,
                         bool delivers_events) const {
  StoreCore& store = session_.store();
  const std::string message =
      "a producer dropped " + std::to_string(records) +
      (records == 1 ? " unsent record: " : " unsent records: ") + cause +
      (session_.is_transactional() ? "; call commit or abort first" : "; call flush first");
  if (delivers_events) store.events().emit(StoreEvent::Kind::kWarning, {}, message);
  if (delivers_events && store.events().has_listener()) return;
  // The simulator destroys producers at each crash.
  if (store.shard().io().has_threads())
    print_problem({StoreEvent::Kind::kWarning, {}, message, store.clock().wall_ms()});
}

}  // namespace oncelog

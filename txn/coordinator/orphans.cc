// Finds orphans, and adds them to their transaction or aborts them.
//
// A crash or a failed sync can lose an entry of a transaction's partition list, while the
// partition's batch survives. The coordinator then does not know that this log needs a marker. So
// at startup it records the epoch of each producer that defers syncs as *interrupted* (the next
// epoch, if its record is a decision), and checks each log that is opened for an open transaction
// of that epoch. If it finds one, it adds the log to the list again, or writes an abort marker if
// the transaction has ended meanwhile.
#include "txn/coordinator/orphans.h"

#include <unordered_map>
#include <utility>

#include "txn/coordinator/marker_writer.h"
#include "txn/coordinator/partition_rules.h"

namespace oncelog {

void Orphans::collect(const std::vector<WatchedLog>& logs,
                      const std::vector<std::shared_ptr<PartitionCoordinator>>& coordinators) {
  std::unordered_map<ProducerId, std::vector<TopicPartition>> open_txns;
  for (const WatchedLog& opened : logs) {
    for (const ProducerId producer_id : opened.open_txns)
      open_txns[producer_id].push_back(opened.log->name());
  }
  if (open_txns.empty()) return;
  for (const std::shared_ptr<PartitionCoordinator>& coordinator : coordinators) {
    for (const TxnMetadata* const txn : coordinator->table().index().interrupted()) {
      for (const ProducerIdentity& identity : txn->record.interrupted) {
        const auto found = open_txns.find(identity.id);
        if (found == open_txns.end()) continue;
        for (const TopicPartition& partition : found->second)
          unresolved_.push_back({coordinator, txn->transactional_id, identity.id, partition});
        open_txns.erase(found);
      }
    }
  }
}

void Orphans::resolve_all(const std::shared_ptr<Pass>& pass) {
  for (const Orphan& orphan : std::exchange(unresolved_, {})) {
    pass->begin();
    resolve(orphan, [this, orphan, pass](const Status& resolved) {
      if (!resolved.ok()) unresolved_.push_back(orphan);
      pass->end({});
    });
  }
}

Status Orphans::check_resolved() const {
  if (unresolved_.empty()) return {};
  const Orphan& orphan = unresolved_.front();
  return make_error(ErrorCode::kIo, "cannot end the interrupted transaction of producer " +
                                        std::to_string(orphan.producer_id) +
                                        ": this log or the transaction log rejects writes")
      .at(to_string(orphan.partition));
}

/// Adds the partition to the transaction again. If the transaction has ended, it was aborted,
/// because a commit removes it from `interrupted`.
void Orphans::resolve(const Orphan& orphan, const Then& resolved) {
  const std::shared_ptr<PartitionCoordinator> owner = orphan.coordinator.lock();
  const std::shared_ptr<LogCore> log = context_.partitions.sole_log(orphan.partition);
  // Reopening the coordinator or the log finds the orphan again.
  if (owner == nullptr || log == nullptr) return resolved({});
  PartitionCoordinator& coordinator = *owner;
  const Result<TxnMetadata*> found =
      coordinator.table().find(orphan.transactional_id, ErrorCode::kTransactionalIdNotFound);
  if (!found.ok()) return resolved({});
  TxnMetadata& txn = **found;
  if (txn.change) {
    return coordinator.table().retry_later(
        txn, [this, orphan, resolved] { resolve(orphan, resolved); }, resolved);
  }
  const auto known = std::make_shared<PartitionProducer>();
  const auto is_stale = std::make_shared<bool>();
  const auto read = [known, is_stale, producer_id = orphan.producer_id](const LogCore& core,
                                                                        std::size_t) {
    *is_stale = !core.has_current_producers();
    *known = find_producer(core.producers().producers(), producer_id);
  };
  const auto then = [this, &coordinator, &txn, log, known, is_stale,
                     resolved](const Status& status) {
    if (status.ok() && *is_stale)
      return resolved(make_error(ErrorCode::kBusy, "the log is not loaded").at(log->directory()));
    if (!status.ok() || !has_interrupted_txn(txn.record.interrupted, *known))
      return resolved(status);
    if (known->identity == identity_of(txn.record)) {
      coordinator.requests().add_partitions({txn.transactional_id, known->identity}, {log->name()},
                                            resolved, AppendSync::kDeferred);
    } else {
      const CoordinatorEpoch epoch = coordinator.writer().coordinator_epoch();
      write_marker(log, {known->identity, false, epoch, context_.now_ms()},
                   context_.work.track(resolved));
    }
  };
  coordinator.requests().run_on_logs(txn, {log}, read, then);
}

}  // namespace oncelog

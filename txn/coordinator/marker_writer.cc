// Chooses and appends a partition's marker.
#include "txn/coordinator/marker_writer.h"

#include <algorithm>
#include <utility>

#include "oncelog/control_record.h"

#include "txn/coordinator/partition_rules.h"

namespace oncelog {
namespace {

bool is_stale_marker(const Error& error) {
  return error.code == ErrorCode::kInvalidProducerEpoch ||
         error.code == ErrorCode::kCoordinatorFenced;
}

/// Whether a flushed log has a transaction of the producer without a durable marker.
bool awaits_marker(const LogCore& log, ProducerId producer_id) {
  const std::vector<OngoingTxn> undecided =
      log.producers().txns().undecided(log.view().offsets().durable_end);
  return std::ranges::find(undecided, producer_id, &OngoingTxn::producer_id) != undecided.end();
}

/// The later marker that made this one stale may not be durable yet.
void confirm_stale_marker(const std::shared_ptr<LogCore>& log, ProducerId producer_id,
                          const Status& rejection, const ShardAppend::Then& done) {
  log->make_durable([log, producer_id, rejection, done](const Status& flushed) {
    done(flushed.ok() && awaits_marker(*log, producer_id) ? rejection : flushed);
  });
}

void append_marker(const std::shared_ptr<LogCore>& log, const MarkerRequest& request,
                   ShardAppend::Then done) {
  if (!log->has_current_producers()) {
    // A flush waits for the reload, and starts one if the log is suspended.
    return log->make_durable([log, request, done](const Status& loaded) {
      if (!loaded.ok()) return done(loaded);
      log->route().post([log, request, done] { append_marker(log, request, done); });
    });
  }
  const PartitionProducer known = find_producer(log->producers().producers(), request.producer.id);
  // An atomic append has a batch in each of its logs, so this one has replaced a deleted log.
  if (request.receipt && known.identity.id == kNoProducerId) return done({});
  bool commit = request.commit;
  if (has_interrupted_txn(request.interrupted, known)) {
    // The next transaction is open, so the log has this marker. A copy would end that transaction.
    if (known.identity == request.producer) return done({});
    commit = false;  // the open transaction is an aborted one
  }
  // A store has one coordinator, so a higher coordinator epoch was imported with the partition.
  const EndTxnMarker marker{commit ? ControlType::kCommit : ControlType::kAbort,
                            std::max(request.coordinator_epoch, known.coordinator_epoch)};
  auto appended = [log, id = request.producer.id, receipt = request.receipt,
                   done = std::move(done)](const Result<AppendResult>& stored) {
    if (stored.ok() && receipt) receipt->on_marker(log->name(), stored->last_offset + 1);
    const Status marked = stored.status();
    if (marked.ok() || !is_stale_marker(marked.error())) return done(marked);
    log->route().post([log, id, marked, done] { confirm_stale_marker(log, id, marked, done); });
  };
  ShardAppend::start_for_result(*log, make_end_txn_marker(request.producer, marker, request.now_ms),
                                std::move(appended), AppendSync::kNow);
}

}  // namespace

void write_marker(const std::shared_ptr<LogCore>& log, MarkerRequest request,
                  ShardAppend::Then done) {
  log->route().dispatch([log, marker = std::move(request), then = std::move(done)]() mutable {
    append_marker(log, marker, std::move(then));
  });
}

}  // namespace oncelog

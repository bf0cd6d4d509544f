// Work that a partition starts itself: completion after a load, timeouts, and expiry of idle ids.
#include "txn/coordinator/partition_coordinator.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "storage/base/message_text.h"
#include "txn/coordinator/partition_rules.h"

namespace oncelog {
namespace {

/// Tombstones are split into batches of about this size, to stay below the log's batch size limit.
constexpr std::size_t kTombstoneBytesMax = 512 << 10;

}  // namespace

std::shared_ptr<PartitionCoordinator> PartitionCoordinator::create(
    const CoordinatorContext& context, const std::shared_ptr<LeaderLog>& log,
    std::int32_t partition_count) {
  auto coordinator = std::make_shared<PartitionCoordinator>(context, log, partition_count);
  coordinator->table_.set_owner(coordinator);
  return coordinator;
}

PartitionCoordinator::PartitionCoordinator(const CoordinatorContext& context,
                                           const std::shared_ptr<LeaderLog>& log,
                                           std::int32_t partition_count)
    : LedState(log),
      context_(context),
      table_(std::make_shared<CallDeadlines>(context.store.shard(), context.timeout_ms),
             [this](TxnMetadata& txn) { ender_.complete(txn); }),
      reader_(*log->core(), partition_count, table_),
      writer_(context, log, table_),
      ender_(context, table_, writer_),
      requests_(context, table_, writer_, ender_) {}

Status PartitionCoordinator::read_after_restart() {
  const Offset end = writer_.log().view().offsets().written_end;
  for (bool is_read = false; !is_read;) {
    ONCELOG_TRY_ASSIGN(is_read, read_more(end));
  }
  for (auto& [id, txn] : table_.all()) {
    txn.unsynced = txn.record.defers_sync;  // if only the coordinator was reopened
    if (!has_library_producer(txn.record)) continue;
    TxnLogValue record = txn.record;
    note_interruption(record);
    table_.set_record(txn, std::move(record));
  }
  return {};
}

void PartitionCoordinator::on_loaded() {
  const auto pass = std::make_shared<Pass>(nullptr);
  complete_decided(pass);
  abort_timed_out(pass);
}

void PartitionCoordinator::on_unloaded() {
  table_.stop(make_error(
      ErrorCode::kNotCoordinator,
      log()->epoch() ? "the partition was unloaded" : "the transaction coordinator is closed"));
  context_.partitions.cancel_markers(writer_.log().name().partition);
  if (table_.all().size() > kIdsPerStep)
    context_.store.shard().background([idle = table_.release_idle()] {}, [] {});
}

void PartitionCoordinator::complete_decided(const std::shared_ptr<Pass>& pass) {
  for (TxnMetadata* const unfinished : table_.index().unfinished())
    complete_if_decided(*unfinished, pass);
}

void PartitionCoordinator::complete_if_decided(TxnMetadata& txn,
                                               const std::shared_ptr<Pass>& pass) {
  if (!is_prepared(txn.record.state)) return;
  table_.begin_change(txn);
  txn.change->unmarked = partitions_of(txn.record);
  txn.change->is_inherited = log()->epoch() && txn.record.client_transaction_version < 2;
  pass->begin();
  txn.change->waiters.emplace_back([pass](const Status& completed) { pass->end(completed); });
  ender_.complete(txn);
}

void PartitionCoordinator::abort(TxnMetadata& txn, bool fences, const std::shared_ptr<Pass>& pass) {
  pass->begin();
  const Decision decision{.transaction_version = txn.record.client_transaction_version,
                          .fences = fences};
  txn.announce_fence();
  ender_.begin_decision(txn, decision, [this, &txn, pass](const Status& decided) {
    if (!decided.ok()) return pass->end(decided);
    table_.wait(txn, [pass](const Status&) { pass->end({}, 1); });
  });
}

void PartitionCoordinator::abort_abandoned(const std::shared_ptr<Pass>& pass) {
  for (TxnMetadata* const unfinished : table_.index().unfinished()) {
    TxnMetadata& txn = *unfinished;
    const bool is_open = txn.record.state == TransactionState::kOngoing;
    if (txn.is_abandoned && is_open && !txn.change && !txn.record.is_in_doubt())
      abort(txn, true, pass);
  }
}

void PartitionCoordinator::abort_timed_out(const std::shared_ptr<Pass>& pass) {
  constexpr std::size_t kNamedMax = 5;
  constexpr std::size_t kShownBytes = 255;
  abort_abandoned(pass);
  std::size_t count = 0;
  std::string named;
  const TimestampMs date = context_.now_ms();
  const std::int64_t now_ns = context_.store.clock().monotonic_ns();
  for (TxnMetadata* const unfinished : table_.index().unfinished()) {
    TxnMetadata& txn = *unfinished;
    // A step of the date must not end the transaction of a `Producer` that is still at work.
    const bool is_live = txn.has_open_producer() && txn.started_ns >= 0;
    const TimestampMs now =
        is_live ? txn.record.start_ms + (now_ns - txn.started_ns) / 1'000'000 : date;
    if (txn.change || !is_timed_out(txn.record, now)) continue;
    txn.ensure_lease()->on_timeout(identity_of(txn.record));
    if (++count <= kNamedMax)
      named +=
          (count == 1 ? "" : ", ") + escape_controls(txn.transactional_id.substr(0, kShownBytes));
    // Without the fence, the producer's own abort is handled as a retry of this one.
    abort(txn, !context_.options.resume_after_timeout || txn.record.client_transaction_version < 2,
          pass);
  }
  if (count == 0) return;
  if (count > kNamedMax) named += " and " + std::to_string(count - kNamedMax) + " more";
  context_.store.events().emit(
      StoreEvent::Kind::kWarning, {},
      "aborting transactions that exceeded transaction.timeout.ms: " + named);
}

/// Writes one batch of tombstones, and continues when that is stored.
void PartitionCoordinator::expire_idle(const std::shared_ptr<Pass>& pass) {
  const TimestampMs now = context_.now_ms();
  RecordBatchBuilder tombstones;
  std::vector<TxnMetadata*> txns;
  for (TxnMetadata* const txn : table_.index().expirable()) {
    if (!is_idle(txn->record, context_.options.id_expiration_ms, now)) break;
    if (txn->change || txn->has_open_producer()) continue;
    const std::string key = encode_txn_log_key(txn->transactional_id);
    tombstones.add({.timestamp_ms = now, .key = key});
    table_.begin_change(*txn);
    txns.push_back(txn);
    if (txns.size() == kIdsPerStep || tombstones.size_bytes() >= kTombstoneBytesMax) break;
  }
  if (!txns.empty()) append_tombstones(std::move(tombstones).finish(), txns, pass);
}

void PartitionCoordinator::append_tombstones(Buffer tombstones,
                                             const std::vector<TxnMetadata*>& txns,
                                             const std::shared_ptr<Pass>& pass) {
  pass->begin();
  const Then report =
      table_.deadlines().bound(Then([this, pass, count = txns.size()](const Status& stored) {
        if (stored.ok() && table_.running().ok()) expire_idle(pass);
        pass->end(stored, stored.ok() ? count : 0);
      }));
  writer_.append(std::move(tombstones), [this, txns, report](const Status& stored) {
    for (TxnMetadata* const txn : txns) {
      if (stored.ok()) table_.set_record(*txn, {});
      table_.end_change(*txn);
    }
    report(stored);
  });
}

}  // namespace oncelog

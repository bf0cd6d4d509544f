// The first row that applies decides about a transaction that a replay has left open:
//
//   The transaction                                  Result
//   is open in the running log                       open, from the offset that it has there
//   has its first batch                              open
//   began below the log start offset, and
//     earlier records may be in a bucket             open
//     compaction cannot have removed a marker        open, unless it has no batch and the running
//                                                    log shows that it has ended
//   has a later batch that the log serves            open, from that batch
//   has none                                         ended
//
// The last two rows are safe because the cleaner keeps a marker as long as it finds a batch of its
// transaction. A batch without a marker is therefore undecided, and always stays in a transaction.
#include "recovery/analysis/rebuilt_transactions.h"

#include <unordered_set>

#include "index/text_files.h"

namespace oncelog {
namespace {

/// What can have happened to the records and markers of a transaction that began in deleted
/// batches.
struct DeletedHistory {
  bool may_be_remote = false;
  bool may_be_compacted = false;
};

/// The settings may have changed since, and offline tools may not know them, so files count too.
Result<DeletedHistory> deleted_history_of(FileSystem& files, const RebuiltLog& log) {
  const Result<FileStat> manifest =
      files.stat(log.directory + '/' + std::string(kManifestCopyFile));
  if (!manifest.ok() && manifest.error().code != ErrorCode::kNotFound) return manifest.error();
  const bool is_tiered_by_kafka = log.stored_start.value_or(log.first_base) < log.first_base;
  return DeletedHistory{
      log.options.is_tiered || manifest.ok() || is_tiered_by_kafka,
      log.options.is_compacted || read_cleaner_checkpoint(files, log.directory).value_or(0) > 0};
}

}  // namespace

Status settle_transactions(FileSystem& files, const RebuiltLog& log, Replay& replay) {
  std::unordered_set<ProducerId> known;
  for (const OngoingTxn& txn : log.known_open) {
    if (txn.first_offset >= log.end) continue;
    known.insert(txn.producer_id);
    replay.restart_transaction(txn.producer_id, txn.first_offset);
  }
  std::optional<DeletedHistory> deleted;
  for (const OngoingTxn& txn : replay.state().txns().open()) {
    Offset first = replay.first_served_batch(txn);
    if (known.contains(txn.producer_id) || first == txn.first_offset) continue;
    bool is_exact = false;
    if (txn.first_offset < log.start) {
      if (!deleted) {
        ONCELOG_TRY_ASSIGN(deleted, deleted_history_of(files, log));
      }
      is_exact = !deleted->may_be_compacted;
      const bool has_ended = log.is_known_ended && log.is_known_ended(txn.producer_id);
      if (deleted->may_be_remote || (is_exact && !has_ended)) continue;
    }
    if (log.find_first_batch) {
      ONCELOG_TRY_ASSIGN(first, log.find_first_batch(txn));
    }
    if (first == kNoOffset || !is_exact) replay.restart_transaction(txn.producer_id, first);
  }
  return {};
}

}  // namespace oncelog

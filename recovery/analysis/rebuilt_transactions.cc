// The first row that applies decides about a transaction that a replay has left open:
//
//   The transaction                          Result
//   is open in the running log               open, from the offset that it has there
//   has its first batch                      open
//   began in a deleted segment, and
//     earlier records may be in a bucket     open
//     the log was never compacted            open, unless it has no batch and the running log
//                                            shows that it has ended
//   has a later batch                        open; in a compacted log, from that batch
//   has none                                 ended
//
// The last two rows are safe because the cleaner keeps a marker as long as it finds a batch of its
// transaction. A batch without a marker is therefore undecided, and always stays in a transaction.
// For the same reason, a batch below the log start offset counts until its segment is deleted: the
// cleaner still sees it, and so does every check of the transaction index.
//
// A corrupt or missing segment may hold a batch of any transaction, so the transactions stay open.
// But if the replay has passed a gap in a compacted log, a marker may have been there. Either
// decision could then be wrong, and the rebuild fails.
#include "recovery/analysis/rebuilt_transactions.h"

#include <unordered_set>
#include <vector>

#include "index/text_files.h"

namespace oncelog {
namespace {

/// What can have happened to records and markers that the segments lack.
struct RemovedHistory {
  bool may_be_remote = false;
  bool may_be_compacted = false;
};

/// The settings may have changed since, and offline tools may not know them, so files count too.
Result<RemovedHistory> removed_history_of(FileSystem& files, const RebuiltLog& log) {
  const Result<FileStat> manifest =
      files.stat(log.directory + '/' + std::string(kManifestCopyFile));
  if (!manifest.ok() && manifest.error().code != ErrorCode::kNotFound) return manifest.error();
  const bool is_tiered_by_kafka = log.stored_start.value_or(log.first_base) < log.first_base;
  return RemovedHistory{
      log.options.is_tiered || manifest.ok() || is_tiered_by_kafka,
      log.options.is_compacted || read_cleaner_checkpoint(files, log.directory).value_or(0) > 0};
}

bool is_corrupt_or_missing(const Status& status) {
  return !status.ok() && (status.error().code == ErrorCode::kDamaged ||
                          status.error().code == ErrorCode::kNotFound);
}

}  // namespace

Status settle_transactions(FileSystem& files, const RebuiltLog& log, Replay& replay) {
  std::unordered_set<ProducerId> known;
  for (const OngoingTxn& txn : log.known_open) {
    if (txn.first_offset >= log.end) continue;
    known.insert(txn.producer_id);
    replay.restart_transaction(txn.producer_id, txn.first_offset);
  }
  std::vector<OngoingTxn> in_doubt = replay.state().txns().open();
  std::erase_if(in_doubt, [&](const OngoingTxn& txn) {
    return known.contains(txn.producer_id) || replay.first_live_batch(txn) == txn.first_offset;
  });
  if (in_doubt.empty()) return {};
  ONCELOG_TRY_ASSIGN(const RemovedHistory history, removed_history_of(files, log));
  std::erase_if(in_doubt, [&](const OngoingTxn& txn) {
    const bool has_ended = log.is_known_ended && log.is_known_ended(txn.producer_id);
    return txn.first_offset < replay.live_base() &&
           (history.may_be_remote || !(history.may_be_compacted || has_ended));
  });
  if (log.find_first_batches) {
    const Status found = log.find_first_batches(in_doubt);
    const bool may_lack_marker = history.may_be_compacted && log.has_gap;
    if (!may_lack_marker && is_corrupt_or_missing(found)) return {};
    ONCELOG_TRY(found);
  }
  for (const OngoingTxn& txn : in_doubt) {
    const Offset first = log.find_first_batches ? txn.first_offset : replay.first_live_batch(txn);
    if (first == kNoOffset || history.may_be_compacted)
      replay.restart_transaction(txn.producer_id, first);
  }
  return {};
}

}  // namespace oncelog

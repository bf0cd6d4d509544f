// Compares the open transactions of each partition with __transaction_state.
#include "txn/store/interrupted_parts.h"

#include <algorithm>

#include "oncelog/inspect.h"
#include "oncelog/transaction_log.h"

#include "recovery/inspect/journal_cache.h"
#include "storage/internal/own_files.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/recovery_guard.h"

namespace oncelog {
namespace {

bool is_listed_in(const TransactionLogContents& stored, FileSystem& files,
                  const std::string& directory) {
  const Result<PartitionInspector> log = PartitionInspector::open(files, directory);
  if (!log.ok() || log->open_transactions().empty()) return log.ok();
  const Result<LogState> state = log->state();
  if (!state.ok()) return false;
  const TopicPartition name = log->directory().name.value_or(TopicPartition());
  return std::ranges::all_of(state->producers, [&](const ProducerInfo& known) {
    const ProducerIdentity producer{known.producer_id, known.epoch};
    const auto has_epoch = [&producer](const TransactionLogEntry& entry) {
      return std::ranges::count(entry.interrupted, producer) > 0;
    };
    return known.txn_first_offset == kNoOffset || std::ranges::none_of(stored.entries, has_epoch) ||
           stored.status_of(name, producer.id, producer.epoch) == OpenTxnStatus::kRunning;
  });
}

}  // namespace

bool are_transactions_listed(FileSystem& files, const std::vector<std::string>& data_dirs,
                             const std::set<TopicPartition>& settled) {
  JournalCache cached(files);  // so that the partitions share one reading of the checkpoints
  const Result<TransactionLogContents> stored = read_transaction_log(cached, data_dirs);
  if (!stored.ok() || !stored->errors.empty()) return false;
  // Only a `Producer` that defers its syncs has such epochs, and a prepared transaction has none.
  if (std::ranges::all_of(stored->entries, [](const TransactionLogEntry& entry) {
        return entry.interrupted.empty();
      }))
    return true;
  return std::ranges::all_of(data_dirs, [&](const std::string& data_dir) {
    const Result<PartitionListing> listing = list_partitions(files, data_dir);
    return listing.ok() && listing->unreadable.empty() &&
           std::ranges::all_of(listing->partitions, [&](const std::string& directory) {
             const auto name = parse_partition_name(directory.substr(directory.rfind('/') + 1));
             return (name && settled.contains(*name)) || is_listed_in(*stored, cached, directory);
           });
  });
}

Status release_guard_of_copy(FileSystem& files, const std::string& copy) {
  if (!files.stat(copy + '/' + std::string(kTransactionGuard)).ok() ||
      !are_transactions_listed(files, {copy}))
    return {};
  ONCELOG_TRY(RecoveryGuard(files, copy).remove());
  return files.sync_directory(copy);
}

}  // namespace oncelog

// Replays __transaction_state read-only, keeping the latest record of each transactional id.
#include "oncelog/transaction_log.h"

#include <algorithm>
#include <map>
#include <utility>

#include "oncelog/inspect.h"
#include "oncelog/internal_partitions.h"

#include "recovery/inspect/journal_cache.h"
#include "recovery/inspect/partition_directory.h"
#include "txn/coordinator/partition_rules.h"
#include "txn/datadir/catalog_file.h"
#include "txn/log/settings/settings_file.h"
#include "txn/records/name_partition.h"
#include "txn/records/txn_log_records.h"

namespace oncelog {
namespace {

using EntriesById = std::map<std::string, TransactionLogEntry>;

Status apply_coordinator_record(const RecordView& record, EntriesById& entries) {
  if (!record.key) return make_error(ErrorCode::kInvalidRecord, "the record has no key");
  const auto id = decode_txn_log_key(*record.key);
  if (!id.ok()) return id.error().code == ErrorCode::kUnsupportedFormat ? Status{} : id.status();
  if (!record.value) {
    entries.erase(*id);
    return {};
  }
  ONCELOG_TRY_ASSIGN(TxnLogValue value, decode_txn_log_value(*record.value));
  note_interruption(value);
  TransactionLogEntry& entry = entries[*id];
  entry = {*id,
           value.producer_id,
           value.previous_producer_id,
           value.producer_epoch,
           value.state,
           value.timeout_ms,
           value.start_ms,
           value.last_update_ms,
           {},
           0,
           value.client_transaction_version,
           value.is_in_doubt(),
           value.interrupted};
  if (!value.topics) return {};
  for (const TxnLogValue::Topic& topic : *value.topics) {
    for (const std::int32_t partition : topic.partitions)
      entry.partitions.push_back({topic.name, partition});
  }
  return {};
}

Result<EntriesById> read_coordinator_partition(FileSystem& files, const std::string& path) {
  ONCELOG_TRY_ASSIGN(const auto log, PartitionInspector::open(files, path));
  EntriesById entries;
  Status applied;
  const auto apply = [&](const RecordView& record) {
    applied = apply_coordinator_record(record, entries);
    return applied.ok();
  };
  ONCELOG_TRY_ASSIGN(const Offset next, log.read({.isolation = Isolation::kLogEnd}, apply));
  if (!applied.ok()) return std::move(applied).error().at(path).with_offset(next - 1);
  return entries;
}

void add_coordinator_partition(FileSystem& files, const std::string& path, std::int32_t partition,
                               TransactionLogContents& out) {
  auto entries = read_with_retries(files, path, [&](const PartitionDirectory& directory) {
    if (directory.has_journal && !directory.in_use) out.has_pending_journal = true;
    return read_coordinator_partition(files, directory.path);
  });
  if (!entries.ok()) {
    out.errors.push_back(std::move(entries).error());
    return;
  }
  out.partitions.push_back(partition);
  for (auto& [id, entry] : *entries) {
    entry.log_partition = partition;
    out.entries.push_back(std::move(entry));
  }
}

/// Whether the directory is all of a store that oncelog wrote. Several directories have catalogs.
bool is_whole_store(FileSystem& files, const std::string& data_dir) {
  const auto lacks = [&](std::string_view name) {
    const Result<FileStat> found = files.stat(data_dir + '/' + std::string(name));
    return !found.ok() && found.error().code == ErrorCode::kNotFound;
  };
  const std::string first = data_dir + '/' + std::string(kTransactionLogTopic) + "-0/";
  return files.stat(first + std::string(kSettingsFile)).ok() && lacks(kCatalogFile) &&
         lacks("__cluster_metadata-0");
}

/// A few consecutive partitions may be one broker's or one disk's share of a larger topic.
bool holds_whole_topic(const TransactionLogContents& log, bool is_all_of_store) {
  const auto count = static_cast<std::int32_t>(log.partitions.size());
  return log.errors.empty() &&
         (count >= kDefaultInternalPartitions || (count == 1 && is_all_of_store)) &&
         log.partitions.back() == count - 1 &&
         std::ranges::adjacent_find(log.partitions) == log.partitions.end() &&
         std::ranges::all_of(log.entries, [&](const TransactionLogEntry& entry) {
           return partition_of_name(entry.transactional_id, count) == entry.log_partition;
         });
}

}  // namespace

std::string_view to_string(OpenTxnStatus status) noexcept {
  switch (status) {
    case OpenTxnStatus::kUnknown:
      break;
    case OpenTxnStatus::kRunning:
      return "running";
    case OpenTxnStatus::kCommitting:
      return "committing";
    case OpenTxnStatus::kAborting:
      return "aborting";
    case OpenTxnStatus::kHanging:
      return "hanging";
    case OpenTxnStatus::kPrepared:
      return "prepared";
  }
  return "unknown";
}

const TransactionLogEntry* TransactionLogContents::find(ProducerId producer_id) const {
  if (producer_id == kNoProducerId) return nullptr;
  const auto found = std::ranges::find_if(entries, [&](const TransactionLogEntry& entry) {
    return entry.producer_id == producer_id || entry.previous_producer_id == producer_id;
  });
  return found == entries.end() ? nullptr : &*found;
}

OpenTxnStatus TransactionLogContents::status_of(const TopicPartition& partition,
                                                ProducerId producer_id, ProducerEpoch epoch) const {
  const TransactionLogEntry* const entry = find(producer_id);
  if (entry == nullptr) return complete ? OpenTxnStatus::kHanging : OpenTxnStatus::kUnknown;
  if (entry->producer_id != producer_id) return OpenTxnStatus::kHanging;
  // The coordinator stores an epoch before a producer can use it, so this replica is lagging.
  if (entry->producer_epoch < epoch) return OpenTxnStatus::kUnknown;
  if (std::ranges::count(entry->partitions, partition) == 0) return OpenTxnStatus::kHanging;
  if (entry->prepared) return OpenTxnStatus::kPrepared;
  if (entry->state == TransactionState::kOngoing) return OpenTxnStatus::kRunning;
  const bool commits = entry->state == TransactionState::kPrepareCommit;
  if (!commits && entry->state != TransactionState::kPrepareAbort) return OpenTxnStatus::kHanging;
  // Version 2 stores the decision with the bumped epoch, which the next transaction then uses.
  if (entry->transaction_version >= 2 && entry->producer_epoch == epoch)
    return OpenTxnStatus::kUnknown;
  return commits ? OpenTxnStatus::kCommitting : OpenTxnStatus::kAborting;
}

Result<TransactionLogContents> read_transaction_log(FileSystem& files,
                                                    const std::vector<std::string>& data_dirs) {
  TransactionLogContents out;
  JournalCache cached(files);
  for (const std::string& data_dir : data_dirs) {
    ONCELOG_TRY_ASSIGN(const auto listed, files.list(data_dir));
    for (const DirEntry& entry : listed) {
      const auto name = parse_partition_name(entry.name);
      if (name && name->topic == kTransactionLogTopic)
        add_coordinator_partition(cached, data_dir + '/' + entry.name, name->partition, out);
    }
  }
  std::ranges::sort(out.partitions);
  std::ranges::sort(out.entries, {}, &TransactionLogEntry::transactional_id);
  out.complete =
      holds_whole_topic(out, data_dirs.size() == 1 && is_whole_store(files, data_dirs[0]));
  return out;
}

}  // namespace oncelog

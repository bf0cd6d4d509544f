// Decides from the files whether the transaction guard is needed, and creates and removes it.
#include "txn/store/transaction_guard.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>

#include "oncelog/inspect.h"
#include "oncelog/internal_partitions.h"
#include "oncelog/transaction_log.h"

#include "recovery/inspect/journal_cache.h"
#include "storage/internal/own_files.h"
#include "txn/datadir/catalog_file.h"
#include "txn/records/txn_log_records.h"
#include "txn/store/store_core.h"

namespace oncelog {
namespace {

struct InterruptedPart {
  TopicPartition partition;
  ProducerIdentity producer;
};

bool has_entry(FileSystem& files, const std::string& data_dir, std::string_view name) {
  return files.stat(data_dir + '/' + std::string(name)).ok();
}

bool may_have_entry(FileSystem& files, const std::string& data_dir, std::string_view name) {
  const Result<FileStat> found = files.stat(data_dir + '/' + std::string(name));
  return found.ok() || found.error().code != ErrorCode::kNotFound;
}

/// Only a `Producer` that defers its syncs has such epochs, and a prepared transaction has none.
bool has_interrupted_epochs(const TransactionLogContents& stored) {
  return std::ranges::any_of(
      stored.entries, [](const TransactionLogEntry& entry) { return !entry.interrupted.empty(); });
}

Status add_interrupted_parts(FileSystem& files, const std::string& path,
                             const TransactionLogContents& stored,
                             std::vector<InterruptedPart>& out) {
  ONCELOG_TRY_ASSIGN(const PartitionInspector log, PartitionInspector::open(files, path));
  if (log.open_transactions().empty()) return {};
  ONCELOG_TRY_ASSIGN(const LogState state, log.state());
  for (const ProducerInfo& known : state.producers) {
    if (known.txn_first_offset == kNoOffset) continue;
    const ProducerIdentity producer{known.producer_id, known.epoch};
    const auto has_epoch = [&producer](const TransactionLogEntry& entry) {
      return std::ranges::count(entry.interrupted, producer) > 0;
    };
    if (std::ranges::any_of(stored.entries, has_epoch))
      out.push_back({log.directory().name.value_or(TopicPartition()), producer});
  }
  return {};
}

/// The partitions in which a transaction of an interrupted epoch is open.
Result<std::vector<InterruptedPart>> find_interrupted_parts(
    FileSystem& files, const std::vector<std::string>& data_dirs,
    const TransactionLogContents& stored) {
  std::vector<InterruptedPart> parts;
  if (!stored.errors.empty()) return stored.errors.front();
  if (!has_interrupted_epochs(stored)) return parts;
  for (const std::string& data_dir : data_dirs) {
    ONCELOG_TRY_ASSIGN(const PartitionListing listing, list_partitions(files, data_dir));
    if (!listing.unreadable.empty())
      return make_error(ErrorCode::kIo, "not a readable directory").at(listing.unreadable.front());
    for (const std::string& path : listing.partitions)
      ONCELOG_TRY(add_interrupted_parts(files, path, stored, parts));
  }
  return parts;
}

std::string transaction_guard_path(const std::string& data_dir) {
  return data_dir + '/' + std::string(kTransactionGuard);
}

Status sync_segments(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  for (const DirEntry& entry : entries) {
    if (!entry.name.ends_with(".log")) continue;
    ONCELOG_TRY_ASSIGN(const auto file, files.open(directory + '/' + entry.name, OpenMode::kRead));
    ONCELOG_TRY(file->sync());
  }
  return files.sync_directory(directory);
}

/// A killed process can leave records that neither a segment nor the journal has on the device.
Status sync_transaction_log(FileSystem& files, const std::vector<std::string>& data_dirs,
                            const TransactionLogContents& stored) {
  std::set<std::int32_t> partitions;
  for (const TransactionLogEntry& entry : stored.entries)
    if (!entry.interrupted.empty()) partitions.insert(entry.log_partition);
  for (const std::string& data_dir : data_dirs) {
    for (const std::int32_t partition : partitions) {
      const std::string name =
          to_string(TopicPartition{std::string(kTransactionLogTopic), partition});
      if (may_have_entry(files, data_dir, name))
        ONCELOG_TRY(sync_segments(files, data_dir + '/' + name));
    }
  }
  return {};
}

}  // namespace

bool needs_transaction_guard(FileSystem& files, const std::vector<std::string>& data_dirs,
                             GuardFor target) {
  const auto any = [&](auto test, std::string_view name) {
    return std::ranges::any_of(
        data_dirs, [&](const std::string& data_dir) { return test(files, data_dir, name); });
  };
  if (any(has_entry, kTransactionGuard)) return true;
  JournalCache cached(files);
  const auto may_have_journal = [&cached](const std::string& data_dir) {
    const auto journals = JournalCache::journals_of(cached, data_dir);
    return !journals.ok() || !journals->empty();
  };
  // `recover` ends no transaction in a cluster's replicas, so it would never remove the guard.
  if (std::ranges::none_of(data_dirs, may_have_journal) || any(has_entry, kMemberFile))
    return false;
  const Result<TransactionLogContents> stored = read_transaction_log(cached, data_dirs);
  if (!stored.ok()) return true;
  // A store with a catalog may have further data directories, and the transaction in one of those.
  if (has_interrupted_epochs(*stored) && any(may_have_entry, kCatalogFile)) return true;
  const auto parts = find_interrupted_parts(cached, data_dirs, *stored);
  if (!parts.ok() || !parts->empty()) return true;
  return target == GuardFor::kReplay && !sync_transaction_log(files, data_dirs, *stored).ok();
}

Status create_transaction_guard(FileSystem& files, const std::string& data_dir) {
  const Status made = files.make_directory(transaction_guard_path(data_dir));
  return !made.ok() && made.error().code == ErrorCode::kAlreadyExists ? Status{} : made;
}

bool has_transaction_guard(StoreCore& store) {
  return std::ranges::any_of(store.data_dirs(), [&store](const DataDirSummary& directory) {
    return directory.state != DataDirSummary::State::kFailed &&
           has_entry(store.shard().io().files(), directory.path, kTransactionGuard);
  });
}

Status remove_transaction_guard(StoreCore& store) {
  FileSystem& files = store.shard().io().files();
  for (const DataDirSummary& directory : store.data_dirs()) {
    if (!has_entry(files, directory.path, kTransactionGuard)) continue;
    ONCELOG_TRY(files.remove_directory(transaction_guard_path(directory.path)));
    ONCELOG_TRY(files.sync_directory(directory.path));
  }
  return {};
}

Status remove_transaction_guard_if_listed(Store& store) {
  std::vector<std::string> data_dirs;
  for (const DataDirSummary& directory : store.data_dirs()) {
    if (directory.state == DataDirSummary::State::kFailed)
      return make_error(ErrorCode::kIo, "the data directory is offline").at(directory.path);
    data_dirs.push_back(directory.path);
  }
  // The coordinator lists a partition without a sync.
  for (const LogSummary& summary : store.logs()) {
    if (const auto log = store.find_log(summary.name); log.ok()) ONCELOG_TRY((*log)->flush());
  }
  StoreCore& core = *StoreCore::of(store);
  JournalCache cached(core.shard().io().files());
  ONCELOG_TRY_ASSIGN(const TransactionLogContents stored, read_transaction_log(cached, data_dirs));
  ONCELOG_TRY_ASSIGN(const auto parts, find_interrupted_parts(cached, data_dirs, stored));
  for (const InterruptedPart& part : parts) {
    if (stored.status_of(part.partition, part.producer.id, part.producer.epoch) ==
        OpenTxnStatus::kRunning)
      continue;
    return make_error(ErrorCode::kBusy, "the interrupted transaction of producer " +
                                            std::to_string(part.producer.id) + " is still open")
        .at(to_string(part.partition));
  }
  return remove_transaction_guard(core);
}

}  // namespace oncelog

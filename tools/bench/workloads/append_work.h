// The logs, batches and producers of an append load.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/store.h"

#include "tools/bench/workloads/batch_cycle.h"
#include "tools/bench/workloads/record_values.h"
#include "tools/common/io_files.h"

namespace oncelog::tools::bench {

enum class LogChoice : std::uint8_t {
  kRoundRobin,
  kRandom,
  kPerCaller,  ///< caller i appends only to log i
};

struct AppendWork {
  std::int64_t partitions = 1;
  std::int64_t record_bytes = 1024;  ///< of each record's value
  std::int64_t records = 1;          ///< per batch
  Codec codec = Codec::kNone;
  Durability durability = Durability::kDurable;
  bool transactional = false;  ///< from idempotent producers, in transactions
  /// A log gets a commit marker after this many batches of a producer; 0: the caller writes it.
  std::int64_t batches_per_marker = 100;
  std::int64_t shards = 1;  ///< `StoreOptions::shards_per_directory`
  CommitStrategy commit = CommitStrategy::kSharedJournal;
  LogChoice log_choice = LogChoice::kRoundRobin;

  std::int64_t batch_bytes() const { return records * record_bytes; }
};

/// Creates partitions 0..count-1 with shared flushes.
Result<std::vector<std::shared_ptr<Log>>> create_partitions(Store& store, const std::string& topic,
                                                            std::int64_t count,
                                                            const LogOptions& options);

struct StoreLogs {
  std::shared_ptr<Store> store;
  std::vector<std::shared_ptr<Log>> logs;
};

/// Opens a store and creates partitions 0..count-1 of the topic "bench".
Result<StoreLogs> create_store_logs(const StoreOptions& options, std::int64_t count,
                                    const LogOptions& log_options = {});

/// A store with new logs in a temporary directory.
class ScratchStore {
 public:
  /// `parent` is on the disk to be measured.
  static Result<ScratchStore> open(const std::string& parent, const AppendWork& work);
  const std::vector<std::shared_ptr<Log>>& logs() const { return opened_.logs; }
  Store& store() const { return *opened_.store; }
  const StoreLogs& opened() const { return opened_; }
  Status close() const { return opened_.store->close(); }

 private:
  explicit ScratchStore(TemporaryDirectory directory) : directory_(std::move(directory)) {}
  TemporaryDirectory directory_;  // removed after the store is destroyed
  StoreLogs opened_;
};

/// One append, ready to be sent.
struct ReadyBatch {
  std::size_t log = 0;
  Buffer bytes;
  AppendOptions options;
};

/// The producer of a caller, and the marker that commits its transaction in a log (to be appended
/// with AppendOrigin::kCoordinator).
ProducerIdentity producer_of(std::size_t caller);
Buffer commit_marker(const ProducerIdentity& producer);

/// The batches of one caller. Transactional ones must be appended in order.
class BatchSource {
 public:
  /// `caller` determines the producer and the first log. Construct it before a measurement.
  BatchSource(const AppendWork& work, std::size_t caller);
  ReadyBatch next();

 private:
  std::size_t choose_log();
  Buffer data_batch(std::size_t log);

  const AppendWork work_;
  const ProducerIdentity producer_;
  std::size_t next_log_;
  std::mt19937 random_;
  std::vector<Sequence> sequences_;        // by log
  std::vector<std::int64_t> uncommitted_;  // batches of the open transaction, by log
  RecordValues values_;
  std::shared_ptr<const BatchCycle> plain_;  // null if the batches have sequence numbers
  std::size_t next_plain_;
};

}  // namespace oncelog::tools::bench

// What a load appends: the logs, the batches, and the producers that they come from.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/store.h"

#include "tools/common/io_files.h"

namespace oncelog::tools::bench {

struct AppendWork {
  std::int64_t partitions = 1;
  std::int64_t record_bytes = 1024;  ///< of each record's value; half of it compresses well
  std::int64_t records = 1;          ///< per batch
  Codec codec = Codec::kNone;
  Durability durability = Durability::kDurable;
  bool transactional = false;  ///< from idempotent producers, in transactions
  /// A log gets a commit marker after so many batches of a producer; 0: whoever appends does that.
  std::int64_t batches_per_marker = 100;
  std::int64_t shards = 1;  ///< `StoreOptions::shards_per_directory`
  CommitStrategy commit = CommitStrategy::kSharedJournal;

  std::int64_t batch_bytes() const { return records * record_bytes; }
};

/// Creates partitions 0..count-1 with shared flushes.
Result<std::vector<std::shared_ptr<Log>>> create_partitions(Store& store, const std::string& topic,
                                                            std::int64_t count,
                                                            const LogOptions& options);

/// A store with fresh logs in a scratch directory, which goes with it.
class ScratchStore {
 public:
  /// `parent` is on the disk to be measured.
  static Result<ScratchStore> open(const std::string& parent, const AppendWork& work);
  const std::vector<std::shared_ptr<Log>>& logs() const { return logs_; }
  Store& store() const { return *store_; }
  Status close() { return store_->close(); }

 private:
  explicit ScratchStore(TemporaryDirectory directory) : directory_(std::move(directory)) {}
  TemporaryDirectory directory_;  // last to go
  std::shared_ptr<Store> store_;
  std::vector<std::shared_ptr<Log>> logs_;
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

/// The batches of one caller, to all logs in turn. Its appends to one log must not overtake each
/// other.
class BatchSource {
 public:
  /// `caller` decides its producer and the log that it begins with.
  BatchSource(const AppendWork& work, std::size_t caller);
  ReadyBatch next();

 private:
  Buffer data_batch(std::size_t log);

  const AppendWork work_;
  const ProducerIdentity producer_;
  std::vector<std::string> values_;
  Buffer plain_;  // copied for each append when no producer numbers them
  std::size_t next_log_;
  std::vector<Sequence> sequences_;    // by log
  std::vector<std::int64_t> unended_;  // batches of the open transaction, by log
};

}  // namespace oncelog::tools::bench

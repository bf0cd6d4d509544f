// Reads a store without locking or changing it, also while another process writes to it.
//
//   auto store = oncelog::ReadOnlyStore::open({.data_dirs = {"data"}});
//   auto log = (*store)->open_log({.topic = "orders", .partition = 0});
//   auto next = (*log)->read({}, print);
//   (*log)->refresh();
//   next = (*log)->read({.from = *next}, print);
//
// STABILITY  stable
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/inspect.h"
#include "oncelog/io.h"
#include "oncelog/log_options.h"
#include "oncelog/log_state.h"
#include "oncelog/offset_store.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

class ReadOnlyDirectories;
struct RemoteManifest;

struct ReadOnlyOptions {
  std::vector<std::string> data_dirs = {};  ///< all of the writer's `StoreOptions::data_dirs`
  std::shared_ptr<Io> io = nullptr;         ///< null: make_system_io()
  /// Stop at the high watermark in the writer's offset checkpoint, as a reader of a replica must.
  /// Otherwise all written batches are visible, which can include some that are not yet synced.
  bool checkpointed_high_watermark = false;
};

/// A view of a log that has every record acknowledged before it was opened or refreshed. A call
/// refreshes the view by itself if the writer has deleted, truncated, replaced or moved the files
/// it needs. For a view that never changes, use `PartitionInspector`, which then fails with
/// kNotFound.
///
/// It does not read the bucket of a tiered log. A read or search that needs records below
/// `PartitionOffsets::local_start` fails with kRemoteUnavailable, and has that in `Error::offset`.
///
/// THREADS  one at a time. Calls block. LIFETIME  may outlive its store.
class ReadOnlyLog {
 public:
  ReadOnlyLog(std::shared_ptr<const ReadOnlyDirectories> directories, TopicPartition name,
              PartitionInspector view);

  const TopicPartition& name() const { return name_; }
  const PartitionOffsets& offsets() const { return offsets_; }
  /// Advances the view. It rereads the log from the sidecar's offset, so poll sparingly.
  /// Errors, after which the view is unchanged: those of `ReadOnlyStore::open_log`.
  Status refresh();

  /// As `PartitionInspector::read`. A refresh before the first visit selects the records again. A
  /// later one continues the same selection, so no record is visited twice. The read then fails
  /// with kOffsetOutOfRange if the next record is deleted, or the last visited one is replaced.
  Result<Offset> read(const RecordReadOptions& options,
                      const PartitionInspector::RecordVisitor& visit);
  /// The first record whose timestamp is at least `timestamp`, if any. Errors: those of `read`.
  Result<std::optional<Offset>> offset_for_time(TimestampMs timestamp);
  /// Producers, transactions, leader epochs and segments at the end of the view.
  Result<LogState> state();
  /// The stored settings, or the defaults. Errors: those of `read_stored_options`.
  Result<LogOptions> options();

 private:
  friend class ReadOnlyStore;
  template <class T, class Call>
  Result<T> refreshing(const Call& call);
  Status adopt(PartitionInspector view);
  Error remote_error() const;
  Result<Offset> read_view(RecordReadOptions options, const RecordVisitor& visit) const;

  std::shared_ptr<const ReadOnlyDirectories> directories_;
  TopicPartition name_;
  PartitionInspector view_;
  PartitionOffsets offsets_;
  std::shared_ptr<const RemoteManifest> uploaded_;  // null if the view has the whole log
};

/// THREADS  any. Calls block.
class ReadOnlyStore {
 public:
  /// Errors:
  /// - kInvalidArgument: `data_dirs` is empty.
  /// - kNotFound: a directory does not exist, or none holds a store.
  /// - kPolicyViolation: a directory is an unfinished backup or restore.
  static Result<std::shared_ptr<ReadOnlyStore>> open(const ReadOnlyOptions& options);
  explicit ReadOnlyStore(std::shared_ptr<const ReadOnlyDirectories> directories);

  /// The logs that exist now, sorted. Errors: kIo if the disk of a data directory is missing;
  /// kDamaged if the catalog is corrupt.
  Result<std::vector<TopicPartition>> logs() const;
  /// Errors:
  /// - kNotFound: the log does not exist.
  /// - kIo: it is, or may be, in a data directory that is missing.
  /// - kDamaged: the catalog is corrupt.
  /// - Those of `PartitionInspector::open`.
  Result<std::unique_ptr<ReadOnlyLog>> open_log(const TopicPartition& name) const;
  /// The result of `OffsetStore::offsets` for each group. It also has the provisional initial
  /// offsets, so that an operator can reset them. Errors:
  /// - kDamaged: a record of __consumer_offsets cannot be decoded.
  /// - Those of `logs`, `open_log` and `ReadOnlyLog::read`.
  Result<std::map<std::string, std::vector<GroupOffset>>> group_offsets() const;

 private:
  std::shared_ptr<const ReadOnlyDirectories> directories_;
};

}  // namespace oncelog

// The components that producers and consumers use, and one call that opens them.
//
//   auto backend = oncelog::Backend::open_at("data", {{"orders"}, {"invoices"}});
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/offset_store.h"
#include "oncelog/store.h"
#include "oncelog/transaction_coordinator.h"

namespace oncelog {

/// A topic for `Backend::open`.
struct TopicOptions {
  std::string name;
  /// The minimum number of partitions, 1..100,000. Missing ones are created, and none is deleted.
  std::int32_t partitions = 1;
  /// The settings to change and store in every partition, by the names of `apply_config`. A value
  /// that is the same as at the last open does not replace one that keeps more records; see
  /// docs/reference/configuration.md#settings-passed-at-startup.
  std::map<std::string, std::string> config = {};
};

struct BackendOptions {
  OffsetStoreOptions offsets = {};
  CoordinatorOptions coordinator = {};
};

/// The records for one log in `Backend::append_atomically`. They form one batch.
struct AtomicAppend {
  std::shared_ptr<Log> log;
  std::vector<RecordInput> records;            ///< one without a timestamp gets the current time
  std::optional<Offset> expected_offset = {};  ///< as in AppendOptions
};

struct AtomicAppendResult {
  Offset first_offset = kNoOffset;  ///< of the first record
  Offset end_offset = kNoOffset;    ///< after the transaction's marker; the next expected offset
};

/// One result for each AtomicAppend, in order.
using AtomicAppendResults = Result<std::vector<AtomicAppendResult>>;

/// A store with open logs, and the optional components built on it.
struct Backend {
  std::shared_ptr<Store> store = nullptr;
  std::shared_ptr<TransactionCoordinator> coordinator = nullptr;  ///< required by producers
  std::shared_ptr<OffsetStore> offsets = nullptr;  ///< required to commit or read offsets

  /// Opens the store, its logs, the offset store and the coordinator, and creates the missing
  /// partitions of `topics`. Make the same call at every start. `Store::find_log` returns a log.
  /// A new partition gets the settings of its topic's other partitions.
  ///
  /// If a topic is neither in `topics` nor internal, a log of it stays closed if it is corrupt or
  /// has lost records. So does one without stored settings, as Kafka writes it, because it may be
  /// compacted or a replica. Records are deleted only by an explicitly set retention or compaction.
  ///
  /// Aborts the undecided transactions that a `Producer` or `append_atomically` left behind, unless
  /// they are prepared, or their producer has `reopen` and is still open in this process. Keeps
  /// those of Kafka's clients and of unknown origin. If a marker cannot be written, it reports a
  /// kWarning event and retries in the background.
  ///
  /// Errors, after which nothing is open:
  /// - kInvalidArgument: a topic is invalid, internal or listed twice, or `options` selects
  ///   replication.
  /// - Those of Store::open, OffsetStore::open and TransactionCoordinator::open.
  /// - kDamaged: one of `topics` is corrupt or has lost records (see recorded_loss.h), or the
  ///   stored settings of any log are corrupt.
  /// - The others of Store::open_log_with, for the first log that fails. To continue without that
  ///   log, open the components separately.
  static Result<Backend> open(const StoreOptions& store_options,
                              const std::vector<TopicOptions>& topics = {},
                              const BackendOptions& options = {});
  /// Calls `open` with the `application_preset` of a data directory. Without a `listener`, warnings
  /// and errors are printed to standard error. Errors: those of `open`.
  static Result<Backend> open_at(const std::string& path,
                                 const std::vector<TopicOptions>& topics = {},
                                 std::function<void(const StoreEvent&)> listener = nullptr);
  /// Durably appends to several logs, and commits all the records or none, also after a crash.
  /// On disk it is a Kafka transaction, whose marker takes one more offset in each log, and readers
  /// with kReadCommitted see the logs change one after another. The records are copied. A later
  /// append can overtake a call in progress. On success the records are visible, unless an earlier
  /// open transaction holds back a log's last stable offset.
  ///
  /// All batches are validated before any is appended, and all expected offsets are checked at one
  /// instant. A call takes one flush if its logs share a journal with the coordinator, and it has
  /// at most 128 KiB. Concurrent calls share that flush. Any other call is undecided for a while,
  /// and conditional appends to its logs then fail with kBusy.
  ///
  /// Up to 64 calls run at once, under the transactional ids oncelog-atomic-append-0 to -63, and
  /// further ones wait in order. An id's first use after `open` takes up to two more flushes.
  ///
  /// Errors, after which no such reader sees any of the records:
  /// - kInvalidArgument: the list or an entry's `records` is empty, a log is null, listed twice or
  ///   of another store, `coordinator` is null or replicated, or there is an expected offset and
  ///   the logs are on different shards.
  /// - kInvalidTopic: a log belongs to an internal topic.
  /// - kOffsetConflict: `Error::path` is that log's directory, and `Error::offset` its end. Nothing
  ///   is stored, not even a marker.
  /// - kBusy: retry.
  /// - The others of Log::append, also for the coordinator's own log. A batch that a log had
  ///   already accepted is aborted, so it and its marker take offsets.
  ///
  /// kOutcomeUnknown means that a write of the commit or of a marker has failed. The next `open` at
  /// the latest then shows all the records or none.
  AtomicAppendResults append_atomically(const std::vector<AtomicAppend>& appends) const;
  /// Does not block, and is allowed in a callback. `done` runs as the callbacks of a Log do.
  /// The call counts against StoreOptions::queue_memory_bytes, and fails with kBusy beyond it.
  void append_atomically(const std::vector<AtomicAppend>& appends,
                         std::function<void(AtomicAppendResults)> done) const;
  /// Copies all logs as of one instant, while producers and consumers continue.
  /// Errors: those of Store::back_up.
  Status back_up(const std::string& data_dir) const;
  /// Deletes the records of `topic` below the positions that all `groups` have durably committed,
  /// but not past the last stable offset. To free their space, it rolls the active segment, and
  /// ignores file.delete.delay.ms. On a full disk, it uses the store's reserve.
  /// See docs/guides/running-a-job.md#deleting-consumed-input.
  ///
  /// It writes nothing until a partition has about 4 MiB or a whole segment to delete, or the disk
  /// is full. More than four partitions share 16 MiB, with at least 64 KiB each. So call it after
  /// every commit, and after an empty poll, which can store a position past aborted records.
  ///
  /// A partition is skipped unless every group has an offset that is in the log's range and passes
  /// the consumer's check for lost records. A provisional initial offset, -1 and the offset of an
  /// open transaction do not count. If a missing offset blocks a deletion, the store warns once for
  /// that group and topic. A group that has only an initial offset has consumed nothing, so only
  /// the aborted records and markers before the first committed record are deleted.
  ///
  /// Errors:
  /// - kInvalidArgument: `groups` is empty, `store` or `offsets` is null, or the latter is
  ///   replicated.
  /// - kInvalidTopic: the topic is internal.
  /// - kPolicyViolation: a partition is compacted.
  /// - kNotFound, kNotOpen: the topic does not exist, or a partition is not open.
  /// - Those of OffsetStore::offsets.
  /// - The first of Log::fetch and Log::delete_records. The other partitions are still processed.
  Status delete_consumed(const std::string& topic, const std::vector<std::string>& groups) const;
  /// Closes the coordinator and then the store, even if the former fails.
  /// Errors: the first of TransactionCoordinator::close and Store::close.
  Status close() const;
};

}  // namespace oncelog

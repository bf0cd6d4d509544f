// A consumer of whole topics, or of explicitly assigned partitions.
//
//   auto consumer = oncelog::Consumer::subscribe(backend, {"orders"}, {.group = "g"});
//   auto records = (*consumer)->poll(1000);
//   for (const oncelog::ConsumedRecord& one : *records) use(*one.partition, one.record);
//   (*consumer)->commit();
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "oncelog/backend.h"
#include "oncelog/offset_store.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

class ConsumerCore;
class TransactionInput;

/// auto.offset.reset: the position to use without a committed offset, or when it is out of range.
enum class OffsetReset : std::uint8_t { kEarliest, kLatest };

struct ConsumerOptions {
  Isolation isolation = Isolation::kReadCommitted;
  std::string group = {};  ///< start at this group's committed offsets; empty: use `reset`
  OffsetReset reset = OffsetReset::kEarliest;
  std::int64_t bytes_max = 1 << 20;  ///< per partition and poll; one batch may exceed it
  /// Makes `poll` fail if records were deleted before they were read, or if records that were read
  /// are gone: after a truncation, a power loss, or a recreation of the log. `reset` then only
  /// selects the first position. Compaction is not reported. If false, the consumer continues
  /// at a truncation that it sees, and otherwise at `reset`. With a group, it also makes the
  /// consumer store some offsets by itself; see `Consumer`.
  bool fail_on_data_loss = true;
  std::int64_t records_max = kUnlimited;  ///< max.poll.records, >= 1
  /// fetch.max.bytes, >= 1: the memory for fetched, decompressed and decoded records of all
  /// partitions. One batch may exceed it.
  std::int64_t memory_bytes_max = 50 << 20;
};

/// The members of `ConsumerOptions`, with the defaults of `Consumer::subscribe`.
struct SubscribeOptions {
  Isolation isolation = Isolation::kReadCommitted;
  std::string group = {};
  OffsetReset reset = OffsetReset::kEarliest;
  std::int64_t bytes_max = 1 << 20;
  bool fail_on_data_loss = true;
  std::int64_t records_max = 500;
  std::int64_t memory_bytes_max = 50 << 20;
};

/// Borrows the consumer's memory: valid until its next `poll`, `prefetch`, `seek` or `rewind`.
struct ConsumedRecord {
  const TopicPartition* partition = nullptr;
  RecordView record;
};

/// docs/guides/running-a-job.md#positions says where a consumer begins. The next two sections
/// apply to one with a group and `fail_on_data_loss`.
///
/// INITIAL OFFSETS  If the group has no offset for a partition, the consumer stores its position
/// there, so that a restart before the first commit skips nothing.
/// - `open` stores a provisional initial offset. OffsetStore::offsets omits it, so a program can
///   see that its group is new.
/// - The first poll or wait replaces that with the position where reading begins. From then on the
///   initial offset never rises, but `seek` can lower it.
/// - A commit replaces it, unless the consumer has not moved from it yet.
///
/// SKIPPED OFFSETS  Deleted markers and aborted records are not a loss. So a poll that finds only
/// those commits the position after them, and keeps the offset's metadata and leader epoch. It
/// commits nothing while a record that it has returned is uncommitted, in any partition. If an
/// operator moves the offset meanwhile, that offset is kept until the partition returns a record.
///
/// LOST RECORDS  After a truncation, other records reuse the offsets. So each offset is committed
/// with the log's topic id and the checksum of the last batch, which the next consumer checks.
/// - Kafka's clients commit no checksum, so their offsets are only checked against the log's range.
/// - A truncation goes unnoticed if the record before the offset was replaced by an identical one,
///   or has since been deleted or compacted.
/// - If `oncelog repair --topic-id` changes a log's id, the log counts as recreated.
///
/// After Producer::begin_with, the functions have these further errors:
/// - kInvalidTxnState: `seek`, `rewind` or `commit` was called before the transaction ended. Or
///   `poll` was called while it is prepared, or while its commit or abort must be repeated.
/// - Those of `rewind`: the rewind after an abort failed. Every call tries it again.
///
/// THREADS  one at a time, except for `wake_up`.
class Consumer {
 public:
  /// Assigns `partitions` to a new consumer. A partition listed more than once is assigned once.
  /// Errors:
  /// - kInvalidArgument: `backend.store` is null, `group` is set and `backend.offsets` is null, or
  ///   a limit is out of range.
  /// - kNotOpen: a partition's log is not open.
  /// - kUnstableOffsetCommit: an open transaction has an offset of the group for one of
  ///   `partitions`. Opening a producer with its transactional id ends it, unless it is prepared.
  /// - Those of OffsetStore::offsets.
  static Result<std::unique_ptr<Consumer>> open(const Backend& backend,
                                                const std::vector<TopicPartition>& partitions,
                                                const ConsumerOptions& options = {});
  /// Opens a consumer of all partitions of `topics`. It reads a partition from its start, whatever
  /// `reset` says, if it is created while the consumer is open, or if the group's offsets show that
  /// it was added after the group began. The offsets of Kafka's clients cannot show that. Unlike in
  /// Kafka, a group does not divide the partitions among its consumers.
  /// Errors:
  /// - kInvalidArgument: `topics` is empty.
  /// - kNotFound: a topic does not exist.
  /// - Those of `open`.
  static Result<std::unique_ptr<Consumer>> subscribe(const Backend& backend,
                                                     const std::vector<std::string>& topics,
                                                     const SubscribeOptions& options = {});
  explicit Consumer(std::unique_ptr<ConsumerCore> core);
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;
  ~Consumer();

  /// Returns the next records, in order within each partition, and advances the positions past
  /// them. Waits up to `timeout_ms` for records, then returns an empty span. It does not wait if
  /// that is negative; pass kUnlimited for no limit. With Driver::kCaller, another thread must call
  /// `Store::poll` during the wait.
  /// Errors:
  /// - kOffsetOutOfRange, kOffsetGap: with `fail_on_data_loss`, until `seek` is called for the
  ///   partition. `Error::path` is "topic-partition", and `Error::offset` is where to resume.
  ///   That is the new end if the log was truncated while this consumer was open, and otherwise the
  ///   log start or the end of the gap. Commit after the `seek`, or the next `rewind` or restart
  ///   returns to the lost position.
  /// - kNotOpen: a log was deleted, and its buffered records were returned. Open a new consumer.
  /// - kInvalidTxnState: Producer::send_offsets got offsets of records that this consumer returned,
  ///   and the transaction was aborted, has failed or has lost its producer. It lasts until
  ///   `rewind`, a `seek` in the partition that `Error::path` names, or a commit of those offsets.
  ///   An abort before `send_offsets` counts too, once the producer has sent this consumer's
  ///   offsets in an earlier transaction. The records of the last poll remain valid.
  /// - Those of Log::fetch, Log::when and `read_records`. If other partitions have records, the
  ///   error is deferred to the next call.
  Result<std::span<const ConsumedRecord>> poll(std::int64_t timeout_ms = 0);
  /// Ends the wait of the current `poll`, or else of the next one that would wait. Any thread.
  void wake_up();
  /// Reads and decodes the records of the next `poll`, and returns whether there are any. The
  /// positions advance only in that `poll`, which does no I/O unless a log was truncated meanwhile.
  /// An event loop can therefore run this on another thread, and abandon it without losing records.
  /// Errors: those of `poll`.
  Result<bool> prefetch();
  /// Calls `ready` once, as a callback of the store, when `poll` may have records or an error. Does
  /// not block. A further call and the destructor complete it early.
  /// Errors: those of Log::when. That log gets no more records, but may still have unread ones.
  void when(std::function<void(Status)> ready);

  /// The next offset of each partition, for Producer::send_offsets or OffsetStore::commit.
  /// While the rewind after an abort fails, the offsets are -1, which those functions refuse.
  std::vector<GroupOffset> positions() const;
  /// As an element of `positions`, for a caller that has processed the records below `offset`.
  /// May read the batch before `offset`.
  /// Errors:
  /// - kNotFound: the partition is not assigned to this consumer.
  /// - kInvalidArgument: `offset` is negative.
  /// - kOffsetOutOfRange: the log was truncated below `offset` after it was read.
  Result<GroupOffset> position_at(const TopicPartition& partition, Offset offset) const;
  /// Sets a partition's position. Commit after a seek that skips input, or a restart undoes it.
  ///
  /// If the group has only an initial offset, a backward seek within the log's range lowers that
  /// too, but not below where this consumer opened. It waits for that write, except in a callback
  /// or with a replicated offset store. If the write fails, the seek still succeeds, the store
  /// warns, and each empty poll tries again.
  /// Errors:
  /// - kNotFound: the partition is not assigned to this consumer.
  Status seek(const TopicPartition& partition, Offset offset);
  Status seek(const TopicPartition& partition, OffsetReset where);
  /// Moves all positions back to the group's committed offsets. A partition without one returns to
  /// its last `seek`, or else to where the consumer began. Call it after aborting a transaction of
  /// Producer::begin, to poll its input again. Producer::begin_with does not need it. An offset
  /// that another worker has committed is checked again, so `poll` can report a loss again.
  /// Errors, after which no position has changed:
  /// - kInvalidArgument: the consumer has no group.
  /// - kUnstableOffsetCommit: an open transaction has an offset for one of the partitions.
  /// - Those of OffsetStore::offsets.
  Status rewind();
  /// Commits the positions for the group. Skips those that are stored already, unless that was over
  /// a tenth of OffsetStoreOptions::retention_ms ago. They are written atomically, as one batch of
  /// any size, whatever the max.message.bytes of __consumer_offsets.
  /// Errors:
  /// - kInvalidArgument: the consumer has no group.
  /// - Those of OffsetStore::commit.
  Status commit();
  void commit(std::function<void(Status)> done);
  /// Commits `offset`, the next one to process, for one partition. Keeps the position.
  /// Errors: those of `position_at` and `commit`.
  Status commit(const TopicPartition& partition, Offset offset);
  void commit(const TopicPartition& partition, Offset offset, std::function<void(Status)> done);

 private:
  friend class ProducerCore;
  /// Joins the transaction that a producer of `store` is beginning.
  Result<std::shared_ptr<TransactionInput>> join(const StoreCore& store) const;

  std::unique_ptr<ConsumerCore> core_;
};

}  // namespace oncelog

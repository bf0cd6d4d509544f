// The log of one partition, obtained from a Store.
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

#include "oncelog/append.h"
#include "oncelog/buffer.h"
#include "oncelog/compaction.h"
#include "oncelog/completion_queue.h"
#include "oncelog/fetch.h"
#include "oncelog/log_options.h"
#include "oncelog/log_state.h"
#include "oncelog/record_batch.h"
#include "oncelog/record_read.h"
#include "oncelog/recovery_report.h"
#include "oncelog/remote.h"
#include "oncelog/result.h"
#include "oncelog/scrub.h"
#include "oncelog/types.h"

namespace oncelog {

class Log;
class LogCore;
class StoreCore;

/// The result of a timestamp lookup. The offset is -1 if no record matches.
struct TimestampOffset {
  Offset offset = kNoOffset;
  TimestampMs timestamp = kNoTimestamp;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
};
inline constexpr TimestampMs kLatestTimestamp = -1;
inline constexpr TimestampMs kEarliestTimestamp = -2;
inline constexpr TimestampMs kMaxTimestamp = -3;
inline constexpr TimestampMs kEarliestLocalTimestamp = -4;    ///< `LogOffsets::local_start`
inline constexpr TimestampMs kLatestTieredTimestamp = -5;     ///< the last uploaded offset
inline constexpr TimestampMs kEarliestPendingTimestamp = -6;  ///< the next offset to upload

struct LeaderEpochEnd {
  LeaderEpoch epoch = kNoLeaderEpoch;
  Offset end_offset = kNoOffset;
};

/// A consistent snapshot of a log's offsets.
struct LogOffsets {
  Offset log_start = 0;
  /// The start of the oldest transaction with no marker below the high watermark, or else the high
  /// watermark.
  Offset last_stable = 0;
  Offset high_watermark = 0;
  Offset durable_end = 0;  ///< with Durability::kWritten, it can be below the high watermark
  Offset log_end = 0;      ///< end of written data, readable with Isolation::kLogEnd
  /// The end for Isolation::kAcknowledged. Only `truncate` and `truncate_fully` lower it, whereas a
  /// full disk or a shortage discards the batches above it. With Durability::kDurable it also
  /// survives a power loss.
  Offset acknowledged_end = 0;
  /// The end for Isolation::kUnsynced, at or above `acknowledged_end`. With a shared journal it can
  /// be above `log_end`. Once the log has taken part in a single-flush commit, it equals
  /// `acknowledged_end`, because a marker must not be copied before its decision is durable.
  Offset unsynced_end = 0;
  /// The first offset that is served from the disk. Those from `log_start` up to it are in the
  /// bucket.
  Offset local_start = 0;
  /// The end of the records that this replica knows to be uploaded, or `log_start` if there are
  /// none; -1 without tiered storage.
  Offset remote_end = kNoOffset;
};

/// How a long poll ended.
enum class WaitOutcome : std::uint8_t { kReady, kTimedOut, kCancelled };
/// Identifies a long poll of one log. Never 0.
using WaitId = std::uint64_t;

/// One partition of a Fetch request, for `Store::when_any`.
struct WaitPosition {
  std::shared_ptr<Log> log;
  Offset offset = 0;
  bool allows_follower = false;  ///< keep waiting although the log has resigned
};

/// Identifies a call of `Store::when_any`. Dropping it does not cancel the wait.
struct WaitTicket {
  std::shared_ptr<Log> log = nullptr;  ///< the first of the list
  WaitId id = 0;                       ///< 0 if the wait ended at once

  /// Ends the wait with kCancelled, unless it ends otherwise first. Does not block.
  void cancel() const;
};

/// A partition log. Functions list their errors in addition to these common ones:
/// - kNotOpen: the log is closed or deleted.
/// - kIo: I/O failed. After a failed write or sync, the log is offline until it is reopened.
/// - kIo with EMFILE, ENFILE or ENOMEM: a shortage; retry. It also fails the unacknowledged appends
///   that depend on the call. The log recovers at its next write or close, and with
///   `StoreOptions::background` tries that every 500 ms.
/// - kDiskFull: a change needs space that is not available.
/// - kDamaged: a change was attempted on a log that is read-only because of corruption.
/// - kInvalidArgument: a blocking call was made inside a callback.
///
/// `Error::path` is the file concerned, or else the log's directory or name.
///
/// THREADS  thread-safe. Callbacks run on the store's thread or in `Store::poll`. Those of calls
/// made before `close` have run when it returns. A function that takes a callback does not block,
/// is allowed in a callback, and accepts a null one.
class Log {
 public:
  Log(std::shared_ptr<LogCore> core, std::shared_ptr<StoreCore> store);
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;
  ~Log();

  /// Appends one record, whose bytes are copied. Without a timestamp it gets the time of the
  /// store's clock. It has no producer id, so a retry is stored again unless it has an
  /// `expected_offset`. Errors: those of `append_records`.
  Result<AppendResult> append_record(const RecordInput& record, const AppendOptions& options = {});
  void append_record(const RecordInput& record, const AppendOptions& options, AppendCallback done);
  /// The same for several records. They form one batch, so all or none are stored.
  ///
  /// Errors:
  /// - kInvalidArgument: `records` is empty, or the origin is not kClient.
  /// - kMessageTooLarge: the batch of all records exceeds max.message.bytes.
  /// - Those of `append`.
  Result<AppendResult> append_records(const std::vector<RecordInput>& records,
                                      const AppendOptions& options = {});
  void append_records(const std::vector<RecordInput>& records, const AppendOptions& options,
                      AppendCallback done);
  /// Visits the selected records in offset order on the calling thread, and returns the offset
  /// from which to continue. It does not wait for new records; `when` does. No lock is held while
  /// `visit` runs, so that may read or append. Like `fetch`, the call is allowed in a callback,
  /// where it delays the other callbacks while it waits for the disk.
  ///
  /// The read stops at the end that the log had at the call. But a concurrent compaction may remove
  /// a record in favour of one that was appended meanwhile. A read without `end` or `last` then
  /// continues to the new end, so that it misses no key.
  ///
  /// It begins by reading a few kilobytes. With `last`, it reads a few kilobytes for each step of a
  /// search, and the batches from the first selected record on about twice, also aborted ones.
  ///
  /// Errors, possibly after some records were visited:
  /// - kInvalidArgument: `visit` is null, or `end`, `count` or `last` is negative. Or the caller is
  ///   a callback, and the records would have to be downloaded.
  /// - kOffsetOutOfRange: `from` is outside the log, or a concurrent deletion or truncation has
  ///   removed the next record. Without `from`, a deletion before the first visit is no error.
  /// - Those of `fetch` and of RecordReader.
  Result<Offset> read(const RecordReadOptions& options, const RecordVisitor& visit) const;

  /// Appends one batch, or several with AppendOrigin::kReplica. Successful appends complete in
  /// offset order, once they have the requested durability. A rejected append stores nothing. If
  /// its error is one that Kafka's clients retry, the log acts as after `note_refusal`.
  ///
  /// A client's batch with the sequences of one of its producer's last five is a duplicate if it
  /// has the same keys, values and headers. The log reads the original to find out. That delays no
  /// other append, so a duplicate can complete after later appends and changes of leadership. Its
  /// bytes count towards `StoreOptions::queue_memory_bytes` until then.
  ///
  /// Errors:
  /// - kCorruptBatch, kInvalidRecord: the batch or a record is malformed.
  /// - kInvalidRecord: a client's record for __consumer_offsets or __transaction_state is not one
  ///   that the topic's coordinator could load from this partition.
  /// - kUnsupportedFormat, kUnsupportedCompression: unsupported magic or codec.
  /// - kInvalidTimestamp: a timestamp is outside the configured range.
  /// - kMessageTooLarge: the batch exceeds max.message.bytes or a decoding limit.
  /// - kRecordListTooLarge: the append exceeds segment.bytes, and the origin is not kReplica.
  /// - kOutOfOrderSequence: the batch is neither the producer's next one nor a duplicate, or it
  ///   would overtake a refused one. If its sequences were used for other records, take a new
  ///   epoch.
  /// - kInvalidProducerEpoch, kCoordinatorFenced: the producer or coordinator epoch is stale.
  /// - kInvalidTxnState: the guard is missing, or a non-transactional batch is inside a
  ///   transaction.
  /// - kConcurrentTransactions: the producer's previous transaction has no marker yet.
  /// - kFencedLeaderEpoch, kUnknownLeaderEpoch: `leader_epoch` is older or newer than the log's.
  ///   A replica's may be newer. Unless it is, a leader also rejects batches of older epochs.
  /// - kNotLeader: the log has resigned, and the origin is not kReplica.
  /// - kOffsetsOutOfOrder: a replica's offsets do not increase.
  /// - kInvalidArgument: a replica's batches span more offsets than a segment can hold.
  /// - kOffsetOutOfRange: the offset would overflow.
  /// - kOffsetConflict, kBusy: see `AppendOptions::expected_offset`.
  /// - kBusy: the append queue of the log or the store is full. Or a failed write has dropped the
  ///   transaction's first batch since this one was verified; verify again before the retry.
  ///   Or the original of a possible duplicate cannot be read at present.
  /// - kRemoteUnavailable: see `RemoteState::needs_restart` and `awaits_bucket`.
  void append(Buffer bytes, const AppendOptions& options, AppendCallback done);
  /// The blocking form, which also waits for room in the queue.
  Result<AppendResult> append(Buffer bytes, const AppendOptions& options = {});
  /// Call this if your broker itself refuses a batch with a retriable error, before it appends the
  /// producer's next one. `sequence` is the batch's base sequence. Does not block.
  ///
  /// A producer that the log does not know may start at any sequence. After this call, its higher
  /// sequences in that epoch fail with kOutOfOrderSequence, until it has stored a batch or two
  /// minutes have passed. The call has no effect for a known producer, or with a negative value.
  /// The log keeps 16,384 such notes until it is closed. If it needs more, unknown producers
  /// without a note get kBusy for two minutes, unless they start at sequence 0.
  void note_refusal(ProducerIdentity producer, Sequence sequence);

  /// Reads batches on the calling thread, without blocking appends. Below
  /// `intact_start` it can wait for the bucket, and a page then ends with its block.
  ///
  /// Errors:
  /// - kOffsetOutOfRange: the offset is below the log start or above the log end, which is
  ///   `unsynced_end` for Isolation::kUnsynced.
  /// - kDamaged: the data at the offset is corrupt.
  /// - kOffsetGap: a segment is missing; `Error::offset` is the next available offset.
  /// - kBusy: a concurrent truncation interfered; retry.
  /// - kRemoteUnavailable, kRemoteCorrupt: the block could not be downloaded, or was wrong twice.
  /// - kUnsupportedFormat: the page reaches a legacy batch, and `convert_legacy` is false.
  Result<FetchPage> fetch(const FetchRequest& request, FetchBuffer& buffer) const;
  /// As `fetch`, but returns nothing where that might wait for the disk, the bucket or the log's
  /// shard.
  std::optional<Result<FetchPage>> try_fetch(const FetchRequest& request,
                                             FetchBuffer& buffer) const;
  /// Never blocks. Returns the result of `try_fetch` if there is one, and drops `done`. Otherwise
  /// the data directory's reader fetches into `buffer`, which must stay valid and unused until
  /// `done` runs. `Store::close` waits for that; `Log::close` does not. A stalled disk delays only
  /// the fetches of its own logs. Errors: those of `fetch`.
  std::optional<Result<FetchPage>> fetch_async(const FetchRequest& request, FetchBuffer& buffer,
                                               std::function<void(Result<FetchPage>)> done) const;
  /// Finds the first record at or after `timestamp`, in either tier. `timestamp` can also be one
  /// of the constants from kLatestTimestamp to kEarliestPendingTimestamp.
  ///
  /// Errors:
  /// - kInvalidArgument: any other negative timestamp.
  /// - kDamaged: the search reached a corrupt batch.
  /// - kRemoteUnavailable, kRemoteCorrupt: as for `fetch`.
  Result<TimestampOffset> offset_for_timestamp(TimestampMs timestamp, Isolation isolation) const;
  /// Long poll: calls `ready` as soon as `offset` is readable at `isolation`.
  ///
  /// Errors:
  /// - kBusy: this was the oldest of more than 10,000 waiting polls; call again.
  void when(Offset offset, Isolation isolation, std::function<void(Status)> ready);
  /// As above, but it also ends after `timeout_ms` (negative: never) or when it is cancelled.
  /// `done` is called exactly once.
  WaitId when(Offset offset, Isolation isolation, std::int64_t timeout_ms,
              std::function<void(Result<WaitOutcome>)> done);
  /// The blocking form. Unlike a blocking append, it never runs the shard's event loop if the shard
  /// has a thread of its own. The same holds for `Consumer::poll`.
  Result<WaitOutcome> wait(Offset offset, Isolation isolation, std::int64_t timeout_ms);
  /// For acks=all: a long poll that is ready once the high watermark is above `offset`, the last
  /// offset of an append in leader epoch `epoch`. Unlike `when`, it never mistakes a later leader's
  /// records for that append. It continues if a newer epoch is assigned without a resignation.
  ///
  /// Errors:
  /// - kNotLeader: the log has resigned since `epoch` was assigned, or has not led in `epoch` since
  ///   it was opened.
  /// - kBusy: as for `when`.
  WaitId when_replicated(Offset offset, LeaderEpoch epoch, std::int64_t timeout_ms,
                         std::function<void(Result<WaitOutcome>)> done);
  /// Ends a long poll with kCancelled, unless it ends otherwise first. Does not block.
  void cancel_wait(WaitId id);
  /// Cancels every waiting `wait`, and every long poll that returned an id. Does not block.
  void cancel_waits();

  LogOffsets offsets() const;
  /// Raises the high watermark, clamped to the log's range, and returns its new value. After the
  /// first call it no longer advances automatically.
  Result<Offset> set_high_watermark(Offset offset);
  /// The asynchronous form, which is allowed in a callback. `done` may be null.
  void set_high_watermark(Offset offset, std::function<void(Result<Offset>)> done);
  /// Starts a leader epoch at the log end. Later appends are stamped with it. Completes once
  /// earlier appends have succeeded or failed, so that `leader_epoch_start` is final. After an I/O
  /// error, repeat the call; the log may already lead in the new epoch, and upload its segments.
  ///
  /// Errors:
  /// - kInvalidArgument: `epoch` is negative.
  /// - kFencedLeaderEpoch: `epoch` is older than the current one, or the log has resigned from it.
  Status assign_leader_epoch(LeaderEpoch epoch);
  void assign_leader_epoch(LeaderEpoch epoch, std::function<void(Status)> done);
  /// Makes the log a follower until a new epoch is assigned or the log is reopened: appends of
  /// clients and coordinators and all `when_replicated` polls fail with kNotLeader. This holds even
  /// if the call returns an error. Completes once earlier appends have succeeded or failed, so that
  /// the log end is the follower's fetch offset.
  Status resign_leadership();
  void resign_leadership(std::function<void(Status)> done);
  /// The latest epoch that was assigned or appended; -1 if there is none.
  LeaderEpoch leader_epoch() const;
  /// The first offset of that epoch, or the log start if that is higher; -1 if there is none.
  Offset leader_epoch_start() const;
  /// As OffsetForLeaderEpoch: the newest epoch at or below `epoch`, and its end offset. Both are -1
  /// if the log has no epochs or `epoch` is newer than all of them.
  Result<LeaderEpochEnd> end_offset_for_epoch(LeaderEpoch epoch) const;

  /// Durably advances the log start offset and returns it. -1 means the high watermark. With
  /// `StoreOptions::background`, segments below it are deleted about a second later, and their
  /// files after file.delete.delay.ms. It costs one sync. In a replica, a tiered log or a store
  /// with several data directories, or if the records are not durable yet, it instead rewrites a
  /// file that lists every log.
  ///
  /// Errors:
  /// - kOffsetOutOfRange: `offset` is above the high watermark or below -1.
  /// - kBusy: with `duplicate_search`, a reload or a waiting truncation, move or close interrupted
  ///   the hashing of compressed batches, whose hashes take one more sync to save. Retry the call.
  Result<Offset> delete_records(Offset offset);
  void delete_records(Offset offset, std::function<void(Result<Offset>)> done);
  /// Durably removes the batch that contains `offset` and all later ones. If it fails for a
  /// shortage of descriptors or memory, the log still completes it later.
  ///
  /// Errors:
  /// - kOffsetOutOfRange: `offset` is negative.
  /// - kDamaged: a corrupt batch below `offset` hides the new end. No batch is removed, and the
  ///   log is offline until it is reopened.
  Status truncate(Offset offset);
  void truncate(Offset offset, std::function<void(Status)> done);
  /// Durably removes all records and restarts the log at `offset`. In a tiered log, this deletes
  /// the records below `offset` as `delete_records` does.
  ///
  /// Errors:
  /// - kOffsetOutOfRange: `offset` is negative.
  Status truncate_fully(Offset offset);
  void truncate_fully(Offset offset, std::function<void(Status)> done);
  /// Starts a new segment unless the active one is empty. Returns the active segment's base offset.
  Result<Offset> roll();
  /// Makes everything accepted so far durable in the segment files.
  Status flush();
  void flush(std::function<void(Status)> done);
  /// The end of the batches that are in the segment files. With `CommitStrategy::kSharedJournal`,
  /// later ones are in memory, and are cheaper to fetch as bytes than as file ranges. Never blocks.
  Offset file_end() const;
  /// An upper bound on the bytes from the batch of `offset` to `file_end`, or `limit` if that is
  /// less or the offset is not local. A few are cheaper to copy than to send as a file range. It is
  /// closest if the segment's index is loaded, and makes no system call.
  std::int64_t file_bytes_from(Offset offset, std::int64_t limit) const;

  /// Returns the `AppendOptions::guard` that the first append of a transaction needs under
  /// `LogOptions::txn_verification`, or 0 if none is needed.
  ///
  /// Errors:
  /// - kInvalidArgument: the producer id, epoch or sequence is negative.
  /// - kInvalidProducerEpoch: the epoch is stale.
  /// - kConcurrentTransactions: a transaction of an earlier epoch is still open.
  Result<VerificationToken> start_verification(ProducerId producer_id, ProducerEpoch epoch,
                                               Sequence sequence, int transaction_version = 1);
  /// The asynchronous form, which is allowed in a callback.
  void start_verification(ProducerId producer_id, ProducerEpoch epoch, Sequence sequence,
                          int transaction_version,
                          std::function<void(Result<VerificationToken>)> done);
  /// Expires the producers that have no open transaction, and whose last timestamp and last append
  /// are both `producer_expiration_ms` old. Returns their number. A crash can bring them back
  /// until the next expiry.
  Result<std::size_t> expire_producers();
  /// Deletes segments by age, size and log start offset, and returns their number. Also removes
  /// files whose file.delete.delay.ms has passed. A tiered log also applies its local limits to
  /// uploaded segments, and rolls an idle segment so that it can be uploaded. It first confirms
  /// their objects; if the bucket fails or takes 5 s, it keeps them and reports kRemoteFailed.
  /// If the segments have the only copy of a producer's state, it first saves that, and fails with
  /// any error of the save except kDiskFull. The save takes up to three more syncs, and writes the
  /// sidecar, whose size grows with the number of producers.
  Result<std::size_t> apply_retention();

  /// Does the periodic work of a tiered log now. Every replica reads the bucket's manifest, and
  /// copies it if it agrees with the log. The leader also publishes its log start offset, uploads
  /// the sealed segments below the last stable offset, and deletes unlisted objects. With
  /// Visibility::kEmbedder, only `assign_leader_epoch` makes a leader. A follower that is behind
  /// the manifest copies the part that it has committed.
  ///
  /// A log without replicas that ends below the manifest continues at the manifest's end, if the
  /// bucket has all its records. Opening the log does that too. It waits about 2 s for a bucket
  /// that does not respond, or 10 s if the log is a backup.
  ///
  /// A leader uploads a local segment again if one of its objects is missing.
  ///
  /// Errors:
  /// - kRemoteUnavailable: a request failed.
  /// - kRemoteCorrupt: the manifest is invalid, lost or outdated, or contradicts the log.
  /// - kFencedLeaderEpoch: a leader of a later epoch has written the manifest.
  /// - kBusy: a truncation, resignation or other writer interfered, or the high watermark is below
  ///   the manifest's end; retry.
  /// - kDamaged, kOffsetGap: the next segment to upload is corrupt or missing.
  Status sync_remote();
  void sync_remote(std::function<void(Status)> done);
  /// Stops or resumes uploads and local retention, as while another replica has no bucket. Unlike
  /// remote.log.copy.disable, it ends when the log is closed, and the waiting segments count as a
  /// backlog. A running upload continues. Does no I/O and is allowed in a callback.
  void pause_uploads(bool is_paused);
  /// For replicas that learn of changed settings at different times. Without this call, a leader
  /// deletes the objects as soon as it has turned tiered storage off. After it, `sync_remote` only
  /// records that switch in the manifest, and deletes what `consent` permits. Call it with `{}`
  /// after each open, before the log leads. Does no I/O and is allowed in a callback.
  void set_tiering_consent(const TieringConsent& consent);
  /// The offset from which reads need only the disk. It is `LogOffsets::local_start`, until a read
  /// finds an uploaded segment corrupt or missing there, and takes it from the bucket. Does no I/O.
  Offset intact_start() const;
  /// Downloads what a fetch at `offset` needs, if anything, so that `try_fetch` finds it. The
  /// download is shared with other readers. Errors: those of `fetch` that concern the bucket.
  Status load_remote(Offset offset);
  void load_remote(Offset offset, std::function<void(Status)> done);
  /// Makes a tiered log continue the bucket's history. If the log lacks or contradicts the last
  /// uploaded batch, all its local records are removed, and it restarts at the manifest's end with
  /// the producer state and leader epochs of that offset. A corrupt snapshot object is replaced by
  /// an earlier one and the batches after that. Committed records that the bucket lacks are first
  /// set aside in a `-stray` directory, except a follower's that have expired.
  ///
  /// A follower passes -1. With an `epoch`, the call first fences earlier leaders in the bucket.
  /// Afterwards it assigns the epoch, and writes the markers that uploaded transactions lack, with
  /// the outcomes that the bucket records. After an error or a crash, repeat it. A later
  /// `resign_leadership`, `assign_leader_epoch` or truncation ends it promptly with kBusy.
  ///
  /// Errors:
  /// - kRemoteUnavailable, kFencedLeaderEpoch, kBusy: as for `sync_remote`.
  /// - kRemoteCorrupt: the manifest is invalid, lost or outdated. The log is unchanged.
  /// - kInvalidArgument: the log is not tiered.
  Status restart_from_remote(LeaderEpoch epoch = kNoLeaderEpoch);
  void restart_from_remote(LeaderEpoch epoch, std::function<void(Status)> done);
  /// Does no I/O and is allowed in a callback.
  RemoteState remote_state() const;
  /// Likewise. A log that awaits its bucket owns no objects.
  RemoteOwner remote_owner() const;

  /// Durably copies the log to `data_dir`/<topic>-<partition> while appends continue, and returns
  /// the copy's end offset. Rolls first. The copy is independent of the log, and uses reflinks
  /// where possible. It may lack segments that retention deletes meanwhile. Corrupt batches are
  /// copied unchanged, and reported through `integrity`.
  ///
  /// Errors:
  /// - kAlreadyExists: `data_dir` has the partition, or leftovers of it that could change the copy.
  /// - kLocked: `data_dir` is in use.
  /// - kBusy: a truncation or compaction interrupted every attempt.
  /// - kDamaged: a segment file is shorter than what was written to it.
  Result<Offset> checkpoint_to(const std::string& data_dir);
  /// Reads all segments from the device, verifies their CRCs and metadata, and rebuilds wrong
  /// derived files. Blocks only the caller. Corruption is returned in the report, not as an error.
  ///
  /// Errors:
  /// - kIo, kNotFound: a file is unreadable, or a segment is missing.
  /// - kBusy: a segment looked wrong while it was being changed or the log was offline, or the log
  ///   was closed during the scrub.
  Result<ScrubReport> scrub(const ScrubOptions& options = {});
  /// Runs one compaction pass, which keeps the newest record of each key in sealed segments below
  /// the last stable offset. Fetches and appends continue; segments are replaced atomically. The
  /// pass ends at a corrupt segment, which `skipped` and `integrity` report. Later passes stay
  /// below it.
  ///
  /// Errors:
  /// - kPolicyViolation: cleanup.policy does not include "compact".
  /// - kInvalidArgument: `drop_undecodable` is set for a topic that is not internal, or together
  ///   with `only_if_due`.
  /// - kBusy: another pass or a scrub's repair is running, or a truncation or segment deletion
  ///   aborted this pass.
  /// - kDiskFull: the disk or the shared journal is full.
  /// - kUnsupported: the recompressed records exceed the maximum segment size.
  Result<CompactionResult> compact(const CompactionOptions& options = {});

  /// A consistent snapshot of producers, transactions, leader epochs and segments.
  /// Appends wait while it is taken, so monitoring should use `partial_state`.
  Result<LogState> state() const;
  /// As `state`, without the parts that are not selected. Errors: as `state`.
  Result<LogState> partial_state(const LogStateParts& parts = {}) const;
  const TopicPartition& name() const;
  const std::string& directory() const;
  /// 16 bytes as 22 characters of URL-safe base64; empty when the log has none.
  std::string topic_id() const;
  const RecoveryReport& recovery_report() const;
  /// Success, unless the log is known to be corrupt. A kDamaged event reports each change. Does no
  /// I/O and is allowed in a callback.
  ///
  /// Errors:
  /// - kDamaged: the log is read-only or has a recorded loss, or an operation has found a corrupt,
  ///   missing or unreadable file since it was opened. The message gives the first one.
  Status integrity() const;
  LogOptions options() const;
  /// Durably changes the given settings, as in `configure({{"retention.ms", "-1"}})`, and keeps all
  /// other options. Concurrent changes are applied one after another, so none is lost.
  ///
  /// Errors: those of `apply_config` and `set_options`.
  Status configure(const std::map<std::string, std::string>& config);
  void configure(const std::map<std::string, std::string>& config,
                 std::function<void(Status)> done);
  /// Stores the settings durably and reconfigures the log. Lowering durability first records that
  /// durably. Raising it starts a sync without waiting for it. On a full disk, settings that keep
  /// no more records take effect with a warning event, and are stored when there is space, unless
  /// they change user.data.
  ///
  /// `options` replaces all settings, so prefer `configure`. A shorter retention is reported in
  /// a warning event. If `visibility` is unset, a log with Visibility::kEmbedder keeps it, and also
  /// keeps `sole_writer`, `duplicate_search` and `txn_verification`. An empty `user_data` keeps the
  /// stored bytes.
  ///
  /// Errors:
  /// - kInvalidArgument: an option is out of range, or segment.index.bytes differs.
  ///   Tiered storage cannot be enabled without a bucket or a topic id, or for an internal topic.
  /// - kPolicyViolation: it would be turned off without remote.log.delete.on.disable.
  /// - I/O errors: the next open may find the old settings or the new. If they differ in
  ///   remote.storage.enable, uploads and local retention pause until a later call succeeds.
  Status set_options(const LogOptions& options);
  void set_options(const LogOptions& options, std::function<void(Status)> done);

  /// Completes queued appends, syncs, and saves indexes and producer state. The clean-shutdown
  /// marker is written by `Store::close`.
  ///
  /// It first spends up to `StoreOptions::close_maintenance_ms` on uploads, freeing deleted
  /// records, retention and compaction. Uploads get at most four fifths of that time. Work whose
  /// interval is 0 is skipped, and an unfinished upload or compaction pass is discarded.
  Status close();

 private:
  friend struct OptionsEditor;
  friend class Store;
  friend class TransactionCoordinator;
  std::shared_ptr<StoreCore> store_;  // kept alive, so calls can fail safely after a close
  std::shared_ptr<LogCore> core_;
};

}  // namespace oncelog

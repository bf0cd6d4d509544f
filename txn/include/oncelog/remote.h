// Tiered storage: options, manifests, and functions that work on a bucket without a Store.
//
// STABILITY  preview
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/log_state.h"
#include "oncelog/object_store.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

struct RemoteOptions {
  /// The bucket of the logs that set remote.storage.enable. Without one, no log can enable it, and
  /// a log that has it serves only its local part.
  std::shared_ptr<ObjectStore> store = nullptr;
  std::int64_t cache_bytes = 256 << 20;  ///< memory for downloaded blocks, >= 0
  std::uint32_t copier_threads = 10;     ///< logs that upload concurrently, 1..256
  std::uint32_t reader_threads = 10;     ///< concurrent downloads, 1..256
  /// With `StoreOptions::background`, the interval at which `Log::sync_remote` runs on the logs
  /// that need it; 0 disables it. Otherwise closing also uploads the segments that are due.
  std::int64_t interval_ms = 30000;
  /// New uploads are divided into blocks of about this size, 1..2^26. A block is the unit that is
  /// verified and cached.
  std::int64_t block_bytes = 1 << 20;
  /// Limits how long records exist only on the disk: `Log::sync_remote` rolls a leader's active
  /// segment if its last upload is this old, or the bucket has no segment. An open transaction
  /// still delays the upload. -1: no limit.
  std::int64_t upload_wait_ms_max = 3'600'000;
};

/// Names a log in a bucket. Its objects are under `TOPIC-PARTITION/TOPIC_ID/`.
struct RemoteLogId {
  TopicPartition name;
  std::string topic_id;  ///< as `Log::topic_id`
  friend bool operator==(const RemoteLogId&, const RemoteLogId&) = default;
};

struct RemoteSegment {
  std::string name;  ///< its objects are NAME.log, NAME.blocks and NAME.snapshot
  Offset base_offset = 0;
  Offset end_offset = 0;
  std::int64_t bytes = 0;
  TimestampMs largest_timestamp = kNoTimestamp;
  TimestampMs upload_ms = 0;
  std::uint64_t table_hash = 0;     ///< XXH3 of NAME.blocks, which has the hash of each block
  std::uint64_t snapshot_hash = 0;  ///< XXH3 of NAME.snapshot
  friend bool operator==(const RemoteSegment&, const RemoteSegment&) = default;
};

/// The list of a log's uploaded segments. Each replica also keeps a durable copy.
struct RemoteManifest {
  struct LastBatch {
    Offset last_offset = kNoOffset;  ///< -1 if it is unknown, or there is none
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
    std::uint32_t crc = 0;
    friend bool operator==(const LastBatch&, const LastBatch&) = default;
  };

  RemoteLogId log;
  std::int64_t serial = 0;  ///< counts the writes of the manifest
  LeaderEpoch writer_epoch = kNoLeaderEpoch;
  Offset start = 0;  ///< the log start offset
  Offset end = 0;    ///< of the last segment; `start` if there is none
  LastBatch last_batch = {};
  std::vector<LeaderEpochInfo> leader_epochs = {};
  std::map<std::string, std::string> settings = {};  ///< the writer's `stored_config`
  std::vector<RemoteSegment> segments = {};          ///< consecutive
  friend bool operator==(const RemoteManifest&, const RemoteManifest&) = default;
};

/// See `Log::remote_state`.
struct RemoteState {
  std::shared_ptr<const RemoteManifest> manifest;  ///< the log's copy; null if it is not tiered
  /// The log is empty, and its copy does not reach it: `Log::restart_from_remote` was interrupted,
  /// or the copy was lost. Appends fail until that call succeeds.
  bool needs_restart = false;
  /// The result of the last `Log::sync_remote`, also of a periodic one. It is kBusy while a change
  /// of remote.storage.enable is unfinished.
  Status last_sync;
  /// The log may lack records that the bucket has: it is a backup or, without replicas, was created
  /// again, is fenced or has diverged. Appends and deletions fail until `Log::sync_remote` finds
  /// that it can continue the bucket's history. With Visibility::kEmbedder they succeed, so that it
  /// can follow; make it the leader only with `Log::restart_from_remote`. A replica whose committed
  /// records differ from the bucket's does not wait; see oncelog/bucket_history.h.
  ///
  /// If a program assigns leader epochs to a log without replicas, and its backup lacks the epoch
  /// of the last upload, the log waits for `Log::assign_leader_epoch` with that or a later epoch.
  /// An uncompared log without replicas also waits once another log of its store proves outdated.
  bool awaits_bucket = false;
  /// The serial number of a manifest on which the log waits, or 0; see `TieringConsent`. A leader
  /// that has turned tiered storage off waits for the consent to empty it. A replica that has
  /// turned tiered storage on again applies no local retention until it reads a later one.
  std::int64_t switch_serial = 0;
};

/// The deletions to which all replicas have agreed, while tiered storage is being turned off. See
/// `Log::set_tiering_consent`.
struct TieringConsent {
  /// The new log start offset, or -1; at most the local start is used. It applies while the log
  /// sets remote.log.copy.disable and remote.log.delete.on.disable. The leader writes it into the
  /// manifest before it raises its own start, so a replaced leader deletes nothing.
  Offset log_start = kNoOffset;
  /// Permits deleting the remaining objects, if the manifest still has this serial number. Send
  /// `RemoteState::switch_serial` to every replica. Set it here once each has received it, and has
  /// reported afterwards that it is not tiered and has all remaining records.
  std::int64_t switch_serial = 0;
  /// The highest `RemoteState::switch_serial` of the followers. If the manifest still has it, a
  /// leader with tiered storage on writes the manifest again, which lets their local retention
  /// resume.
  std::int64_t awaited_serial = 0;
  friend bool operator==(const TieringConsent&, const TieringConsent&) = default;
};

/// A log's claim to its objects. See `Store::delete_remote`.
struct RemoteOwner {
  LeaderEpoch epoch = kNoLeaderEpoch;  ///< a manifest of a later leader epoch has another owner
  bool has_manifest = false;           ///< the bucket has had one, so it cannot be a new bucket
};

/// Shows that a bucket is in use. All nodes of a cluster renew the same one.
struct RemoteHeartbeat {
  static constexpr std::int64_t kIntervalMsMax = 10000;

  std::string writer = {};                    ///< for messages; one line of at most 1,000 bytes
  std::int64_t interval_ms = kIntervalMsMax;  ///< until the next renewal, 1..`kIntervalMsMax`
  std::int64_t serial = 0;                    ///< counts the renewals; set by the store
  friend bool operator==(const RemoteHeartbeat&, const RemoteHeartbeat&) = default;
};

struct RemoteLog {
  RemoteLogId id;
  /// kNotFound if the log has objects but no manifest; kRemoteCorrupt if that is invalid.
  Result<RemoteManifest> manifest;
};

/// Called with the work that is done, and with all of it.
using RemoteProgress = std::function<void(std::int64_t done, std::int64_t total)>;

/// The logs in a bucket, in the order of their keys. Objects of other programs are ignored.
///
/// Errors:
/// - kRemoteUnavailable: a request failed.
Result<std::vector<RemoteLog>> list_remote_logs(ObjectStore& store,
                                                const std::stop_token& stop = {});

/// The manifest of one log in a bucket.
///
/// Errors:
/// - kNotFound: there is none.
/// - kRemoteCorrupt: it is invalid, or belongs to another log.
/// - kRemoteUnavailable: a request failed.
Result<RemoteManifest> read_remote_manifest(ObjectStore& store, const RemoteLogId& log,
                                            const std::stop_token& stop = {});

/// The last result of `Store::renew_remote_heartbeat`. Returns nothing if there is none.
///
/// Errors:
/// - kRemoteCorrupt: it is invalid.
/// - kRemoteUnavailable: a request failed.
Result<std::optional<RemoteHeartbeat>> read_remote_heartbeat(ObjectStore& store,
                                                             const std::stop_token& stop = {});

/// Downloads and checks every object that `manifest` lists. Returns a kRemoteCorrupt error for each
/// one that is missing or wrong, unless it has expired meanwhile. Progress is in bytes.
///
/// Errors:
/// - kRemoteUnavailable: a request failed.
Result<std::vector<Error>> verify_remote_log(ObjectStore& store, const RemoteManifest& manifest,
                                             const RemoteProgress& progress = nullptr,
                                             const std::stop_token& stop = {});

/// Deletes all objects of a log, the manifest first. Progress is in objects. No replica may use the
/// log any more.
///
/// Errors:
/// - kInvalidArgument: the name or the topic id is malformed.
/// - kRemoteUnavailable: a request failed; repeat the call.
Status delete_remote_log(ObjectStore& store, const RemoteLogId& log,
                         const RemoteProgress& progress = nullptr,
                         const std::stop_token& stop = {});

/// Reads `oncelog.manifest`, the copy in a partition directory. Returns nothing if there is none.
///
/// Errors:
/// - kDamaged: the file is invalid.
/// - kUnsupportedFormat: it has the version of a later release.
/// - kIo: it cannot be read.
Result<std::optional<RemoteManifest>> read_manifest_copy(FileSystem& files,
                                                         const std::string& directory);

}  // namespace oncelog

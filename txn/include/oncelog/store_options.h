// The options with which a store is opened. presets.h has the usual combinations.
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/remote.h"
#include "oncelog/store_event.h"

namespace oncelog {

/// The thread that runs callbacks, one at a time. In a store with one shard it also processes I/O
/// completions; otherwise each shard has a thread for that. Blocking calls make progress by
/// themselves in either mode.
enum class Driver : std::uint8_t {
  kOwnThread,  ///< a thread that the store starts
  kCaller,     ///< the caller's event loop, through `poll` and `native_handle`
};

/// How an append is made durable before it is acknowledged.
enum class CommitStrategy : std::uint8_t {
  kPerLog,  ///< each log syncs its active segment
  /// The commits of all logs share one write and one sync of `oncelog.journal`. The newest batches
  /// are served from memory, and segments are written later, in large pieces.
  kSharedJournal,
};

struct StoreOptions {
  /// Kafka's log.dirs, as distinct paths. Each is locked, and created if new, with mode 0770 less
  /// the umask. Relative paths are resolved against the working directory at the time of
  /// `Store::open`.
  std::vector<std::string> data_dirs = {};
  std::shared_ptr<Io> io = nullptr;  ///< null: make_system_io()
  Driver driver = Driver::kOwnThread;
  /// Enables periodic work: saving offset checkpoints and sidecars, flush.ms, syncs of idle logs,
  /// transaction timeouts, disk health checks, freeing the space of deleted records and compaction
  /// of the internal topics.
  bool background = true;
  /// With `background`, the intervals at which `Log::apply_retention`, `expire_producers` and
  /// `compact` run on every open log; 0 disables one, and `maintenance` all three. The first run
  /// is after at most 30 s. Expiry, which an open applies anyway, first waits a whole interval, so
  /// that producers can retry after a crash. Each shard compacts its logs one at a time, the
  /// dirtiest first.
  std::int64_t retention_interval_ms = 300'000;
  std::int64_t producer_expiry_interval_ms = 600'000;
  std::int64_t compaction_interval_ms = 15'000;
  /// Maximum cached descriptors of sealed segments, >= 8. A quarter of RLIMIT_NOFILE caps it.
  std::size_t open_files_max = 1024;
  /// Logs that `open_logs` recovers concurrently, 1..64. With many logs it raises this to eight per
  /// data directory, as far as RLIMIT_NOFILE has 512 descriptors for each.
  std::uint32_t recovery_threads = 2;
  /// Written to the clean-shutdown marker, unless `Store::close` is given an epoch. With -1, the
  /// epoch found at startup is kept unless a log was truncated or deleted: Kafka's controller takes
  /// it as proof that no record was lost.
  std::int64_t broker_epoch = -1;
  /// For the meta.properties of a new store; a directory that is added later gets the store's ids.
  /// An empty cluster id is generated.
  std::string cluster_id = {};
  std::int32_t node_id = 0;
  /// Receives events. Like any callback, it must not make blocking calls of this library.
  /// Without one, warnings and errors go to standard error, except in the simulator.
  std::function<void(const StoreEvent&)> listener = nullptr;
  CommitStrategy commit = CommitStrategy::kPerLog;
  /// Maximum size of each shard's journal, >= 64 KiB. It bounds the replay after a crash;
  /// with a smaller journal, segments are synced more often. 0 is automatic: from 8 MiB, under
  /// load up to three times the memory that its busy logs need.
  std::int64_t journal_bytes_max = 0;
  /// With `background`, the space that the files `oncelog.reserve*` hold in each data directory; 0
  /// disables them. On a full disk it is released for transaction markers, checkpoint files,
  /// sidecars, retention, startup and shutdown. Other appends fail with kDiskFull until the reserve
  /// is restored. More is held if the logs need it to close, and with kSharedJournal for the
  /// batches in memory.
  std::int64_t reserve_bytes = 16 << 20;
  /// For tools that modify single logs of a stopped broker. The store keeps `*-delete` directories
  /// and checkpointed high watermarks, saves an invalid checkpoint file before replacing it, and
  /// leaves no new meta.properties or lock file in a directory that already has partitions. It
  /// opens logs that have a recorded loss, stores no settings when it opens a log, and treats the
  /// data below a high watermark as durable. It expires no producer by itself, because it does not
  /// know the broker's limit.
  bool maintenance = false;
  /// Shards for each data directory, 1..64. A shard handles the appends of its logs on one core,
  /// with its own I/O queue, background threads and journal, and runs one compaction at a time.
  /// Logs are assigned to shards in turn when they are first opened. The number may differ each
  /// time the store is opened.
  std::size_t shards_per_directory = 1;
  /// With kSharedJournal, each shard's memory for batches that are not yet in their segments,
  /// >= 16 KiB; `journal_bytes_max` limits it too. Appends wait while it is used up. 0 is
  /// automatic: up to 256 KiB per busy log, or more on a disk that seeks, from 32 MiB for the whole
  /// store to a sixteenth of the machine's or container's memory.
  std::int64_t journal_memory_bytes = 0;
  /// Fail with kNotFound, and create nothing, unless one of `data_dirs` already holds a store.
  bool must_exist = false;
  /// For a broker in a cluster. Every meta.properties must have `node_id`, and `cluster_id` unless
  /// that is empty; one without a directory.id gets one. No cluster id is generated. The offset
  /// checkpoints, which have no checksum, are written twice, and a replica saves a leader epoch
  /// before its first batch. `LogOptions::sole_writer` needs both.
  bool verify_identity = false;
  /// For replicated logs: a journal whose header is corrupt or unreadable is renamed to
  /// `oncelog-damaged-*` and recorded as lost, and an unreadable frame counts as corrupt. Otherwise
  /// its data directory is offline.
  bool sets_aside_corrupt_journal = false;
  /// The memory for appends with a callback that have not completed, >= 4096. Each counts with its
  /// batch and 512 bytes. The shards have equal parts, so a stalled disk does not block the others.
  /// The last append can exceed a part, and later ones fail with kBusy.
  std::int64_t queue_memory_bytes = 256 << 20;
  /// The memory for cached indexes of sealed segments, >= 0. Those of one segment may exceed it.
  std::int64_t index_memory_bytes = 256 << 20;
  /// With `background`, how long `close` and `Log::close` may spend on periodic work that is due:
  /// uploads, freeing deleted records, retention and compaction. A program that runs only briefly
  /// depends on it. 0 disables it.
  std::int64_t close_maintenance_ms = 5000;
  RemoteOptions remote = {};  ///< tiered storage
};

}  // namespace oncelog

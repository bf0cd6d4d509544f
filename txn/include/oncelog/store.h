// A set of data directories and the partition logs in them. A broker starts here, and a job with
// `Backend::open_at`; oncelog.h lists the call for each task.
//
//   auto store = oncelog::Store::open(oncelog::broker_preset({"data"}));  // in presets.h
//   auto log = (*store)->open_log({.topic = "orders", .partition = 0});
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/log.h"
#include "oncelog/log_options.h"
#include "oncelog/metrics.h"
#include "oncelog/remote.h"
#include "oncelog/result.h"
#include "oncelog/store_event.h"
#include "oncelog/store_options.h"
#include "oncelog/types.h"
#include "oncelog/version.h"

namespace oncelog {

class StoreCore;

/// What opening a log does if the log does not exist.
enum class IfMissing : std::uint8_t { kCreate, kFail };

/// Options for `Store::open_log_with`. All but `config` are the members of `LogOptions` that are
/// never stored.
struct OpenLogOptions {
  Durability durability = Durability::kDurable;
  std::optional<Visibility> visibility = {};  ///< nullopt: follows `durability`
  OnDamage on_damage = OnDamage::kFail;
  OnHoledTail on_holed_tail = OnHoledTail::kCut;
  bool txn_verification = false;
  /// The settings to change and store, by the names of `apply_config`.
  std::map<std::string, std::string> config = {};
  bool sole_writer = false;
  bool duplicate_search = false;
};

struct LogSummary {
  TopicPartition name;
  std::string directory;
  bool open = false;
  bool failed = false;            ///< open, but rejects writes until it is reopened
  std::string directory_id = {};  ///< `DataDirSummary::id` of its data directory
};

struct DataDirSummary {
  enum class State : std::uint8_t {
    kUsable,
    kFull,    ///< appends fail with kDiskFull until space is available
    kFailed,  ///< missing, unreadable or no longer writable; its logs are offline
  };
  std::string path;  ///< as given in `StoreOptions::data_dirs`; absolute if it was left out
  State state = State::kUsable;
  std::int64_t free_bytes = -1;    ///< of its file system; -1: unknown
  std::int64_t reserve_bytes = 0;  ///< space held by `oncelog.reserve*`
  /// directory.id in its meta.properties: 22 characters of URL-safe base64. Empty if it has none,
  /// or could not be read when the store was opened.
  std::string id = {};
};

/// The values that a broker sends to Kafka's controller in its registration and heartbeats.
struct StoreIdentity {
  std::string cluster_id;                         ///< empty if no directory has a meta.properties
  std::int32_t node_id = -1;                      ///< -1 if no directory has one
  std::vector<std::string> directory_ids;         ///< of the directories that have not failed
  std::vector<std::string> failed_directory_ids;  ///< of the others, if they could be read
  /// The broker epoch of the previous clean shutdown. It is -1 after a crash, if a data directory
  /// is new or offline or the directories disagree, and once records are missing. Read it after
  /// opening all logs, which detects losses, and before truncating or deleting any.
  std::int64_t previous_broker_epoch = -1;
};

struct MetricsTextOptions {
  /// Report each internal topic as one log with the label partition="all". Sizes and counts are
  /// sums, ages are maxima, and offsets are left out.
  bool sum_internal_topics = false;
};

/// A log for `Store::create_logs`.
struct NewLog {
  TopicPartition name;
  LogOptions options = {};
  std::string topic_id = {};  ///< 22 characters of URL-safe base64; empty: generated
  /// The entries of `StoreOptions::data_dirs` that may hold the log; empty: all.
  std::vector<std::string> data_dirs = {};
  /// No log has had this name and `topic_id`, so a tiered one need not wait for the bucket; see
  /// `RemoteState::awaits_bucket`. Implied if the id is generated.
  bool is_new = false;
};

/// The result of `Store::open_logs` or `Store::create_logs` for one log.
struct OpenOutcome {
  TopicPartition name;
  Result<std::shared_ptr<Log>> log;
};

/// Owns the data directories and opens, moves and deletes the logs in them.
///
/// A call that fails for lack of descriptors or memory (kIo with EMFILE, ENFILE or ENOMEM) can be
/// repeated. Such a shortage never fails a data directory.
///
/// The listener is a callback, so it can receive an event after the call that caused it has
/// returned. Without one, warnings go to standard error, and a broken pipe raises no SIGPIPE. A
/// `Producer` that is destroyed after `close` can print a warning there despite a listener.
///
/// If a callback throws, the exception propagates from the call that ran it: `poll`,
/// `PolledQueue::poll`, a function of `Producer`, or with Driver::kCaller a call that waits for
/// callbacks, such as `close`. The other callbacks are not lost. On the store's own thread, the
/// exception ends the process.
///
/// THREADS  thread-safe, except that only one thread at a time may call `poll`. A thread may exit
/// while its I/O is in flight. A blocking call completes even if no thread calls `poll`.
/// Overlapping blocking calls start up to `SystemIoOptions::sync_concurrency` threads named
/// oncelog-io, which run until the store is destroyed.
/// FORK  the store and its directory locks stay with the parent. A child must not use or destroy
/// inherited objects, but can open a store of its own, with its own `Io`.
/// LIFETIME  must outlive the pages fetched from its logs. Destroying it without `close` is an
/// unclean shutdown: it waits for running I/O and releases the directory locks, and logs that are
/// still referenced return kNotOpen. Queued callbacks run first, or are dropped with
/// Driver::kCaller. If a callback drops the last reference, this happens on another thread.
class Store : public std::enable_shared_from_this<Store> {
 public:
  /// Locks the data directories, replays journals left by a crash and durably removes the
  /// clean-shutdown markers. It opens no log. Unknown directories are kept and listed in `notes`.
  /// It stores the format version in each directory. Kafka refuses the directories until a clean
  /// `close` or `oncelog recover`.
  ///
  /// A directory that is missing, or whose disk fails, is taken offline with a kDirectoryFailed
  /// event, and the store opens with the others. Its logs are offline until it returns or is
  /// retired. While one of `data_dirs` is unreadable or an empty mount point, no log can be
  /// created, because it may exist there.
  ///
  /// If root opens another user's store, new files are given to that user. With your own
  /// `StoreOptions::io`, that needs `SystemIoOptions::inherit_ownership`. A temporary file that
  /// root leaves behind is replaced by the next user of the store.
  ///
  /// Errors:
  /// - kInvalidArgument: an option is out of range, the directories have different cluster or node
  ///   ids, or one has been retired. With `verify_identity`: a meta.properties has another cluster
  ///   or node id, version 0, or the directory.id of another directory.
  /// - kNotFound: `must_exist` is set and there is no store, or `verify_identity` is set without a
  ///   `cluster_id` and no directory is formatted, or a new store would be below a mount point that
  ///   /etc/fstab lists and that is not mounted.
  /// - kLocked: another store or process has locked a directory.
  /// - kPolicyViolation: a directory is an unfinished backup or restore.
  /// - kAlreadyExists: two data directories contain the same partition.
  /// - kDamaged: a meta.properties, format version or catalog is invalid, or a corrupt journal
  ///   leaves no usable directory.
  /// - kUnsupportedFormat: a later release has opened a directory.
  /// - kIo, kDiskFull: a directory cannot be created or accessed, or all of them have failed.
  static Result<std::shared_ptr<Store>> open(const StoreOptions& options);
  explicit Store(std::shared_ptr<StoreCore> core);
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;
  ~Store();

  /// Opens and recovers a log with its stored settings, or creates it with the default settings in
  /// the usable data directory with the fewest logs. A failure does not affect other logs.
  /// `open_log(name, {})` also selects this form. A log whose directory is a symbolic link takes
  /// one more descriptor until the store closes.
  ///
  /// Errors:
  /// - kInvalidArgument: the name or an option is invalid, or the caller is a callback.
  /// - kNotFound: the log does not exist, and `if_missing` is kFail.
  /// - kAlreadyExists: the log is open, or is being opened or deleted. Or the file system ignores
  ///   letter case, and another log's name differs only in that.
  /// - kLocked: through a symbolic link, another log of a running store has the same directory. The
  ///   message names both paths.
  /// - kDamaged: recovery found corruption (see `LogOptions::on_damage`), the stored settings are
  ///   corrupt, or records are known to be lost and nobody has accepted that; see recorded_loss.h.
  /// - kPolicyViolation: the options would turn tiered storage off without
  ///   remote.log.delete.on.disable.
  /// - kIo, kDiskFull: I/O failed, or the log or its data directory is offline.
  /// - kNotOpen: the store is closed.
  Result<std::shared_ptr<Log>> open_log(const TopicPartition& name,
                                        IfMissing if_missing = IfMissing::kCreate);
  /// As above with exactly these options, which replace all stored settings, also those left at
  /// their default. So `{.durability = ...}` turns a stored retention or compaction off, which
  /// `open_log_with` would keep. A shorter retention is reported in a kWarning event.
  Result<std::shared_ptr<Log>> open_log(const TopicPartition& name, const LogOptions& options,
                                        IfMissing if_missing = IfMissing::kCreate);
  /// As `open_log(name)` with options. The log keeps every stored setting that is not in
  /// `options.config`.
  ///
  /// Errors:
  /// - those of `open_log`.
  /// - kInvalidArgument: `options.config` conflicts with a stored setting.
  Result<std::shared_ptr<Log>> open_log_with(const TopicPartition& name,
                                             const OpenLogOptions& options,
                                             IfMissing if_missing = IfMissing::kCreate);
  /// The options that `open_log(name)` would use: the defaults, changed by the log's stored
  /// settings if it has any. A broker-wide retention or compaction is turned off in the result.
  ///
  /// Errors:
  /// - kDamaged: the stored settings are corrupt.
  /// - kIo: I/O failed, or the log is offline.
  /// - kNotOpen: the store is closed.
  Result<LogOptions> stored_options(const TopicPartition& name);
  /// Concurrently opens all logs that exist and are not open. A null `options_of` selects the
  /// stored settings of each; otherwise its result replaces them. A log that has lost its directory
  /// has an outcome too, unless it is a replica. To learn that, this calls `options_of` for it,
  /// although `logs` omits it.
  ///
  /// Errors, for each log:
  /// - those of `open_log`.
  /// - kNotFound: the log was deleted concurrently.
  std::vector<OpenOutcome> open_logs(
      const std::function<LogOptions(const TopicPartition&)>& options_of);
  /// As `open_logs`, but opens each log as `open_log_with` does.
  std::vector<OpenOutcome> open_logs_with(const OpenLogOptions& options);
  /// Creates and opens logs, which share their flushes. Returns one outcome per log, in order. Each
  /// appears atomically with its topic id. A crash can leave only some of them, but each topic's
  /// highest new partition is durable first, so the remains have a gap and do not pass for a
  /// smaller topic. If that partition cannot be created, the topic's others fail with the same
  /// error, unless they have Visibility::kEmbedder.
  ///
  /// Errors, for each log:
  /// - those of `open_log`. After kIo or kDiskFull the log may exist, empty and closed.
  /// - kInvalidArgument: the topic id is malformed, or a directory is not one of the store.
  /// - kAlreadyExists: the log exists, open or not.
  /// - kIo with EMFILE: the topic's new logs do not fit under RLIMIT_NOFILE, so none of them is
  ///   created. Other topics still are. `Backend::open` makes the same check, but a call that
  ///   creates only one log does not, and existing logs are never refused.
  ///
  /// That check leaves the descriptors that the next start needs: one for each data directory, and
  /// one for each thread that opens logs, or two for root in another user's directory. It leaves
  /// none for later connections, reads or journals.
  std::vector<OpenOutcome> create_logs(const std::vector<NewLog>& new_logs);
  /// As `create_logs`, but does not block and is allowed in a callback. These calls and those of
  /// `delete_logs_async` take effect in order, and waiting ones share their flushes. `close` waits
  /// for them.
  void create_logs_async(std::vector<NewLog> new_logs,
                         std::function<void(std::vector<OpenOutcome>)> done);

  /// Returns another handle to a log that is open. Does no I/O and is allowed in a callback.
  ///
  /// Errors:
  /// - kNotFound: the log does not exist.
  /// - kNotOpen: the log or the store is not open, as in a callback that runs during `close`.
  Result<std::shared_ptr<Log>> find_log(const TopicPartition& name);

  /// The long poll of a Fetch request: calls `done` once, as soon as one of the offsets is readable
  /// at `isolation`, after `timeout_ms` (negative: never), or when the ticket is cancelled. It also
  /// ends with the first error of any log, which `Error::path` names. Whatever the outcome, fetch
  /// from all the logs afterwards. Does not block, and is allowed in a callback. Its cost is
  /// proportional to its own positions, and hardly depends on the number of other waits.
  ///
  /// Errors:
  /// - kOffsetOutOfRange: an offset is past its log's end, at the start or after a truncation.
  /// - kNotLeader: a log has resigned, before or during the wait; see `allows_follower`.
  /// - kNotOpen, kIo, kBusy: as for `Log::when`.
  /// - kInvalidArgument: the list is empty, or a log is null or belongs to another store.
  WaitTicket when_any(const std::vector<WaitPosition>& positions, Isolation isolation,
                      std::int64_t timeout_ms, std::function<void(Result<WaitOutcome>)> done);
  /// The blocking form. `Log::cancel_waits` on any of its logs cancels it.
  Result<WaitOutcome> wait_any(const std::vector<WaitPosition>& positions, Isolation isolation,
                               std::int64_t timeout_ms);

  /// All logs, open or not, sorted by name. Includes the logs of missing data directories.
  std::vector<LogSummary> logs() const;
  /// All data directories, including failed ones and those that hold logs but were left out.
  std::vector<DataDirSummary> data_dirs() const;
  /// The store's ids and its previous broker epoch. Does no I/O and is allowed in a callback.
  StoreIdentity identity() const;
  /// `DataDirSummary::id` of the directory that holds a log; empty if the log does not exist or the
  /// id is unknown. Does no I/O and is allowed in a callback.
  std::string directory_id(const TopicPartition& name) const;
  /// Permanently gives up the data directory that was last used at `path` and is missing or
  /// unreadable. Its logs count as deleted, so transactions complete without them. An empty
  /// directory at `path` joins as a new one at the next `open`; the retired one is refused.
  ///
  /// Errors:
  /// - kInvalidArgument: the caller is a callback.
  /// - kNotFound: no data directory of the store is missing at `path`.
  /// - kPolicyViolation: the directory was only left out: it is readable and holds logs.
  /// - kBusy: one of its logs is being opened or deleted.
  /// - kIo, kDiskFull: no catalog could be written. The directory may be retired after a crash.
  /// - kNotOpen: the store is closed.
  Status retire_data_dir(const std::string& path);
  /// Moves an open log to another data directory. Fetches continue, and appends pause only for the
  /// final step. The move is atomic across a crash. After an error, `Log::directory` returns the
  /// current location.
  ///
  /// Errors:
  /// - kInvalidArgument: `data_dir` is not in `data_dirs`, or the caller is a callback.
  /// - kNotFound: the log does not exist.
  /// - kAlreadyExists: the log's name was created in `data_dir` after the store was opened.
  /// - kNotOpen: the log or the store is closed.
  /// - kBusy: the log is being opened, moved or deleted.
  /// - kDamaged: the log is read-only, or a segment is corrupt. The log stays where it is.
  /// - kIo, kDiskFull: copying failed, or the destination is offline.
  Status move_log(const TopicPartition& name, const std::string& data_dir);
  /// Durably copies all logs, as of one instant, into the new or empty directory `data_dir`.
  /// Opening the copy is like recovering from a crash at that instant: it has every append that
  /// completed before the call, and transactions and group offsets agree. It is one data directory,
  /// even if the store has several. A log that has lost its directory is lost in the copy too.
  ///
  /// A new `data_dir` has mode 0770 less the umask. A broker's ACLs and users, in oncelog.security,
  /// are copied with mode 0600.
  ///
  /// Blocks only the caller. Retention and compaction skip a log until it has been copied.
  ///
  /// Errors, after which an unfinished copy remains, refuses to open and can be deleted:
  /// - kInvalidArgument: `data_dir` is inside a data directory, or the caller is a callback.
  /// - kAlreadyExists: `data_dir` is not empty. It is unchanged.
  /// - kNotFound: `data_dir` is below a mount point that /etc/fstab lists and that is not mounted.
  ///   Nothing is created.
  /// - kBusy: a log was truncated, reloaded, moved, deleted, closed or opened before it was copied.
  /// - kPolicyViolation: a log is tiered.
  /// - kDamaged: a log is corrupt.
  /// - kDiskFull: the destination or a data directory is full.
  /// - kIo: I/O failed, or a log or data directory is offline.
  /// - kNotOpen: the store was closed. `close` does not wait for a backup.
  Status back_up(const std::string& data_dir);
  /// Closes a log and deletes its directory. Pages that were already fetched remain readable. If
  /// its data directory was left out of `data_dirs`, the files are set aside when that returns.
  /// Its objects in the bucket are kept for other replicas; see `delete_remote`. Deleting a log
  /// that has lost its directory accepts that loss.
  ///
  /// Errors:
  /// - kInvalidArgument: the caller is a callback.
  /// - kNotFound: the log does not exist.
  /// - kBusy: the log is being opened, moved or deleted.
  /// - kLocked: as for `open_log`.
  /// - kIo, kDiskFull: I/O failed or the directory is offline. The log may be partly deleted;
  ///   repeat the call until it succeeds or returns kNotFound. Its transactions wait until then.
  /// - kNotOpen: the store is closed.
  Status delete_log(const TopicPartition& name);

  /// Deletes several logs, which share their flushes. Returns one status per name, in order.
  /// After a crash, each log is either complete or deleted.
  ///
  /// Errors, for each log: those of `delete_log`.
  std::vector<Status> delete_logs(const std::vector<TopicPartition>& names);
  /// The form with a callback; see `create_logs_async`.
  void delete_logs_async(std::vector<TopicPartition> names,
                         std::function<void(std::vector<Status>)> done);

  /// `delete_remote_log` on the store's bucket. `close` interrupts it. With an `owner`, it keeps
  /// the objects if another log has taken them over, as a restore does. Take that from
  /// `Log::remote_owner` before deleting the log.
  ///
  /// Errors:
  /// - those of `delete_remote_log`.
  /// - kRemoteUnavailable: the bucket is not the one that the store has used.
  /// - kBusy: a log with this name and topic id is open.
  /// - kNotOpen: the store is closed.
  /// - kFencedLeaderEpoch: the objects have another owner than `owner`, and are kept.
  /// - kRemoteCorrupt: `owner` is given, but the manifest is invalid, so their owner is unknown.
  Status delete_remote(const RemoteLogId& log, const std::optional<RemoteOwner>& owner = {});
  void delete_remote(const RemoteLogId& log, std::function<void(Status)> done,
                     const std::optional<RemoteOwner>& owner = {});
  /// Shows `oncelog remote restore` that the bucket is in use. Repeat it at the heartbeat's
  /// interval. It never waits for uploads or deletions.
  ///
  /// Errors:
  /// - kRemoteUnavailable: a request failed, or the bucket is not the one that the store has used.
  /// - kFencedLeaderEpoch: other nodes have taken all its tiered logs over.
  /// - kInvalidArgument: a field is out of range.
  /// - kNotOpen: the store is closed.
  void renew_remote_heartbeat(const RemoteHeartbeat& heartbeat, std::function<void(Status)> done);

  /// For Driver::kCaller: processes ready work and runs callbacks. Returns the number of
  /// completions and messages handled. `timeout_ns` is as for `IoQueue::poll`. If a callback
  /// throws, the exception propagates, and the next call runs the later callbacks. It does not wait
  /// for writes or syncs beyond its timeout. Several shards still have a thread each.
  std::size_t poll(std::int64_t timeout_ns = 0);
  /// A descriptor that is readable when `poll` has work, including timers; -1 in the simulator.
  int native_handle() const;
  /// Durably writes the offset checkpoint files of all data directories.
  ///
  /// Errors:
  /// - kIo, kDiskFull: the first failure; the other directories are still written.
  /// - kNotOpen: the store is closed.
  Status checkpoint();

  /// Counters and latency histograms since the store was opened. Does not wait for I/O.
  StoreMetrics metrics() const;
  /// Append metrics, event counts and gauges of every open log and data directory, in the
  /// Prometheus text format. With an open `OffsetStore` that is not replicated, it has the lag of
  /// each consumer group.
  ///
  /// Errors:
  /// - kInvalidArgument: the caller is a callback.
  /// - kNotOpen: the store is closed.
  Result<std::string> metrics_text(const MetricsTextOptions& options = {}) const;
  /// Warnings from `open`, such as ignored directories and invalid checkpoint files.
  const std::vector<std::string>& notes() const;
  /// The I/O backend in use; see `Io::description`.
  std::string io_description() const;
  /// Closes all logs, as `Log::close` does, and waits for queued callbacks. It also writes the
  /// offset checkpoints and releases the directory locks. A directory gets the clean-shutdown
  /// marker if all its logs are clean. Kafka can then start on it, unless a crash has left a log or
  /// a transaction to recover. Further calls wait for the first and succeed.
  ///
  /// Errors:
  /// - kInvalidArgument: the caller is a callback. The store remains open.
  /// - kIo, kDiskFull: the first failure of a log or directory. The store is closed regardless, as
  ///   with the following errors.
  /// - kNotOpen: a `Producer` without a transactional id or `reopen` still has unsent records,
  ///   which are dropped. Flush or destroy it first.
  /// - The error with which the destructor of a `Producer` without a transactional id has dropped
  ///   records.
  Status close();
  /// As above, and writes `broker_epoch` to the markers in place of `StoreOptions::broker_epoch`,
  /// unless it is negative. The next `identity` returns it as `previous_broker_epoch`.
  Status close(std::int64_t broker_epoch);

 private:
  friend class StoreCore;  // gives the coordinator, offset store and clients access to `core_`
  /// The cores of the positions' logs, which must be this store's.
  Result<std::vector<std::shared_ptr<LogCore>>> cores_of(
      const std::vector<WaitPosition>& positions) const;
  std::shared_ptr<StoreCore> core_;
};

}  // namespace oncelog

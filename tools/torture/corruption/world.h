// The state that the steps of the corruption workload share: the machine, the store and the models.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/backend.h"

#include "tools/torture/corruption/file_faults.h"
#include "tools/torture/corruption/log_model.h"
#include "tools/torture/harness/machine.h"
#include "tools/torture/sim/run.h"

namespace oncelog::torture::corruption {

using store_level::one_of;

inline constexpr std::array<const char*, 2> kDataDirs{"/a", "/b"};
/// The interval of background compaction and retention.
inline constexpr std::int64_t kMaintenanceIntervalMs = 100;

/// The configuration of one run, drawn from its seed.
struct Setup {
  CommitStrategy commit = CommitStrategy::kPerLog;
  std::size_t shards = 1;
  bool background = false;
  bool sole_writer = false;
  bool has_internal_topics = false;
};

struct KnownLog {
  TopicPartition name;
  LogOptions options;
  std::optional<LogModel> model;       ///< none for an internal topic, whose readers are checked
  std::vector<FileFault> faults = {};  ///< also absent ones, which a power loss can bring back
  bool was_corrupted = false;
  bool was_repaired = false;  ///< by `oncelog repair`, since the last open
};

/// Everything that the workload knows about the disk. A crash state takes a copy.
struct Knowledge {
  std::vector<KnownLog> logs;
  /// The values that the committed offset of each partition may have.
  std::map<std::int32_t, std::set<Offset>> group_offsets;
  std::map<std::string, ProducerIdentity> transactional_ids;  ///< the last acknowledged identity
  std::int32_t last_number = 0;                               ///< of values, epochs and backups
};

struct OpenTransaction {
  ProducerEpoch epoch = 0;
  Sequence next_sequence = 0;
};

/// A log of the running process.
struct OpenLog {
  std::shared_ptr<Log> handle;
  bool may_alarm = false;    ///< a file was corrupt or unreadable at some time since the open
  bool has_alarmed = false;  ///< by a kDamaged event
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::map<ProducerId, OpenTransaction> transactions;
  std::optional<Offset> truncated_to;  ///< the lowest offset that the current step has requested
  Offset truncated_to_max = 0;  ///< the highest; its failure takes the log offline for the others
};

struct Session {
  Backend backend;
  std::vector<OpenLog> logs;
  std::size_t calls_in_flight = 0;
  bool is_fault_armed = false;  ///< a crash or an I/O error may hit the current step
  bool needs_restart = false;   ///< a call failed, so a log may be offline or its end unknown
};

class World {
 public:
  World(const RunOptions& options, const Setup& run_setup, Tally& run_tally, Knowledge knowledge,
        Machine host);
  World(const World&) = delete;
  World& operator=(const World&) = delete;
  ~World();

  /// Returns whether a call succeeded before any crash. An error other than kBusy is a violation
  /// unless the log has a fault or the process is disturbed.
  bool succeeded(std::size_t log, std::string_view call, const Status& status);
  /// Counts a check, and reports `what` unless the guarantee `holds`.
  void expect(bool holds, Invariant invariant, std::size_t log, const std::string& what);
  void fail(Invariant invariant, std::size_t log, const std::string& what);
  void trace(const std::string& line) const;

  bool is_running() const;
  bool is_disturbed() const;
  /// Runs the store until `is_done`, for at most `limit_ms` of simulated time.
  bool poll_until(const std::function<bool()>& is_done, std::int64_t limit_ms);
  /// Waits for the calls with a callback.
  void await_calls();
  /// Limits the I/O operations from now until the next call, so that a livelock is a violation.
  void begin_step() { step_operations_ = 0; }

  Log& handle(std::size_t log) const { return *session.logs[log].handle; }
  /// The faults that are present in the directory of an open log.
  std::vector<FileFault> present_faults(std::size_t log) const;
  std::vector<FileFault> faults_in(std::size_t log, const std::string& directory) const;
  /// Every directory of the log in the data directories, including the copies of a move.
  std::vector<std::string> directories_of(std::size_t log) const;

  const RunOptions& run;
  const Setup& setup;
  Tally& tally;
  Knowledge known;
  Machine machine;
  Session session;
  std::vector<std::string> data_dirs{kDataDirs.begin(), kDataDirs.end()};
  std::string history;  ///< how this state came about, for reports
  /// Runs before each I/O operation, to play a concurrent caller or a slow disk.
  std::function<void(const SimOperation&)> interference;

 private:
  void before(const SimOperation& operation);

  std::uint64_t step_operations_ = 0;
};

}  // namespace oncelog::torture::corruption

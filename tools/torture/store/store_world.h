// The state that the steps of the store workload share: the machine, the open store and the model.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/backend.h"
#include "oncelog/producer.h"

#include "tools/torture/check/tally.h"
#include "tools/torture/harness/machine.h"
#include "tools/torture/harness/sim_crash.h"
#include "tools/torture/store/store_model.h"
#include "tools/torture/store/store_swarm.h"

namespace oncelog::torture::store_level {

inline constexpr std::size_t kClients = 2;
inline constexpr std::size_t kGroupOffsets = 2;

enum class Absence : std::uint8_t {
  kNone,
  kUnreadable,
  kMountPoint,  ///< an empty directory is in its place
  kNoPath,
  kForeign,  ///< a disk of another node is in its place
  kLeftOut,  ///< of `data_dirs`
  kLeftOutAndGone,
};

enum class Retirement : std::uint8_t { kNone, kInDoubt, kDone };

struct Directories {
  std::vector<std::string> paths;
  std::size_t created = 0;  ///< numbers new paths
  Absence absence = Absence::kNone;
  std::string missing = {};
  /// The store has opened all of them together, without a fault, since the last outage or change.
  bool joined = false;
  bool has_other_member = false;  ///< during an outage: another directory had joined before
  Retirement retirement = Retirement::kNone;  ///< of `missing`, until its disk has been tried
  /// Where an operator removed a partition. Their checkpoints still list it.
  std::set<std::string> lacking_partitions;

  bool is_left_out() const {
    return absence == Absence::kLeftOut || absence == Absence::kLeftOutAndGone;
  }
  /// No path is a prefix of another.
  std::string new_path() { return "/data" + std::to_string(created++) + 'd'; }
};

struct Backup {
  std::string path;
  std::map<std::size_t, NameModel> logs = {};
  std::vector<std::size_t> restorable = {};         ///< the logs without an open transaction
  std::map<std::string, std::uint64_t> files = {};  ///< hashes, once the backup is complete
};

/// Everything that the workload knows about the disk. A crash state takes a copy.
struct Knowledge {
  Directories directories;
  std::vector<NameModel> names;
  std::vector<LogOptions> options;
  Outcomes outcomes;
  std::array<Register, kGroupOffsets> group_offsets;
  Register group_generation;
  std::array<bool, kClients> may_have_open_transaction{};
  std::vector<Backup> backups;
  std::int64_t broker_epoch = -1;  ///< of the last close, until the next undisturbed start
  RecordId last_id = 0;            ///< also numbers backups and group offsets
};

/// A transactional id. Client 0 uses `Producer`, and client 1 calls the coordinator.
struct Client {
  std::unique_ptr<Producer> producer = nullptr;
  std::optional<TransactionalProducer> identity = {};
  std::map<std::size_t, Sequence> sequences = {};
  TransactionId transaction = kNoTransaction;
  bool two_phase = false;
  bool must_abort = false;
};

/// The objects of the running process.
struct Session {
  Backend backend;
  std::vector<std::shared_ptr<Log>> logs;  ///< null unless open and reconciled with the model
  std::array<Client, kClients> clients;
  std::size_t appends_in_flight = 0;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  ///< the highest that was assigned to any log
  bool lost_partition = false;  ///< a log was closed or deleted, so transactions may fail
  bool needs_restart = false;
};

/// Where a run and its crash states report to.
struct Report {
  Tally tally;
  std::function<void(const std::string&)> trace;
};

struct StoreWorld {
  StoreWorld(const StoreSwarm& run_swarm, Report& run_report, Knowledge knowledge, Machine host);
  StoreWorld(const StoreWorld&) = delete;
  StoreWorld& operator=(const StoreWorld&) = delete;
  ~StoreWorld();

  /// Counts a call of the public API and returns whether it succeeded before any crash. An error
  /// is a violation unless it is `expected` or the process is disturbed.
  bool succeeded(std::string_view call, const Status& status,
                 std::initializer_list<ErrorCode> expected = {});
  /// Like `succeeded`, for a call that may fail in any way.
  bool attempted(std::string_view call, const Status& status);
  void fail(Invariant invariant, std::size_t log, std::string what);
  /// Reports a finding of the model, and returns whether there was none.
  bool accept(std::size_t log, const std::optional<Violation>& finding);
  void count_check(Invariant invariant) { report.tally.checks.count(invariant); }
  void trace(const std::string& line) const;

  bool has_outage() const { return known.directories.absence != Absence::kNone; }
  bool is_disturbed() const { return machine.met_fault() || machine.has_crashed() || has_outage(); }
  bool is_running() const;
  /// A random open log, from number `first` on.
  std::optional<std::size_t> pick_log(sim::Random& random, std::size_t first = 0) const;
  /// REQUIRES: the log is open.
  Incarnation& incarnation(std::size_t log) { return known.names[log].candidates.back(); }
  /// Adds a record that is about to be appended to the model.
  ModelRecord submit(std::size_t log, sim::Random& random, std::size_t value_bytes,
                     TransactionId transaction = kNoTransaction);
  /// Forgets the handle of a log that is being closed or deleted.
  void release(std::size_t log);
  /// Waits for the responses to all appends, and calls the optional `after_poll` meanwhile.
  void drain(const std::function<void()>& after_poll = nullptr);
  /// Calls `start` with a callback, and polls until that has run or the process has ended.
  Status await(const std::function<void(std::function<void(Status)>)>& start);
  /// Destroys the session's objects. REQUIRES: the process was killed.
  void drop_session();

  const StoreSwarm& swarm;
  Report& report;
  Knowledge known;
  Machine machine;
  Session session;
  std::string history = "the run itself";  ///< how this state came about, for reports
  SimCrash last_crash;
  /// Runs before each I/O operation, to play a concurrent caller.
  std::function<void(const SimOperation&)> interference;
  /// Runs before each I/O operation and its crash state, to update the model. It must do no I/O.
  std::function<void()> watch;
};

TopicPartition name_of_log(std::size_t log);

}  // namespace oncelog::torture::store_level

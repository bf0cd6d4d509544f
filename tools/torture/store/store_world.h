// The state that all steps share: a bucket, and nodes that each have a machine, a store and a
// model.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/backend.h"
#include "oncelog/producer.h"
#include "oncelog/sim_bucket.h"
#include "oncelog/table.h"

#include "tools/torture/check/tally.h"
#include "tools/torture/harness/machine.h"
#include "tools/torture/harness/sim_crash.h"
#include "tools/torture/store/file_faults.h"
#include "tools/torture/store/history.h"
#include "tools/torture/store/store_model.h"
#include "tools/torture/store/store_swarm.h"

namespace oncelog::torture::store_level {

inline constexpr std::size_t kClients = 2;
inline constexpr std::size_t kGroupOffsets = 2;
inline constexpr std::uint32_t kSharedKeys = 8;  ///< higher keys belong to one record
/// Of a log's own batches. Producer 0 is idempotent, and the others are transactional.
inline constexpr ProducerId kProducers = 3;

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

struct KnownFiles {
  std::vector<FileFault> faults = {};  ///< also absent ones, which a power loss can bring back
  bool was_corrupted = false;
  bool was_repaired = false;            ///< by `oncelog repair`, since the last open
  std::set<Offset> lost_segments = {};  ///< the base offsets of those that `lose_segment` removed
};

/// Everything that the workload knows about the disk. A crash state takes a copy.
struct Knowledge {
  bool is_home = true;  ///< the first node, which has the own logs and the coordinator
  Directories directories;
  std::vector<NameModel> names;
  std::vector<LogOptions> options;
  std::vector<KnownFiles> files;
  Outcomes outcomes;
  std::array<std::optional<ProducerIdentity>, kClients> identities;  ///< as last acknowledged
  std::array<Register, kGroupOffsets> group_offsets;
  Register group_generation;
  Register table_key{{.acknowledged = true}};
  std::array<bool, kClients> may_have_open_transaction{};
  std::vector<Backup> backups;
  std::int64_t broker_epoch = -1;  ///< of the last close, until the next undisturbed start
  RecordId last_id = 0;            ///< also numbers backups and group offsets
};

/// A transactional id. Client 0 uses `Producer`, and client 1 calls the coordinator.
struct Client {
  std::unique_ptr<Producer> producer = nullptr;
  std::unique_ptr<Table> table = nullptr;
  std::optional<TransactionalProducer> identity = {};
  std::map<std::size_t, Sequence> sequences = {};
  TransactionId transaction = kNoTransaction;
  bool two_phase = false;
  bool must_abort = false;
};

/// What has happened to a log in the running process.
struct LogNotes {
  bool may_alarm = false;              ///< a file was corrupt at some time since the open
  bool has_alarmed = false;            ///< by a kDamaged event
  std::size_t truncations = 0;         ///< that were requested
  std::optional<Offset> truncated_to;  ///< the lowest offset requested since the last `drain`
  Offset truncated_to_max = 0;  ///< the highest; its failure takes the log offline for the others
  Offset producers_from = 0;    ///< the log may have forgotten the producers of earlier batches
};

/// The objects of the running process.
struct Session {
  Backend backend;
  std::vector<std::shared_ptr<Log>> logs;  ///< null unless open and reconciled with the model
  std::vector<LogNotes> notes;
  std::array<Client, kClients> clients;
  std::size_t calls_in_flight = 0;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  ///< the highest that was assigned to any log
  bool lost_partition = false;  ///< a log was closed or deleted, so transactions may fail
  bool needs_restart = false;   ///< a call failed, so a log may be offline or its end unknown
  bool leads = false;           ///< the replicated log; also a deposed leader that has not resigned
};

/// Where a run and its crash states report to.
struct Report {
  Tally tally;
  std::function<void(const std::string&)> trace;
  WrapIo wrap_io;
};

struct World;
using Hook = std::function<void(const SimOperation&)>;
/// The index of the pseudo-operation between two reads of a scrub, or before a bucket request.
inline constexpr std::uint64_t kBetweenTransfers = UINT64_MAX;

struct Node {
  Node(World& its_world, Knowledge knowledge, Machine host);
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;
  ~Node();

  /// Returns whether a call succeeded before any crash. An error is a violation unless it is
  /// `expected`, or a fault or a concurrent operation explains it.
  bool judge(std::string_view call, const Status& status,
             std::initializer_list<ErrorCode> expected = {});
  /// Also counts the call. REQUIRES: `call` is a string literal.
  bool succeeded(std::string_view call, const Status& status,
                 std::initializer_list<ErrorCode> expected = {});
  /// Like `judge`, for a call after whose failure the store must restart.
  bool changed(std::string_view call, const Status& status);
  /// Like `succeeded`, for a call that may fail in any way.
  bool attempted(std::string_view call, const Status& status);
  void fail(Invariant invariant, std::size_t log, std::string what);
  /// Counts a check, and reports `what` unless the guarantee `holds`.
  void expect(bool holds, Invariant invariant, std::size_t log, const std::string& what);
  void expect_ok(const Status& status, Invariant invariant, std::size_t log,
                 const std::string& call);
  /// Reports a finding of the model, and returns whether there was none.
  bool accept(std::size_t log, const std::optional<Violation>& finding);
  void count_check(Invariant invariant) { report.tally.checks.count(invariant); }
  void trace(const std::string& line) const;

  bool has_outage() const { return known.directories.absence != Absence::kNone; }
  bool is_disturbed() const {
    return machine.met_fault() || machine.has_crashed() || has_outage() || session.needs_restart;
  }
  bool is_running() const;
  bool can_use(std::size_t log) const {
    return is_running() && !session.needs_restart && session.logs[log] != nullptr;
  }
  bool can_append(std::size_t log) const {
    return can_use(log) && !session.notes[log].truncated_to;
  }
  bool is_fault_armed() const {
    return machine.is_crash_scheduled() || machine.met_fault() ||
           !machine.faults().hits_by_rule().empty();
  }
  bool has_file_faults() const;
  bool may_alarm() const;
  Store& store() const { return *session.backend.store; }
  Log& handle(std::size_t log) const { return *session.logs[log]; }

  // The node as a replica of the replicated log.
  bool is_usable() const { return can_use(swarm.replicated_log()); }
  Log* replicated() const { return session.logs[swarm.replicated_log()].get(); }
  Incarnation& model() { return incarnation(swarm.replicated_log()); }
  History history() { return History(model()); }

  /// A random open log with a number from `first` and below `end`.
  std::optional<std::size_t> pick_log(sim::Random& random, std::size_t first,
                                      std::size_t end) const;
  /// REQUIRES: the log is open.
  Incarnation& incarnation(std::size_t log) { return known.names[log].candidates.back(); }
  /// Adds a record that is about to be appended to the model.
  ModelRecord submit(std::size_t log, sim::Random& random, std::size_t value_bytes,
                     TransactionId transaction = kNoTransaction);
  /// Widens the model by what retention and background compaction may have removed by now.
  void allow_maintenance(std::size_t log);
  /// Forgets the handle of a log that is being closed or deleted.
  void release(std::size_t log);
  /// Runs the store until `is_done`, for at most `limit_ms` of simulated time.
  bool poll_until(const std::function<bool()>& is_done, std::int64_t limit_ms) const;
  /// Polls until `is_done`, which must happen unless the process ends.
  void await_response(const std::function<bool()>& is_done);
  /// Waits for the responses to all calls, and calls the optional `after_poll` meanwhile.
  void drain(const std::function<void()>& after_poll = nullptr);
  /// Calls `start` with a callback, and polls until that has run or the process has ended.
  template <class Response = Status, class Start>
  Response await(const Start& start) {
    const auto response = std::make_shared<std::optional<Response>>();
    start([response](Response result) { response->emplace(std::move(result)); });
    await_response([&response] { return response->has_value(); });
    if (*response) return std::move(**response);
    return make_error(ErrorCode::kIo, "the call has no response");
  }
  /// Returns a callback that `drain` waits for. It calls `done` unless the process has ended.
  template <class Response = Status, class Done>
  std::function<void(Response)> track(Done done) {
    ++session.calls_in_flight;
    return [this, done = std::move(done)](const Response& response) {
      --session.calls_in_flight;
      if (is_running()) done(response);
    };
  }
  /// Destroys the session's objects. REQUIRES: the process was killed.
  void drop_session();

  World& world;
  const StoreSwarm& swarm;
  Report& report;
  const std::size_t number;
  Knowledge known;
  Machine machine;
  FetchBuffer buffer;  ///< for `fetch_async`
  Session session;
  SimCrash last_crash;
  /// Runs before each I/O operation, to play a concurrent caller.
  Hook interference;
  /// Runs before each I/O operation and its crash state, to update the model. It must do no I/O.
  std::function<void()> watch;
};

using Objects = std::map<std::string, Bytes>;

struct World {
  World(const StoreSwarm& run_swarm, Report& run_report, const Objects& objects = {});
  World(const World&) = delete;
  World& operator=(const World&) = delete;
  ~World();

  Objects objects() const;
  /// The bucket's manifest, read without a request. It is empty if there is none.
  RemoteManifest read_manifest(const RemoteLogId& log) const;
  TimestampMs now_ms() const;
  History official() const { return History(official_log); }
  /// Lets every replica delete the records that retention or a request lets one of them delete.
  void allow_retention();

  const StoreSwarm& swarm;
  Report& report;
  const std::shared_ptr<SimBucket> bucket;
  std::string origin = "the first start";  ///< how this state came about, for reports
  bool is_crash_state = false;             ///< it has one node, and runs no steps on replicas
  std::uint64_t step_operations = 0;       ///< limited, so that a livelock is a violation
  std::function<void(Node&, const SimOperation&)> on_operation;
  std::function<BucketFault(const BucketRequest&)> bucket_faults;
  bool met_bucket_fault = false;  ///< in this step
  /// Runs before each request to the bucket, to play concurrent callers.
  std::function<void()> interference;
  bool is_overlapping = false;  ///< a step runs during another, and must not wait for that
  bool is_tampered = false;     ///< an operator has removed data, so no crash states are taken
  bool is_dropping = false;     ///< the objects of a dead process are being destroyed

  // The replicated log.
  const RemoteLogId id;
  LogOptions options;
  Node* leader = nullptr;
  LeaderEpoch epoch = kNoLeaderEpoch;
  Incarnation official_log;   ///< what the last leader has appended; includes the bucket's records
  Offset committed_end = 0;   ///< a replica needs these offsets for a clean election
  Offset producers_from = 0;  ///< a replica may lack the producers of earlier batches
  std::vector<bool> is_deletable;  ///< by record id
  bool is_topic_deleted = false;

  std::deque<Node> nodes;
};

TopicPartition name_of_log(std::size_t log);
std::string object_key(const RemoteLogId& log, std::string_view name);
std::string outcome_text(std::string_view call, const Status& status);

}  // namespace oncelog::torture::store_level

// The log workload, which runs many kinds of operations on a store and reports them as events.
//
// It acts as a broker with its clients: it appends, retries, fences, commits, aborts, truncates and
// closes. It runs on any Io, and its caller injects the crashes.
//
// THREADS  one thread. Responses from the store's own thread are queued until it polls.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/store.h"

#include "tools/torture/check/event.h"
#include "tools/torture/check/violation.h"
#include "tools/torture/load/clients.h"
#include "tools/torture/load/operation.h"
#include "tools/torture/load/response_queue.h"
#include "tools/torture/load/swarm.h"

namespace oncelog::torture {

/// A workload's access to the simulator. On a real machine the functions may be empty.
struct Environment {
  std::function<void(std::int64_t)> pass_ms;  ///< advances both clocks
  std::function<void(std::int64_t)> jump_ms;  ///< moves the wall clock alone
  std::function<bool()> ended;                ///< the process is dead, so responses are ignored
  std::function<bool()> disturbed;            ///< I/O errors were injected into this process
  std::function<bool(LogNumber)> spared;      ///< none of those errors may affect this log
  /// A client keeps a copy of what it is about to send.
  std::function<void(LogNumber, const SentCopy&)> keep_copy;
};

/// What the clients need in order to continue in a new process.
struct ClientState {
  struct Copy {
    LogNumber log = 0;
    SentCopy sent;

    static auto fields(auto& self) { return std::tie(self.log, self.sent); }
  };
  std::uint64_t generation = 0;    ///< higher than that of any earlier process
  BatchNumber last_batch = 0;      ///< as seen in events
  TimestampMs last_marker_ms = 0;  ///< as seen in events
  CoordinatorEpoch coordinator_epoch = 0;
  std::vector<LogOptions> options;  ///< as the logs had them last
  std::vector<Copy> copies;         ///< oldest first
};

class Workload {
 public:
  /// `swarm` and `events` outlive it.
  Workload(const Swarm& swarm, EventSink& events, Environment environment);
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;
  ~Workload();

  /// REQUIRES: not open.
  void restore(const ClientState& clients);
  /// Opens the store and each log, and reports no event. A log that fails to open leaves null in
  /// `logs` and its error in `errors`.
  Status open(std::shared_ptr<Io> io);
  const std::vector<std::shared_ptr<Log>>& logs() const { return logs_; }
  const std::vector<Error>& errors() const { return errors_; }
  /// As the logs have them now.
  const std::vector<LogOptions>& options() const { return options_; }
  /// Reports the open logs, and resumes the clients from their state.
  void begin();

  /// Reports the offsets that readers see, if they changed. May be called during an I/O operation.
  void show();

  /// Ignores kFault and kCrash. kReopen only closes the store, which `is_open` then shows.
  void perform(const Operation& operation);
  bool is_open() const { return store_ != nullptr; }
  /// Whether all logs take appends and nothing is in flight.
  bool is_settled() const;
  /// Whether a log that met a full disk may have reused the offsets of a failed batch. Only the
  /// pending responses can resolve that.
  bool is_in_doubt() const;
  /// True when some log has several appends without a response.
  bool has_pipelined_appends() const;
  /// Waits for the responses to all appends.
  void drain();
  /// After a shortage: lets retries run, then reports every log and directory that is offline.
  void check_resumed();
  /// Waits for pending appends, closes cleanly, and releases the store.
  void close();
  /// Whether the last process ended with a clean close.
  bool closed_clean() const { return closed_clean_; }
  /// Releases the store without closing it, and ignores its further responses.
  void abandon();

  /// The violations by responses since the last call.
  std::vector<Violation> take_violations();

 private:
  enum class Expected : std::uint8_t { kStored, kDuplicate, kRefused, kAnything };
  struct InFlight {
    LogNumber log = 0;
    Expected expected = Expected::kStored;
    Stream* stream = nullptr;  // of a data batch of a producer
    BatchNumber copy_of = 0;   // a retry: of this batch
    std::int32_t records = 0;
    std::uint64_t operation = 0;  // that sent it
  };
  struct LogStatus {
    bool failed = false;  // after an I/O error, nothing more may be acknowledged
    /// The batches that failed with a full disk, in order. They may be stored until the log
    /// reloads.
    std::vector<std::pair<BatchNumber, std::int32_t>> full;
    /// For the first and the last of them: the operation that sent it, and the poll of its error.
    std::pair<std::uint64_t, std::uint64_t> full_since;
    std::pair<std::uint64_t, std::uint64_t> full_until;
    std::vector<BatchNumber> rejected;  // by a full directory on arrival, so never written
    Offset acked_end = 0;               // according to the responses
    bool stale = false;                 // the clients must reread their producer state
    std::vector<Offset> starts;         // of the last acknowledged batches
    Offset shown_start = kNoOffset;
    Offset shown_high = kNoOffset;
    Offset shown_stable = kNoOffset;
    Offset shown_acknowledged = kNoOffset;
    bool is_truncating = false;
  };

  // workload.cc
  bool usable(LogNumber log) const {
    return logs_[log] != nullptr && !statuses_[log].failed && statuses_[log].full.empty();
  }
  std::optional<LogNumber> any_log(sim::Random& random) const;
  bool ended() const { return environment_.ended && environment_.ended(); }
  void poll(std::int64_t timeout_ns);
  bool disturbed() const { return environment_.disturbed && environment_.disturbed(); }
  bool may_fail(LogNumber log) const {
    return disturbed() && !(environment_.spared && environment_.spared(log));
  }
  TimestampMs now_ms() const { return io_->clock().wall_ms(); }
  void retry_full_logs();
  void settle_refused(LogNumber log, Offset end);
  void poll_some(std::size_t polls);
  void resume_clients(LogNumber log);
  void report(Event::Kind kind, LogNumber log, Offset offset = kNoOffset);
  void report_response(Event::Kind kind, LogNumber log, BatchNumber batch);
  void report_opened(LogNumber log);
  void check_acknowledged_end(LogNumber log, const LogOffsets& offsets);
  void report_violation(Invariant invariant, LogNumber log, std::string what);
  /// For a call that has no reason to fail.
  bool check(const Status& status, LogNumber log, const char* what);
  /// The same for a call that involves every data directory.
  bool check_store(const Status& status, const char* what);
  /// True for errors after which a log reloads and accepts appends again.
  static bool is_temporary(const Error& error);
  // workload_append.cc
  void append(sim::Random& random);
  void markers(sim::Random& random);
  void retry(sim::Random& random);
  void fenced(sim::Random& random);
  void out_of_order(sim::Random& random);
  void bump_epoch(sim::Random& random);
  void send_data(LogNumber log, sim::Random& random);
  void send_marker(LogNumber log, ClientProducer& producer, const MarkerFields& fields,
                   Expected expected);
  void send(InFlight what, Buffer bytes, AppendOptions options, bool keep);
  void on_response(BatchNumber batch, const Result<AppendResult>& result);
  void on_success(const InFlight& what, BatchNumber batch, const AppendResult& result);
  void refuse_rejected(LogNumber log);
  void on_error(const InFlight& what, BatchNumber batch, const Error& error);
  // workload_change.cc
  void change(const Operation& operation, LogNumber log, sim::Random& random);
  void raise_high_watermark(LogNumber log, sim::Random& random);
  void truncate(LogNumber log, sim::Random& random);
  void restart(LogNumber log, sim::Random& random);
  void delete_records(LogNumber log, sim::Random& random);
  void apply_retention(LogNumber log);
  void compact(LogNumber log);
  void keep_small(LogNumber log);
  void move_clock(sim::Random& random);
  void change_options(LogNumber log, sim::Random& random);
  void checkpoint();

  const Swarm& swarm_;
  EventSink& events_;
  Environment environment_;
  Clients clients_;
  std::vector<LogOptions> options_;
  std::shared_ptr<Io> io_;
  std::shared_ptr<Store> store_;
  std::vector<std::shared_ptr<Log>> logs_;
  std::vector<Error> errors_;
  std::vector<LogStatus> statuses_;
  std::vector<Offset> compacted_;  // high watermark at the last compaction, in any process
  std::map<BatchNumber, InFlight> in_flight_;
  std::shared_ptr<ResponseQueue> responses_;  // null if responses arrive on this thread
  BatchNumber last_batch_ = 0;
  std::uint64_t operations_ = 0;
  std::uint64_t polls_ = 0;
  LeaderEpoch leader_epoch_ = 0;
  bool begun_ = false;
  bool closed_clean_ = false;
  std::vector<Violation> violations_;
};

}  // namespace oncelog::torture

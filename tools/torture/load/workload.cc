// Opens the store of a workload, resumes its clients, waits for responses and closes it.
#include "tools/torture/load/workload.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "oncelog/record_batch.h"

#include "storage/io/shortage.h"

namespace oncelog::torture {
namespace {

/// The polls after which a response counts as missing; about ten seconds on a real disk.
constexpr int kPollsMax = 10'000;
constexpr std::int64_t kPollNs = 1'000'000;

}  // namespace

Workload::Workload(const Swarm& swarm, EventSink& events, Environment environment)
    : swarm_(swarm),
      events_(events),
      environment_(std::move(environment)),
      clients_(swarm),
      options_(swarm.logs),
      logs_(swarm.logs.size()),
      errors_(swarm.logs.size()),
      statuses_(swarm.logs.size()),
      compacted_(swarm.logs.size()) {}

Workload::~Workload() {
  abandon();
}

void Workload::restore(const ClientState& clients) {
  leader_epoch_ = static_cast<LeaderEpoch>(clients.generation);
  last_batch_ = clients.last_batch;
  options_ = clients.options;
  for (std::size_t log = 0; log < options_.size(); ++log)
    if (options_[log].cleanup_compact) compacted_[log] = std::numeric_limits<Offset>::max();
  clients_.restore(clients.generation, clients.coordinator_epoch, clients.last_marker_ms);
  for (const ClientState::Copy& copy : clients.copies) {
    const auto view = RecordBatchView::parse(copy.sent.bytes);
    if (!view.ok()) continue;
    if (ClientProducer* const producer = clients_.find(view->header().producer_id))
      producer->streams[copy.log].remember(copy.sent);
  }
}

Status Workload::open(std::shared_ptr<Io> io) {
  io_ = std::move(io);
  responses_ = swarm_.driver == Driver::kOwnThread ? std::make_shared<ResponseQueue>() : nullptr;
  statuses_.assign(swarm_.logs.size(), {});
  in_flight_.clear();
  closed_clean_ = false;
  const auto start = static_cast<std::uint64_t>(leader_epoch_);  // each start raises it
  ONCELOG_TRY_ASSIGN(store_, Store::open(store_options_of(swarm_, io_, start)));
  for (std::size_t log = 0; log < logs_.size(); ++log) {
    Result<std::shared_ptr<Log>> opened =
        store_->open_log(log_name(static_cast<LogNumber>(log)), options_[log]);
    logs_[log] = opened.ok() ? *opened : nullptr;
    if (!opened.ok()) errors_[log] = opened.error();
  }
  return {};
}

void Workload::begin() {
  ++leader_epoch_;
  for (std::size_t n = 0; n < logs_.size(); ++n) {
    if (logs_[n] == nullptr) continue;
    const auto log = static_cast<LogNumber>(n);
    report_opened(log);
    statuses_[log].acked_end = logs_[log]->offsets().log_end;
    compacted_[log] = std::min(compacted_[log], logs_[log]->offsets().log_end);
    statuses_[log].failed = !check(logs_[log]->assign_leader_epoch(leader_epoch_), log, "epoch");
    if (!statuses_[log].failed) resume_clients(log);
  }
  begun_ = true;
  show();
}

void Workload::close() {
  drain();
  if (store_ == nullptr || ended()) return;
  show();
  bool clean = true;
  for (std::size_t n = 0; n < logs_.size() && !ended(); ++n) {
    const auto log = static_cast<LogNumber>(n);
    const bool was_usable = usable(log);
    if (logs_[n] == nullptr) {
      clean = false;
      continue;
    }
    const Status closed = logs_[log]->close();
    clean = clean && closed.ok() && was_usable;
    if (closed.ok() && was_usable) report(Event::Kind::kClosed, log);
    if (was_usable) check(closed, log, "close");
  }
  if (!ended()) clean = check_store(store_->close(), "close of the store") && clean;
  abandon();
  closed_clean_ = clean;
}

bool Workload::is_settled() const {
  if (!begun_ || ended() || !in_flight_.empty()) return false;
  for (std::size_t n = 0; n < logs_.size(); ++n) {
    if (!usable(static_cast<LogNumber>(n))) return false;
  }
  return true;
}

bool Workload::is_in_doubt() const {
  // The log can reload between two operations, or between two errors if it has held an append back.
  // The failed appends then had the same offsets.
  const auto overlap = [](const LogStatus& facts) {
    return !facts.full.empty() && facts.full_since != facts.full_until;
  };
  if (std::any_of(statuses_.begin(), statuses_.end(), overlap)) return true;
  return std::any_of(in_flight_.begin(), in_flight_.end(),
                     [&](const auto& entry) { return !statuses_[entry.second.log].full.empty(); });
}

bool Workload::has_pipelined_appends() const {
  std::vector<int> pending(logs_.size());
  return std::any_of(in_flight_.begin(), in_flight_.end(),
                     [&](const auto& entry) { return ++pending[entry.second.log] > 1; });
}

void Workload::abandon() {
  begun_ = false;
  for (std::shared_ptr<Log>& log : logs_)
    log = nullptr;
  store_ = nullptr;
  in_flight_.clear();
  io_ = nullptr;
}

std::vector<Violation> Workload::take_violations() {
  return std::exchange(violations_, {});
}

std::optional<LogNumber> Workload::any_log(sim::Random& random) const {
  const std::size_t first = random.below(logs_.size());
  for (std::size_t i = 0; i < logs_.size(); ++i) {
    const auto log = static_cast<LogNumber>((first + i) % logs_.size());
    if (usable(log)) return log;
  }
  return std::nullopt;
}

void Workload::perform(const Operation& operation) {
  if (store_ == nullptr || ended()) return;
  ++operations_;
  retry_full_logs();
  sim::Random random(operation.seed);
  const std::optional<LogNumber> log = any_log(random);
  switch (operation.kind) {
    case OperationKind::kAppend:
      append(random);
      break;
    case OperationKind::kMarkers:
      markers(random);
      break;
    case OperationKind::kRetry:
      retry(random);
      break;
    case OperationKind::kFenced:
      fenced(random);
      break;
    case OperationKind::kOutOfOrder:
      out_of_order(random);
      break;
    case OperationKind::kBumpEpoch:
      bump_epoch(random);
      break;
    case OperationKind::kClock:
      move_clock(random);
      break;
    case OperationKind::kReopen:
      close();
      break;
    case OperationKind::kCheckpoint:
      checkpoint();
      break;
    case OperationKind::kFault:
    case OperationKind::kCrash:
    case OperationKind::kShortage:
    case OperationKind::kFailDirectory:
    case OperationKind::kDrop:
      break;
    case OperationKind::kRoll:
    case OperationKind::kTruncate:
    case OperationKind::kDeleteRecords:
    case OperationKind::kRetention:
    case OperationKind::kFlush:
    case OperationKind::kHighWatermark:
    case OperationKind::kOptions:
    case OperationKind::kCompact:
      if (log) change(operation, *log, random);
      break;
  }
  if (store_ != nullptr && !ended()) show();
}

void Workload::poll(std::int64_t timeout_ns) {
  ++polls_;
  if (responses_ == nullptr) {
    store_->poll(timeout_ns);
    return;
  }
  for (const ResponseQueue::Response& response : responses_->wait(timeout_ns))
    on_response(response.batch, response.result);
}

void Workload::poll_some(std::size_t polls) {
  for (std::size_t i = 0; i < polls && store_ != nullptr; ++i) {
    poll(0);
    io_->executor().run_one();
  }
}

void Workload::drain() {
  for (int i = 0; i < kPollsMax && !in_flight_.empty() && !ended(); ++i) {
    poll(kPollNs);
    while (io_->executor().run_one()) {
    }
  }
  if (in_flight_.empty() || ended()) return;
  report_violation(Invariant::kAckAfterError, in_flight_.begin()->second.log,
                   "an append gets no response");
  in_flight_.clear();
}

/// A batch that failed on a full disk may still be in the file. The reload truncates it, unless
/// readers saw it.
void Workload::retry_full_logs() {
  for (std::size_t n = 0; n < logs_.size() && !ended(); ++n) {
    LogStatus& facts = statuses_[n];
    if (logs_[n] == nullptr || facts.full.empty() || facts.failed) continue;
    drain();
    // Waits for the reload, and returns its error if it fails.
    const Status rolled = logs_[n]->roll().status();
    if (ended()) return;
    if (!rolled.ok()) {
      facts.failed = !is_temporary(rolled.error());
      if (is_shortage(rolled.error())) check(rolled, static_cast<LogNumber>(n), "roll");
      continue;
    }
    const auto log = static_cast<LogNumber>(n);
    const Offset end = logs_[n]->offsets().log_end;
    settle_refused(log, end);
    facts.acked_end = end;
    resume_clients(log);
  }
}

/// The log ends at `end` or continues there, so failed batches above that are not stored.
void Workload::settle_refused(LogNumber log, Offset end) {
  LogStatus& facts = statuses_[log];
  Offset at = facts.acked_end;
  for (const auto& [batch, records] : std::exchange(facts.full, {})) {
    at += records;
    if (at > end) report_response(Event::Kind::kRefused, log, batch);
  }
}

/// A reload hides the batches that it discards before it does any I/O, so this check sees it.
void Workload::check_acknowledged_end(LogNumber log, const LogOffsets& offsets) {
  LogStatus& facts = statuses_[log];
  const Offset end = facts.is_truncating ? kNoOffset : offsets.acknowledged_end;
  const Offset before = std::exchange(facts.shown_acknowledged, end);
  if (facts.is_truncating || end >= before) return;
  report_violation(Invariant::kWatermarkBack, log,
                   "the acknowledged end fell from " + std::to_string(before) + " to " +
                       std::to_string(end) + " without a truncation");
}

void Workload::show() {
  for (std::size_t n = 0; begun_ && n < logs_.size(); ++n) {
    if (logs_[n] == nullptr) continue;
    const LogOffsets offsets = logs_[n]->offsets();
    check_acknowledged_end(static_cast<LogNumber>(n), offsets);
    LogStatus& facts = statuses_[n];
    if (offsets.log_start == facts.shown_start && offsets.high_watermark == facts.shown_high &&
        offsets.last_stable == facts.shown_stable) {
      continue;
    }
    facts.shown_start = offsets.log_start;
    facts.shown_high = offsets.high_watermark;
    facts.shown_stable = offsets.last_stable;
    Event event;
    event.kind = Event::Kind::kShown;
    event.log = static_cast<LogNumber>(n);
    event.offset = offsets.log_start;
    event.second = offsets.high_watermark;
    event.third = offsets.last_stable;
    events_.record(event);
  }
}

void Workload::resume_clients(LogNumber log) {
  const Result<LogState> state = logs_[log]->state();
  statuses_[log].stale = !state.ok();
  if (state.ok()) clients_.resume(log, *state);
}

void Workload::report(Event::Kind kind, LogNumber log, Offset offset) {
  Event event;
  event.kind = kind;
  event.log = log;
  event.offset = offset;
  events_.record(event);
}

void Workload::report_response(Event::Kind kind, LogNumber log, BatchNumber batch) {
  Event event;
  event.kind = kind;
  event.log = log;
  event.batch = batch;
  events_.record(event);
}

void Workload::report_opened(LogNumber log) {
  events_.record(opened_event(log, options_[log]));
}

void Workload::report_violation(Invariant invariant, LogNumber log, std::string what) {
  if (!ended()) violations_.push_back({invariant, log, std::move(what)});
}

bool Workload::is_temporary(const Error& error) {
  return error.code == ErrorCode::kDiskFull || is_shortage(error);
}

void Workload::check_resumed() {
  constexpr int kRounds = 4;
  for (int round = 0; round < kRounds; ++round) {
    environment_.pass_ms(1000);
    poll_some(8);
  }
  retry_full_logs();
  if (disturbed()) return;
  for (const LogSummary& log : store_->logs()) {
    if (!log.failed) continue;
    report_violation(Invariant::kDoesNotOpen, static_cast<LogNumber>(log.name.partition),
                     "the log is offline after a shortage");
  }
  for (const DataDirSummary& directory : store_->data_dirs()) {
    if (directory.state != DataDirSummary::State::kFailed) continue;
    report_violation(Invariant::kDoesNotOpen, 0, directory.path + " is offline after a shortage");
  }
}

bool Workload::check_store(const Status& status, const char* what) {
  return disturbed() ? status.ok() : check(status, 0, what);
}

bool Workload::check(const Status& status, LogNumber log, const char* what) {
  if (status.ok()) return true;
  if (!may_fail(log)) {
    report_violation(Invariant::kDoesNotOpen, log,
                     std::string(what) + " failed for no reason: " + to_string(status.error()));
  }
  return false;
}

}  // namespace oncelog::torture

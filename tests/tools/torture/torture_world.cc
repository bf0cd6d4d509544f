// The world of the oracle's tests.
#include "tests/tools/torture/torture_world.h"

#include <algorithm>
#include <array>
#include <random>
#include <set>
#include <utility>

#include "oncelog/control_record.h"
#include "oncelog/record_batch.h"

namespace oncelog::torture {
namespace {

const std::string kRoot = "data";
constexpr ProducerId kFirstTransactional = 100;

}  // namespace

TortureWorld::TortureWorld(std::size_t logs, const LogOptions& options)
    : options_(options), logs_(logs), errors_(logs), history_(logs) {
  reopen();
  opened();
}

LogOptions TortureWorld::small_options() {
  LogOptions options;
  options.segment_bytes = 1500;
  options.index_interval_bytes = 200;
  options.segment_index_bytes = 4096;
  options.file_delete_delay_ms = 0;
  options.retention_ms = -1;
  return options;
}

void TortureWorld::reopen() {
  SimOptions sim;
  sim.clock = clock_;
  io_ = std::make_shared<SimIo>(disk_, sim);
  StoreOptions options;
  options.data_dirs = {kRoot};
  options.io = io_;
  options.driver = Driver::kCaller;
  options.background = false;
  options.recovery_threads = 1;
  store_ = *Store::open(options);
  for (std::size_t n = 0; n < logs_.size(); ++n) {
    const auto log = store_->open_log({"t", static_cast<std::int32_t>(n)}, options_);
    logs_[n] = log.ok() ? *log : nullptr;
    if (!log.ok()) errors_[n] = log.error();
  }
}

void TortureWorld::opened() {
  for (std::size_t n = 0; n < logs_.size(); ++n) {
    Event event;
    event.kind = Event::Kind::kOpened;
    event.durability = options_.durability;
    event.visibility = options_.effective_visibility();
    record(event, static_cast<LogNumber>(n));
  }
}

void TortureWorld::record(Event event, LogNumber log) {
  event.log = log;
  events.push_back(event);
  history_.record(event);
}

void TortureWorld::die_after(std::uint64_t operations) {
  io_->crash_at(io_->operation_count() + operations);
}

Result<AppendResult> TortureWorld::send(LogNumber log, Buffer bytes, const AppendOptions& options) {
  Event event = submission_of(bytes.bytes());
  event.batch = ++last_batch_;
  record(event, log);
  const Result<AppendResult> answer = logs_.at(log)->append(std::move(bytes), options);
  Event answered;
  answered.batch = last_batch_;
  answered.kind = answer.ok() ? Event::Kind::kAcknowledged : Event::Kind::kRefused;
  if (!answer.ok() && answer.error().code == ErrorCode::kIo) answered.kind = Event::Kind::kFailed;
  if (answer.ok()) {
    answered.offset = answer->first_offset;
    answered.duplicate = answer->duplicate;
    answered.durability = answer->durable ? Durability::kDurable : Durability::kWritten;
  }
  record(answered, log);
  return answer;
}

Buffer TortureWorld::batch(ProducerId producer, ProducerEpoch epoch, Sequence sequence,
                           int records) {
  RecordBatchBuilder builder({.producer = {producer, producer < 0 ? kNoProducerEpoch : epoch},
                              .base_sequence = sequence,
                              .transactional = producer >= kFirstTransactional});
  for (int i = 0; i < records; ++i) {
    clock_->advance_ms(1);
    builder.add({.timestamp_ms = clock_->wall_ms(),
                 .key = "key",
                 .value = "value " + std::to_string(last_batch_) + " of " + std::to_string(i)});
  }
  return std::move(builder).finish();
}

Result<AppendResult> TortureWorld::data(LogNumber log, ProducerId producer, int records) {
  const ReplayedProducer* const known = history_.log(log).replay.find(producer);
  const ProducerEpoch epoch = known == nullptr ? ProducerEpoch{0} : known->epoch;
  Sequence sequence = 0;
  if (known != nullptr && known->batch_count > 0)
    sequence = known->cached().back().last_sequence + 1;
  Buffer bytes = batch(producer, epoch, sequence, records);
  last_sent_[{log, producer}] = {bytes.bytes().begin(), bytes.bytes().end()};
  return send(log, std::move(bytes));
}

Result<AppendResult> TortureWorld::retry(LogNumber log, ProducerId producer) {
  const std::vector<std::byte>& bytes = last_sent_.at({log, producer});
  return send(log, Buffer::copy_of(bytes));
}

Result<AppendResult> TortureWorld::plain(LogNumber log, int records) {
  return send(log, batch(kNoProducerId, kNoProducerEpoch, kNoSequence, records));
}

Result<AppendResult> TortureWorld::marker(LogNumber log, ProducerId producer, bool commit,
                                          ProducerEpoch epoch) {
  clock_->advance_ms(1);
  AppendOptions options;
  options.origin = AppendOrigin::kCoordinator;
  const EndTxnMarker marker{commit ? ControlType::kCommit : ControlType::kAbort, 3};
  return send(log, make_end_txn_marker({producer, epoch}, marker, clock_->wall_ms()), options);
}

void TortureWorld::truncate(LogNumber log, Offset offset) {
  Event event;
  event.kind = Event::Kind::kTruncating;
  event.offset = offset;
  record(event, log);
  if (!logs_.at(log)->truncate(offset).ok()) return;
  event.kind = Event::Kind::kTruncated;
  record(event, log);
}

void TortureWorld::delete_records(LogNumber log, Offset offset) {
  Event event;
  event.kind = Event::Kind::kDeleting;
  event.offset = offset;
  record(event, log);
  if (!logs_.at(log)->delete_records(offset).ok()) return;
  event.kind = Event::Kind::kDeleted;
  record(event, log);
}

void TortureWorld::show() {
  for (std::size_t n = 0; n < logs_.size(); ++n) {
    const LogOffsets offsets = logs_[n]->offsets();
    Event event;
    event.kind = Event::Kind::kShown;
    event.offset = offsets.log_start;
    event.second = offsets.high_watermark;
    event.third = offsets.last_stable;
    record(event, static_cast<LogNumber>(n));
  }
}

void TortureWorld::close() {
  const Status closed = store_->close();
  for (std::size_t n = 0; closed.ok() && n < logs_.size(); ++n) {
    Event event;
    event.kind = Event::Kind::kClosed;
    record(event, static_cast<LogNumber>(n));
  }
}

void TortureWorld::crash(Crash crash, std::uint64_t seed) {
  constexpr std::array<PowerCut, 5> kCuts{PowerCut::kNoneKept, PowerCut::kAllKept,
                                          PowerCut::kPrefix, PowerCut::kSubset, PowerCut::kTorn};
  if (crash == Crash::kPower) {
    disk_->power_cut(kCuts.at(seed % kCuts.size()), seed);
  } else {
    disk_->kill(seed);
  }
  for (std::shared_ptr<Log>& log : logs_)
    log.reset();
  store_.reset();
}

void TortureWorld::append_some(LogNumber log, std::uint64_t random) {
  const std::uint64_t dice = random % 100;
  const auto transactional = static_cast<ProducerId>(kFirstTransactional + random / 100 % 3);
  const int records = 1 + static_cast<int>(random / 1000 % 3);
  if (dice < 20) {
    (void)plain(log, records);
  } else if (dice < 40) {
    (void)data(log, static_cast<ProducerId>(10 + random / 100 % 2), records);
  } else if (dice < 75) {
    (void)data(log, transactional, records);
  } else if (dice < 92) {
    const ReplayedProducer* const known = history_.log(log).replay.find(transactional);
    (void)marker(log, transactional, random / 10000 % 2 == 0,
                 known == nullptr ? ProducerEpoch{0} : known->epoch);
  } else if (dice < 96) {
    (void)logs_.at(log)->roll();
  } else {
    (void)store_->checkpoint();
  }
}

void TortureWorld::change_some(LogNumber log, std::uint64_t random) {
  const std::uint64_t dice = random % 6;
  const auto transactional = static_cast<ProducerId>(kFirstTransactional + random / 100 % 3);
  const ReplayedProducer* const known = history_.log(log).replay.find(transactional);
  const ProducerEpoch epoch = known == nullptr ? ProducerEpoch{0} : known->epoch;
  const LogOffsets offsets = logs_.at(log)->offsets();
  if (dice == 0 && last_sent_.count({log, transactional}) != 0) {
    (void)retry(log, transactional);
  } else if (dice == 1) {
    (void)marker(log, transactional, false, static_cast<ProducerEpoch>(epoch + 1));
  } else if (dice == 2 && epoch > 0) {
    (void)send(log, batch(transactional, static_cast<ProducerEpoch>(epoch - 1), 0));
  } else if (dice == 3) {
    const std::vector<SentBatch>& batches = history_.log(log).batches;
    if (batches.size() < 4) return;
    const Offset end = batches[batches.size() - 1 - random / 100 % 3].first_offset;
    if (end > offsets.log_start) truncate(log, end);
  } else if (dice == 4) {
    const Offset most = std::min(offsets.high_watermark, offsets.log_start + 20);
    const auto room = static_cast<std::uint64_t>(most - offsets.log_start + 1);
    delete_records(log, offsets.log_start + static_cast<Offset>(random / 100 % room));
  } else if (dice == 5) {
    Event event;
    event.kind = Event::Kind::kDeleting;
    event.offset = offsets.high_watermark;
    record(event, log);
    if (!logs_.at(log)->apply_retention().ok()) return;
    event.kind = Event::Kind::kDeleted;
    event.offset = logs_.at(log)->offsets().log_start;
    record(event, log);
  }
}

void TortureWorld::run(std::uint64_t seed, int steps) {
  std::mt19937_64 random(seed);
  for (int step = 0; step < steps; ++step) {
    for (std::size_t n = 0; n < logs_.size(); ++n)
      append_some(static_cast<LogNumber>(n), random());
    if (step % 5 == 0) show();
  }
  for (std::size_t n = 0; n < logs_.size(); ++n)
    (void)data(static_cast<LogNumber>(n), kFirstTransactional);
}

void TortureWorld::run_wild(std::uint64_t seed, int steps) {
  std::mt19937_64 random(seed);
  for (int step = 0; step < steps && !io_->dead(); ++step) {
    const auto log = static_cast<LogNumber>(random() % logs_.size());
    if (random() % 3 != 0) {
      append_some(log, random());
    } else {
      change_some(log, random());
    }
    if (step % 3 == 0 && !io_->dead()) show();
  }
}

History TortureWorld::fold(const std::vector<Event>& changed) const {
  History history(logs_.size());
  for (const Event& event : changed)
    history.record(event);
  return history;
}

CheckResult TortureWorld::check(const History& history, Crash crash) const {
  return check_recovered(logs_, errors_, history, {crash});
}

std::vector<Violation> TortureWorld::check_broker(const History& history, Crash crash) {
  BrokerOptions options;
  options.crash = crash;
  options.configs.front().index_interval_bytes = options_.index_interval_bytes;
  options.configs.front().segment_index_bytes = options_.segment_index_bytes;
  options.configs.front().now_ms = clock_->wall_ms();
  SimIo reader(disk_);
  CheckCounts checks;
  return BrokerCheck().run(reader.files(), {kRoot}, history, options, checks);
}

std::string names_of(const std::vector<Violation>& violations) {
  std::set<std::string> names;
  for (const Violation& violation : violations)
    names.insert(std::string(to_string(violation.invariant)));
  std::string out;
  for (const std::string& name : names)
    out += (out.empty() ? "" : " ") + name;
  return out;
}

std::string lines_of(const std::vector<Violation>& violations) {
  std::string out;
  for (const Violation& violation : violations) {
    out += std::string(to_string(violation.invariant)) + ", t-" + std::to_string(violation.log) +
           ": " + violation.what + "\n";
  }
  return out;
}

}  // namespace oncelog::torture

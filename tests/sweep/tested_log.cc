// Calls, and what becomes of the history by their answers.
#include "tests/sweep/tested_log.h"

#include <algorithm>
#include <utility>

#include "oncelog/control_record.h"
#include "oncelog/record_batch.h"

#include "tests/support/kafka_loader.h"

namespace oncelog::test {
namespace {

void set_base_offset(std::vector<std::byte>& bytes, Offset offset) {
  overwrite(bytes, 0, offset, 8);
}

void set_leader_epoch(std::vector<std::byte>& bytes, LeaderEpoch epoch) {
  overwrite(bytes, 12, epoch, 4);
}

}  // namespace

TestedLog::TestedLog(std::uint64_t seed) : seed_(seed) {
  start_process();
}

void TestedLog::start_process() {
  SimOptions options;
  options.seed = seed_;
  options.clock = clock_;
  sim_ = std::make_shared<SimIo>(disk_, options);
  io_ = std::make_shared<FaultIo>(sim_, faults_);
}

Status TestedLog::open() {
  // An index goes on anew where a log is opened in the middle of a segment.
  if (!history_.sent.empty()) history_.was_truncated = true;
  StoreOptions store_options = sweep_store_options(io_);
  store_options.background = timers_;
  if (!store_) {
    ONCELOG_TRY_ASSIGN(store_, Store::open(store_options));
  }
  ONCELOG_TRY_ASSIGN(log_, store_->open_log(kSweepLog, sweep_log_options()));
  return {};
}

Status TestedLog::append(Buffer buffer, Fate fate, const AppendOptions& options) {
  SentBatch batch;
  batch.bytes.assign(buffer.bytes().begin(), buffer.bytes().end());
  set_leader_epoch(batch.bytes, log_->leader_epoch());
  batch.first_offset = history_.end_of(history_.sent.size());
  const Result<AppendResult> result = log_->append(std::move(buffer), options);
  settle();
  if (result.ok()) {
    batch.first_offset = result->first_offset;
    // What was never answered, or cut by a truncation that was not, has made room.
    while (!history_.sent.empty() && history_.sent.back().last_offset >= batch.first_offset)
      history_.sent.pop_back();
    refused_.clear();
  }
  set_base_offset(batch.bytes, batch.first_offset);
  const BatchHeader parsed = parse_batch(batch.bytes);
  batch.last_offset = parsed.last_offset();
  batch.crc = parsed.crc;
  history_.fates[batch.crc] = fate;
  if (!result.ok() && result.error().code == ErrorCode::kDiskFull) {
    history_.was_truncated = true;  // the log is taken back to its acknowledged end
    refused_.push_back(std::move(batch));
    return result.error();
  }
  history_.sent.push_back(std::move(batch));
  if (!result.ok()) return result.error();
  history_.acknowledged = history_.sent.size();
  return {};
}

Status TestedLog::append_plain() {
  clock_->advance_ms(3);
  RecordBatchBuilder batch;
  batch.add({.timestamp_ms = clock_->wall_ms(),
             .key = "plain",
             .value = "value " + std::to_string(++counter_)});
  return append(std::move(batch).finish(), Fate::kPlain, {});
}

Status TestedLog::append_data(ProducerId producer_id) {
  clock_->advance_ms(3);
  Producer& producer = producers_[producer_id];
  producer.identity = {producer_id, 0};
  RecordBatchBuilder batch({.producer = producer.identity,
                            .base_sequence = producer.next_sequence,
                            .transactional = true});
  batch.add({.timestamp_ms = clock_->wall_ms(),
             .key = "key",
             .value = "value " + std::to_string(++counter_) + std::string(60, 'x')});
  Buffer bytes = std::move(batch).finish();
  const std::uint32_t crc = parse_batch({bytes.bytes().begin(), bytes.bytes().end()}).crc;
  ONCELOG_TRY(append(std::move(bytes), Fate::kOpen, {}));
  ++producer.next_sequence;
  producer.open_txn.push_back(crc);
  return {};
}

Status TestedLog::append_marker(ProducerId producer_id, bool commit) {
  clock_->advance_ms(3);
  Producer& producer = producers_.at(producer_id);
  // From here on the transaction may be ended, whatever the answer is.
  for (const std::uint32_t crc : producer.open_txn)
    history_.fates[crc] = commit ? Fate::kCommitted : Fate::kAborted;
  AppendOptions options;
  options.origin = AppendOrigin::kCoordinator;
  const EndTxnMarker marker{commit ? ControlType::kCommit : ControlType::kAbort, 5};
  Buffer bytes = make_end_txn_marker(producer.identity, marker, clock_->wall_ms());
  ONCELOG_TRY(append(std::move(bytes), Fate::kPlain, options));
  producer.open_txn.clear();
  return {};
}

Status TestedLog::truncate_last(std::size_t batches) {
  const std::size_t keep = history_.sent.size() - batches;
  history_.acknowledged = keep;
  history_.was_truncated = true;
  ONCELOG_TRY(log_->truncate(history_.end_of(keep)));
  history_.sent.resize(keep);
  return {};
}

void TestedLog::let_timers_run() {
  // Recovery begins at the sidecar that is written now, where an index goes on anew.
  history_.was_truncated = true;
  for (const std::int64_t ms : {60, 200, 11'000, 200, 11'000}) {
    clock_->advance_ms(ms);
    settle();
  }
}

void TestedLog::wait_for_space() {
  constexpr int kTicks = 20;
  for (int i = 0; timers_ && i < kTicks; ++i) {
    clock_->advance_ms(50);
    settle();
  }
}

Status TestedLog::delete_records(Offset offset) {
  history_.log_start_pending = offset;
  ONCELOG_TRY(log_->delete_records(offset).status());
  history_.log_start = offset;
  return {};
}

Status TestedLog::roll() {
  Status rolled = log_->roll().status();
  if (!rolled.ok()) history_.was_truncated = true;
  settle();
  return rolled;
}

Status TestedLog::close() {
  Status closed = store_->close();
  settle();
  return closed;
}

Status TestedLog::fill() {
  for (int i = 0; i < 12; ++i) {
    ONCELOG_TRY(append_plain());
    ONCELOG_TRY(append_data(200 + i % 3));
    if (i == 4) ONCELOG_TRY(append_marker(200, true));
    if (i == 7) ONCELOG_TRY(append_marker(201, false));
  }
  return {};
}

std::vector<History> TestedLog::histories() const {
  std::vector<History> out{history_};
  for (const SentBatch& batch : refused_) {
    out.push_back(history_);
    out.back().sent.push_back(batch);
  }
  return out;
}

void TestedLog::settle() {
  bool more = true;
  while (more) {
    more = sim_->executor().run_pending() > 0;
    if (store_) more = store_->poll() > 0 || more;
  }
}

void TestedLog::drop() {
  log_.reset();
  store_.reset();
  settle();
}

void TestedLog::power_cut(PowerCut mode) {
  disk_->power_cut(mode, seed_);
  drop();
  start_process();
}

}  // namespace oncelog::test

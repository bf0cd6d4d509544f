// Scratch stores and batches.
#include "tools/bench/workloads/append_work.h"

#include <chrono>
#include <limits>
#include <random>
#include <utility>

#include "oncelog/control_record.h"

#include "tools/bench/workloads/crashed_logs.h"
#include "tools/common/open_file_limit.h"

namespace oncelog::tools::bench {
namespace {

constexpr ProducerId kFirstProducer = 1000;

TimestampMs wall_now_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

}  // namespace

Result<std::vector<std::shared_ptr<Log>>> create_partitions(Store& store, const std::string& topic,
                                                            std::int64_t count,
                                                            const LogOptions& options) {
  std::vector<NewLog> wanted;
  wanted.reserve(static_cast<std::size_t>(count));
  LogOptions any_batch = options;
  any_batch.message_bytes_max = std::numeric_limits<std::int32_t>::max();
  for (std::int32_t partition = 0; partition < count; ++partition)
    wanted.push_back({{topic, partition}, any_batch});
  std::vector<std::shared_ptr<Log>> logs;
  for (const OpenOutcome& outcome : store.create_logs(wanted)) {
    ONCELOG_TRY(outcome.log.status());
    logs.push_back(*outcome.log);
  }
  return logs;
}

Result<StoreLogs> create_store_logs(const StoreOptions& options, std::int64_t count,
                                    const LogOptions& log_options) {
  StoreLogs out;
  ONCELOG_TRY_ASSIGN(out.store, Store::open(options));
  ONCELOG_TRY_ASSIGN(out.logs, create_partitions(*out.store, "bench", count, log_options));
  return out;
}

Result<ScratchStore> ScratchStore::open(const std::string& parent, const AppendWork& work) {
  raise_open_file_limit();
  ONCELOG_TRY_ASSIGN(TemporaryDirectory directory,
                     TemporaryDirectory::make_in(parent, "oncelog-bench"));
  ScratchStore scratch(std::move(directory));
  StoreOptions options{.data_dirs = {scratch.directory_.path()}, .commit = work.commit};
  options.compaction_interval_ms = 0;  // a benchmark starts its own passes
  options.shards_per_directory = static_cast<std::size_t>(work.shards);
  ONCELOG_TRY_ASSIGN(scratch.opened_,
                     create_store_logs(options, work.partitions, {.durability = work.durability}));
  return scratch;
}

ProducerIdentity producer_of(std::size_t caller) {
  return {kFirstProducer + static_cast<ProducerId>(caller), 0};
}

Buffer commit_marker(const ProducerIdentity& producer) {
  return make_end_txn_marker(producer, {ControlType::kCommit, 0}, wall_now_ms());
}

BatchSource::BatchSource(const AppendWork& work, std::size_t caller)
    : work_(work),
      producer_(producer_of(caller)),
      next_log_(caller % static_cast<std::size_t>(work.partitions)),
      random_(static_cast<std::uint32_t>(caller + 1)),
      sequences_(static_cast<std::size_t>(work.partitions)),
      uncommitted_(static_cast<std::size_t>(work.partitions)),
      values_(work.record_bytes, caller),
      plain_(work.transactional
                 ? nullptr
                 : BatchCycle::shared({work.records, work.record_bytes, work.codec})),
      next_plain_(plain_ ? plain_->start_of(caller) : 0) {}

Buffer BatchSource::data_batch(std::size_t log) {
  if (plain_) {
    Buffer batch = Buffer::copy_of(plain_->batch(next_plain_++));
    prefetch_value(plain_->batch(next_plain_));
    return batch;
  }
  RecordBatchOptions options;
  options.producer = producer_;
  options.base_sequence = sequences_[log];
  options.transactional = true;
  options.codec = work_.codec;
  // Sequences wrap to 0 after the largest.
  const std::int64_t next = std::int64_t{sequences_[log]} + work_.records;
  sequences_[log] =
      static_cast<Sequence>(next % (std::int64_t{std::numeric_limits<Sequence>::max()} + 1));
  RecordBatchBuilder batch(options);
  const TimestampMs now = wall_now_ms();
  for (std::int64_t i = 0; i < work_.records; ++i)
    batch.add({.timestamp_ms = now, .value = values_.next()});
  return std::move(batch).finish();
}

std::size_t BatchSource::choose_log() {
  if (work_.log_choice == LogChoice::kRandom) return random_() % sequences_.size();
  if (work_.log_choice == LogChoice::kPerCaller) return next_log_;
  return std::exchange(next_log_, (next_log_ + 1) % sequences_.size());
}

ReadyBatch BatchSource::next() {
  const std::size_t log = choose_log();
  if (!work_.transactional || work_.batches_per_marker == 0) return {log, data_batch(log), {}};
  if (uncommitted_[log] == work_.batches_per_marker) {
    uncommitted_[log] = 0;
    return {log, commit_marker(producer_), {.origin = AppendOrigin::kCoordinator}};
  }
  ++uncommitted_[log];
  return {log, data_batch(log), {}};
}

}  // namespace oncelog::tools::bench

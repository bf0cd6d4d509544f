// Fills the job's input, and runs the job on a Producer and a Consumer.
#include "tools/bench/workloads/copy_job.h"

#include <algorithm>
#include <chrono>
#include <random>

#include "oncelog/oncelog.h"
#include "oncelog/table.h"

#include "tools/bench/workloads/record_values.h"

namespace oncelog::tools::bench {
namespace {

Status raise_job_count(oncelog::Table& counts, std::int64_t number) {
  const std::string key = std::to_string(number);
  ONCELOG_TRY_ASSIGN(const auto count, counts.get(key));
  return counts.put(key, std::to_string(count ? std::stoll(std::string(*count)) + 1 : 1));
}

Result<std::unique_ptr<oncelog::Table>> fill_job_counts(Producer& producer, std::int64_t keys) {
  constexpr std::int64_t kKeysPerCommit = 10'000;
  if (keys == 0) return std::unique_ptr<oncelog::Table>();
  ONCELOG_TRY_ASSIGN(auto counts, oncelog::Table::open(producer, "counts"));
  for (std::int64_t first = 0; first < keys; first += kKeysPerCommit) {
    ONCELOG_TRY(producer.begin());
    for (std::int64_t key = first; key < std::min(keys, first + kKeysPerCommit); ++key)
      ONCELOG_TRY(raise_job_count(*counts, key));
    ONCELOG_TRY(producer.commit());
  }
  return counts;
}

Result<double> measure_job_restore_ms(const std::string& directory, const CopyJob& job) {
  ONCELOG_TRY_ASSIGN(const Backend backend,
                     Backend::open({.data_dirs = {directory}, .commit = job.commit}));
  ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend, {.transactional_id = "job"}));
  const auto begin = std::chrono::steady_clock::now();
  ONCELOG_TRY_ASSIGN(const auto counts, oncelog::Table::open(*producer, "counts"));
  const std::chrono::duration<double, std::milli> spent = std::chrono::steady_clock::now() - begin;
  ONCELOG_TRY(backend.close());
  return spent.count();
}

Result<RunFigures> run_copy_job(const Backend& backend, const CopyJob& job) {
  const TopicPartition input{"input", 0};
  const TopicPartition output{"output", 0};
  ProducerOptions options{.transactional_id = "job"};
  // Nobody frees disk space for a benchmark. This limits only the backoff, not a slow disk.
  options.delivery_timeout_ms = 1000;
  ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend, options));
  RecordValues values(job.record_bytes);
  ONCELOG_TRY(producer->begin());
  for (std::int64_t i = 0; i < job.input_records(); ++i)
    ONCELOG_TRY(producer->send(input, {.value = values.next()}));
  ONCELOG_TRY(producer->commit());

  ONCELOG_TRY_ASSIGN(
      const auto consumer,
      Consumer::open(backend, {input}, {.group = "job", .records_max = job.records}));
  ONCELOG_TRY_ASSIGN(const auto counts, fill_job_counts(*producer, job.keys));
  std::minstd_rand random;  // the same keys as in SQLite
  std::int64_t copied = 0;
  std::int64_t commits = 0;
  const auto step = [&]() -> Status {
    if (copied % job.input_records() == 0) ONCELOG_TRY(consumer->seek(input, Offset{0}));
    ONCELOG_TRY_ASSIGN(const auto records, consumer->poll());
    ONCELOG_TRY(producer->begin_with(*consumer));
    for (const ConsumedRecord& one : records)
      ONCELOG_TRY(producer->send(output, {.value = one.record.value_string()}));
    for (std::size_t i = 0; counts != nullptr && i < records.size(); ++i)
      ONCELOG_TRY(raise_job_count(*counts, static_cast<std::int64_t>(random()) % job.keys));
    copied += std::ssize(records);
    ++commits;
    return producer->commit();
  };
  ONCELOG_TRY(measure_calls(job.run_ms, step).status());
  ONCELOG_TRY_ASSIGN(const LoadResult result, measure_calls(job.run_ms, step));
  RunFigures figures = figures_of(result);
  figures.per_second *= static_cast<double>(copied) / static_cast<double>(commits);
  return figures;
}

}  // namespace

Result<RunFigures> measure_copy_job(const std::string& directory, const CopyJob& job) {
  ONCELOG_TRY_ASSIGN(
      Backend backend,
      Backend::open({.data_dirs = {directory}, .commit = job.commit}, {{"input"}, {"output"}}));
  Result<RunFigures> figures = run_copy_job(backend, job);
  // The producer's own message advises a longer timeout.
  if (!figures.ok() && figures.error().code == ErrorCode::kDiskFull) {
    return make_error(ErrorCode::kDiskFull,
                      "the disk is full; choose another --dir, or lower --log-mib or --ms")
        .at(directory);
  }
  ONCELOG_TRY(figures);
  ONCELOG_TRY(backend.close());
  if (job.keys > 0) {
    ONCELOG_TRY_ASSIGN(figures->read_ms, measure_job_restore_ms(directory, job));
  }
  return figures;
}

}  // namespace oncelog::tools::bench

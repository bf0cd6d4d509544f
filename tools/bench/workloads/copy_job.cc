// Fills the job's input, and runs the job on a Producer and a Consumer.
#include "tools/bench/workloads/copy_job.h"

#include "oncelog/oncelog.h"

namespace oncelog::tools::bench {
namespace {

Result<RunFigures> run_copy_job(const Backend& backend, const CopyJob& job) {
  const TopicPartition input{"input", 0};
  const TopicPartition output{"output", 0};
  ProducerOptions options{.transactional_id = "job"};
  // Nobody frees disk space for a benchmark. This limits only the backoff, not a slow disk.
  options.delivery_timeout_ms = 1000;
  ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend, options));
  const std::string value(static_cast<std::size_t>(job.record_bytes), 'x');
  ONCELOG_TRY(producer->begin());
  for (std::int64_t i = 0; i < job.input_records(); ++i)
    ONCELOG_TRY(producer->send(input, {.value = value}));
  ONCELOG_TRY(producer->commit());

  ONCELOG_TRY_ASSIGN(
      const auto consumer,
      Consumer::open(backend, {input}, {.group = "job", .records_max = job.records}));
  std::int64_t copied = 0;
  std::int64_t commits = 0;
  const auto step = [&]() -> Status {
    if (copied % job.input_records() == 0) ONCELOG_TRY(consumer->seek(input, Offset{0}));
    ONCELOG_TRY_ASSIGN(const auto records, consumer->poll());
    ONCELOG_TRY(producer->begin_with(*consumer));
    for (const ConsumedRecord& one : records)
      ONCELOG_TRY(producer->send(output, {.value = one.record.value_string()}));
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
  return figures;
}

}  // namespace oncelog::tools::bench

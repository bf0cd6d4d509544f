// A producer, a tailing consumer and an optional backlog consumer on one endpoint.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "tools/bench/e2e/endpoint.h"
#include "tools/bench/e2e/record_stream.h"
#include "tools/bench/measure/load.h"

namespace oncelog::tools::bench {

struct PipelineWork {
  TopicShape topic;
  std::int64_t record_bytes = 1024;
  std::int64_t transaction_ms = 0;
  std::int64_t backlog_mib = 0;
  std::int64_t timeout_ms = 30'000;  ///< for a consumer that lacks acknowledged records
};

struct PipelineRun {
  LoadResult result;
  double backlog_mb_per_second = 0;
};

/// The clients stay connected between runs.
///
/// THREADS  one at a time; `run` starts the consumers' threads.
class EndToEndPipeline {
 public:
  /// Creates the topics, writes the backlog and passes one record through each partition.
  /// `endpoint` outlives the result.
  static Result<std::unique_ptr<EndToEndPipeline>> open(Endpoint& endpoint,
                                                        const PipelineWork& work);
  EndToEndPipeline(Endpoint& endpoint, PipelineWork work, std::unique_ptr<RecordSender> sender,
                   std::unique_ptr<RecordReceiver> receiver);

  /// Returns when every record that was sent has arrived, and the file system is synced.
  /// REQUIRES: `times.rate` > 0.
  /// Errors:
  /// - Those of the clients and of StreamChecker.
  /// - kIo: acknowledged records did not arrive within the timeout.
  Result<PipelineRun> run(const LoadTimes& times);

  /// The data directory of the topic, or empty if it is not visible on this machine.
  const std::string& data_directory() const { return data_directory_; }
  /// Whether the backlog is evicted from the page cache before each pass.
  bool evicts_backlog() const { return !backlog_directory_.empty(); }

 private:
  static constexpr std::int64_t kStillSending = -1;

  TopicShape backlog_topic() const { return {work_.topic.name + "-backlog", 1, false}; }
  std::int64_t backlog_records() const;
  Status write_backlog();
  /// Reads the backlog again and again until `stop`. Returns MB/s.
  Result<double> read_backlog(const std::atomic<bool>& stop);
  /// Receives until `total` records have arrived. Latencies are recorded if `load` is not null.
  Status tail(const std::atomic<std::int64_t>& total, Load* load, LoadResult& result);
  Status settle();

  Endpoint& endpoint_;
  const PipelineWork work_;
  std::unique_ptr<RecordSender> sender_;
  std::unique_ptr<RecordReceiver> receiver_;
  StreamWriter writer_;
  StreamChecker checker_;
  std::string data_directory_;
  std::string backlog_directory_;
};

}  // namespace oncelog::tools::bench

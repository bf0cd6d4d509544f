// Runs the producer on the calling thread and each consumer on its own.
#include "tools/bench/e2e/pipeline.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <thread>
#include <utility>

#include "tools/bench/stalls/observer.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/common/interrupt.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

/// Only bounds the reaction to the end of a run: a record ends the wait at once.
constexpr int kReceivePollMs = 20;

}  // namespace

Result<std::unique_ptr<EndToEndPipeline>> EndToEndPipeline::open(Endpoint& endpoint,
                                                                 const PipelineWork& work) {
  ONCELOG_TRY(endpoint.create_topic(work.topic));
  ONCELOG_TRY_ASSIGN(auto sender, endpoint.open_sender(work.topic));
  ONCELOG_TRY_ASSIGN(auto receiver, endpoint.open_receiver(work.topic));
  auto pipeline =
      std::make_unique<EndToEndPipeline>(endpoint, work, std::move(sender), std::move(receiver));
  ONCELOG_TRY(pipeline->writer_.send_unmeasured(work.topic.partitions));
  const std::atomic<std::int64_t> total{pipeline->writer_.sent()};
  LoadResult unused;
  ONCELOG_TRY(pipeline->tail(total, nullptr, unused));
  pipeline->data_directory_ =
      std::filesystem::path(endpoint.partition_directory(work.topic)).parent_path();
  if (work.backlog_mib > 0) ONCELOG_TRY(pipeline->write_backlog());
  ONCELOG_TRY(pipeline->settle());
  return pipeline;
}

EndToEndPipeline::EndToEndPipeline(Endpoint& endpoint, PipelineWork work,
                                   std::unique_ptr<RecordSender> sender,
                                   std::unique_ptr<RecordReceiver> receiver)
    : endpoint_(endpoint),
      work_(std::move(work)),
      sender_(std::move(sender)),
      receiver_(std::move(receiver)),
      writer_(*sender_, work_.topic.partitions, work_.record_bytes),
      checker_(work_.topic.partitions) {}

std::int64_t EndToEndPipeline::backlog_records() const {
  return std::max<std::int64_t>((work_.backlog_mib << 20) / work_.record_bytes, 1);
}

Status EndToEndPipeline::write_backlog() {
  ONCELOG_TRY(endpoint_.create_topic(backlog_topic()));
  ONCELOG_TRY_ASSIGN(const auto sender, endpoint_.open_sender(backlog_topic()));
  ONCELOG_TRY(StreamWriter(*sender, 1, work_.record_bytes).send_unmeasured(backlog_records()));
  backlog_directory_ = endpoint_.partition_directory(backlog_topic());
  return {};
}

Result<double> EndToEndPipeline::read_backlog(const std::atomic<bool>& stop) {
  const std::int64_t begin_ns = real_clock().now_ns();
  std::int64_t bytes = 0;
  do {
    if (evicts_backlog()) ONCELOG_TRY(drop_cached(backlog_directory_));
    ONCELOG_TRY_ASSIGN(const auto receiver, endpoint_.open_receiver(backlog_topic()));
    std::int64_t left = backlog_records();
    const RecordReceiver::Visitor count = [&](std::string_view value) {
      bytes += static_cast<std::int64_t>(value.size());
      --left;
    };
    while (left > 0 && !stop)
      ONCELOG_TRY(receiver->poll(kReceivePollMs, count));
  } while (!stop);
  const std::int64_t elapsed_ns = std::max<std::int64_t>(real_clock().now_ns() - begin_ns, 1);
  return static_cast<double>(bytes) * 1e3 / static_cast<double>(elapsed_ns);
}

Status EndToEndPipeline::tail(const std::atomic<std::int64_t>& total, Load* load,
                              LoadResult& result) {
  Status checked;
  const RecordReceiver::Visitor visit = [&](std::string_view value) {
    const Result<std::int64_t> start_ns = checker_.accept(value);
    if (!start_ns.ok() && checked.ok()) checked = start_ns.status();
    if (start_ns.ok() && load != nullptr) load->record(result, *start_ns);
  };
  std::int64_t progress_ns = real_clock().now_ns();
  while (pending_interrupt() == 0) {
    const std::int64_t wanted = total;
    const std::int64_t before = checker_.received();
    if (wanted != kStillSending && before >= wanted) break;
    ONCELOG_TRY(receiver_->poll(kReceivePollMs, visit));
    ONCELOG_TRY(checked);
    const std::int64_t now_ns = real_clock().now_ns();
    if (wanted == kStillSending || checker_.received() > before) {
      progress_ns = now_ns;
    } else if (now_ns - progress_ns > work_.timeout_ms * 1'000'000) {
      return make_error(ErrorCode::kIo,
                        text("{} of {} acknowledged records did not reach the consumer in {} ms",
                             wanted - before, wanted, work_.timeout_ms));
    }
  }
  return {};
}

/// Keeps the writeback of one run out of the next, which may measure another endpoint.
Status EndToEndPipeline::settle() {
  ONCELOG_TRY(endpoint_.settle());
  const int directory = ::open(data_directory_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return {};  // on another machine, or only the broker may read it
  const bool synced = ::syncfs(directory) == 0;
  ::close(directory);
  if (synced) return {};
  return make_error(ErrorCode::kIo, "cannot sync the file system").at(data_directory_);
}

Result<PipelineRun> EndToEndPipeline::run(const LoadTimes& times) {
  Load load(real_clock(), times);
  StallObserver observer({&load}, data_directory_, endpoint_.store());
  PipelineRun run{load.empty_result()};
  run.result.grouping_ms = work_.transaction_ms;
  std::atomic<std::int64_t> total{kStillSending};
  std::atomic<bool> sending_ended{false};
  Status tailed;
  Result<double> backlog_rate = 0.0;
  std::thread tail_thread([&] {
    tailed = tail(total, &load, run.result);
    if (!tailed.ok()) load.stop();
  });
  std::thread backlog_thread([&] {
    if (work_.backlog_mib > 0) backlog_rate = read_backlog(sending_ended);
    if (!backlog_rate.ok()) load.stop();
  });
  const Status written = writer_.run(load, work_.transaction_ms);
  total = written.ok() ? writer_.sent() : 0;
  sending_ended = true;
  tail_thread.join();
  backlog_thread.join();
  ONCELOG_TRY(written);
  ONCELOG_TRY(tailed);
  ONCELOG_TRY_ASSIGN(run.backlog_mb_per_second, backlog_rate);
  if (pending_interrupt() != 0) return make_error(ErrorCode::kIo, "interrupted");
  load.count_unbegun(run.result);
  observer.explain(run.result);
  if (run.result.tail && endpoint_.store() == nullptr)
    run.result.tail->unobserved.emplace_back("the broker's threads and background work");
  ONCELOG_TRY(settle());
  return run;
}

}  // namespace oncelog::tools::bench

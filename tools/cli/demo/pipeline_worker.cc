// The process that `oncelog demo pipeline` kills. It produces words and runs pipelines on them.
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <random>
#include <thread>
#include <utility>

#include "tools/cli/demo/pipeline.h"
#include "tools/common/cli.h"

namespace oncelog::tools::demo {
namespace {

constexpr std::array<std::string_view, 12> kWords{"log",    "segment", "offset", "batch",
                                                  "epoch",  "marker",  "broker", "commit",
                                                  "record", "fence",   "leader", "index"};
constexpr Offset kBacklogMax = 2000;  // of unprocessed input records
constexpr int kRecordsPerFlush = 20;
constexpr std::int64_t kPollMs = 20;

void sleep_ms(std::uint64_t ms) {
  std::this_thread::sleep_for(std::chrono::milliseconds(ms));
}

/// Whether another instance has taken over. The code depends on the call that notices it.
bool is_fenced(const Error& error) {
  constexpr std::array kCodes{
      ErrorCode::kProducerFenced,         ErrorCode::kInvalidProducerEpoch,
      ErrorCode::kInvalidTxnState,        ErrorCode::kInvalidProducerIdMapping,
      ErrorCode::kConcurrentTransactions, ErrorCode::kUnstableOffsetCommit};
  return std::find(kCodes.begin(), kCodes.end(), error.code) != kCodes.end();
}

class Worker {
 public:
  Worker(const WorkerOptions& options, const std::function<void(char)>& notify)
      : options_(options), notify_(notify) {}

  Status run() {
    ONCELOG_TRY_ASSIGN(backend_, open_backend(options_.directory, options_.commit));
    if (options_.finish) {
      ONCELOG_TRY(run_pipeline());
      return close_backend(backend_);
    }
    std::thread source([this] { exit_on_error(write_words()); });
    std::thread second([this] {
      if (options_.two_instances) exit_on_error(run_pipelines(1));
    });
    exit_on_error(run_pipelines(0));
    source.join();
    second.join();
    return {};
  }

 private:
  void exit_on_error(const Status& status) {
    if (status.ok()) return;
    print_error(status.error());
    ::_exit(kExitDamaged);  // the other threads never end
  }

  /// Runs until the process is killed.
  Status write_words() {
    ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend_, {.linger_ms = 60'000}));
    std::minstd_rand random(static_cast<std::uint32_t>(options_.seed));
    while (true) {
      if (written_ - read_ > kBacklogMax) {
        sleep_ms(1);
        continue;
      }
      for (int i = 0; i < kRecordsPerFlush; ++i) {
        const auto partition = static_cast<std::int32_t>(random() % kInputPartitions);
        const std::string_view word = kWords[random() % kWords.size()];
        ONCELOG_TRY(producer->send(input_partition(partition), {.value = word}));
      }
      ONCELOG_TRY(producer->flush());
      written_ += kRecordsPerFlush;
    }
  }

  /// Starts a new pipeline whenever the previous one is fenced.
  Status run_pipelines(std::uint32_t instance) {
    std::minstd_rand random(static_cast<std::uint32_t>(options_.seed) + instance);
    if (instance > 0) sleep_ms(random() % 30);
    while (true) {
      Status ended = run_pipeline();
      if (!ended.ok() && !is_fenced(ended.error())) return ended;
      notify_('f');
      sleep_ms(5 + random() % 30);  // lets the other instance make progress
    }
  }

  Status run_pipeline() {
    ONCELOG_TRY_ASSIGN(const auto pipeline, Pipeline::open(backend_, options_.guarantee));
    while (true) {
      ONCELOG_TRY_ASSIGN(const std::size_t count, pipeline->step(options_.finish ? 0 : kPollMs));
      if (count == 0 && options_.finish) return {};
      if (count == 0) continue;
      read_ += static_cast<Offset>(count);
      notify_('c');
    }
  }

  const WorkerOptions& options_;
  const std::function<void(char)>& notify_;
  Backend backend_;
  std::atomic<Offset> written_ = 0;
  std::atomic<Offset> read_ = 0;
};

}  // namespace

int run_worker(const WorkerOptions& options, const std::function<void(char)>& notify) {
  const Status status = Worker(options, notify).run();
  return status.ok() ? kExitFine : fail(status.error());
}

}  // namespace oncelog::tools::demo

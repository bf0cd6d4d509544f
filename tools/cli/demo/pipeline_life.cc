// The process of `oncelog demo pipeline` that is killed: a source of words, and pipelines that
// count.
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
constexpr Offset kLeadMax = 2000;  // input that nobody has read yet
constexpr int kRecordsAtOnce = 20;
constexpr std::int64_t kPollMs = 20;

void sleep_ms(std::uint64_t ms) {
  std::this_thread::sleep_for(std::chrono::milliseconds(ms));
}

/// Whether an error says that another pipeline has taken over: it may show at any call, and as what
/// became of the transaction that was open.
bool is_fenced(const Error& error) {
  constexpr std::array kCodes{
      ErrorCode::kProducerFenced,         ErrorCode::kInvalidProducerEpoch,
      ErrorCode::kInvalidTxnState,        ErrorCode::kInvalidProducerIdMapping,
      ErrorCode::kConcurrentTransactions, ErrorCode::kUnstableOffsetCommit};
  return std::find(kCodes.begin(), kCodes.end(), error.code) != kCodes.end();
}

class Life {
 public:
  Life(const PipelineLife& life, const std::function<void(char)>& notify)
      : life_(life), notify_(notify) {}

  Status run() {
    ONCELOG_TRY_ASSIGN(backend_, open_backend(life_.directory, life_.commit));
    if (life_.finish) {
      ONCELOG_TRY(run_pipeline());
      return close_backend(backend_);
    }
    std::thread source([this] { note(write_words()); });
    std::thread rival([this] {
      if (life_.two_instances) note(run_pipelines(1));
    });
    note(run_pipelines(0));
    source.join();
    rival.join();
    return {};
  }

 private:
  void note(const Status& status) {
    if (status.ok()) return;
    print_error(status.error());
    ::_exit(kExitDamaged);  // the others would go on for ever
  }

  /// Until the process is killed.
  Status write_words() {
    ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend_, {.linger_ms = 60'000}));
    std::minstd_rand random(static_cast<std::uint32_t>(life_.seed));
    while (true) {
      if (written_ - read_ > kLeadMax) {
        sleep_ms(1);
        continue;
      }
      for (int i = 0; i < kRecordsAtOnce; ++i) {
        const auto partition = static_cast<std::int32_t>(random() % kInputPartitions);
        const std::string_view word = kWords[random() % kWords.size()];
        ONCELOG_TRY(producer->send(input_partition(partition), {.value = word}));
      }
      ONCELOG_TRY(producer->flush());
      written_ += kRecordsAtOnce;
    }
  }

  /// One pipeline after the other; each ends when it is fenced.
  Status run_pipelines(std::uint32_t instance) {
    std::minstd_rand random(static_cast<std::uint32_t>(life_.seed) + instance);
    if (instance > 0) sleep_ms(random() % 30);
    while (true) {
      const Status ended = run_pipeline();
      if (!ended.ok() && !is_fenced(ended.error())) return ended;
      notify_('f');
      sleep_ms(5 + random() % 30);  // let the other one get somewhere
    }
  }

  Status run_pipeline() {
    ONCELOG_TRY_ASSIGN(const auto pipeline, Pipeline::open(backend_, life_.guarantee));
    while (true) {
      ONCELOG_TRY_ASSIGN(const std::size_t count, pipeline->step(life_.finish ? 0 : kPollMs));
      if (count == 0 && life_.finish) return {};
      if (count == 0) continue;
      read_ += static_cast<Offset>(count);
      notify_('c');
    }
  }

  const PipelineLife& life_;
  const std::function<void(char)>& notify_;
  Backend backend_;
  std::atomic<Offset> written_ = 0;
  std::atomic<Offset> read_ = 0;
};

}  // namespace

int run_pipeline_life(const PipelineLife& life, const std::function<void(char)>& notify) {
  const Status status = Life(life, notify).run();
  return status.ok() ? kExitFine : fail(status.error());
}

}  // namespace oncelog::tools::demo

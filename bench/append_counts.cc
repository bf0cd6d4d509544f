// oncelog-append-counts DIR plain|background: the workload that bench/append_counts.sh runs under
// Callgrind.
//
// Each round makes one durable, idempotent 1 KiB append to each of 64 logs, with a cold cache.
// With `background`, each round also has one tick of the periodic work. The store's clock advances
// only between rounds, so the counts do not depend on the machine's speed.
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <valgrind/callgrind.h>

#include "oncelog/forwarding_io.h"
#include "oncelog/store.h"

namespace oncelog {
namespace {

constexpr int kLogs = 64;
constexpr int kWarmUpRounds = 12;
constexpr int kMeasuredRounds = 33;

class SteppedIo final : public ForwardingIo, private Clock {
 public:
  using ForwardingIo::ForwardingIo;
  Clock& clock() override { return *this; }
  void advance_one_tick() { now_ns_ += 50'000'000; }
  /// Lets the time pass by itself, because a close waits for timers.
  void resume() { resumed_ns_ = base().clock().monotonic_ns(); }

 private:
  std::int64_t monotonic_ns() override {
    const std::int64_t resumed_ns = resumed_ns_;
    return now_ns_ + (resumed_ns == 0 ? 0 : base().clock().monotonic_ns() - resumed_ns);
  }
  std::int64_t wall_ms() override { return base().clock().wall_ms(); }

  std::atomic<std::int64_t> now_ns_{0};
  std::atomic<std::int64_t> resumed_ns_{0};
};

void evict_cache() {
  static std::vector<char> memory(std::size_t{8} << 20);
  volatile char* const bytes = memory.data();
  for (std::size_t i = 0; i < memory.size(); i += 64)
    bytes[i] = 1;
}

Buffer batch_of_round(int round) {
  static const std::string value(950, 'v');
  RecordBatchBuilder builder({.producer = {.id = 1, .epoch = 0}, .base_sequence = round});
  builder.add({.timestamp_ms = 1000 + round, .value = value});
  return std::move(builder).finish();
}

Status run_round(Store& store, SteppedIo& io, const std::vector<std::shared_ptr<Log>>& logs,
                 int round) {
  evict_cache();
  io.advance_one_tick();
  std::vector<Buffer> batches(logs.size());
  for (Buffer& batch : batches)
    batch = batch_of_round(round);
  Status outcome;
  int acknowledged = 0;
  CALLGRIND_TOGGLE_COLLECT;
  for (std::size_t i = 0; i < logs.size(); ++i) {
    logs[i]->append(std::move(batches[i]), {}, [&](const Result<AppendResult>& result) {
      if (!result.ok()) outcome = result.error();
      ++acknowledged;
    });
  }
  while (acknowledged < kLogs)
    store.poll(-1);
  CALLGRIND_TOGGLE_COLLECT;
  return outcome;
}

Status count_appends(const std::string& directory, bool has_background) {
  StoreOptions options;
  options.data_dirs = {directory};
  options.driver = Driver::kCaller;
  options.commit = CommitStrategy::kSharedJournal;
  options.background = has_background;
  options.reserve_bytes = 0;
  ONCELOG_TRY_ASSIGN(auto system, make_system_io({.backend = IoBackend::kPosix}));
  const auto io = std::make_shared<SteppedIo>(std::move(system));
  options.io = io;
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Store> store, Store::open(options));
  std::vector<std::shared_ptr<Log>> logs;
  for (std::int32_t partition = 0; partition < kLogs; ++partition) {
    ONCELOG_TRY_ASSIGN(logs.emplace_back(), store->open_log({"t", partition}));
  }
  for (int round = 0; round < kWarmUpRounds; ++round)
    ONCELOG_TRY(run_round(*store, *io, logs, round));
  CALLGRIND_START_INSTRUMENTATION;
  for (int round = kWarmUpRounds; round < kWarmUpRounds + kMeasuredRounds; ++round) {
    ONCELOG_TRY(run_round(*store, *io, logs, round));
    CALLGRIND_DUMP_STATS;
  }
  CALLGRIND_STOP_INSTRUMENTATION;
  io->resume();
  return store->close();
}

}  // namespace
}  // namespace oncelog

int main(int count, char** arguments) {
  const std::string_view mode = count == 3 ? arguments[2] : "";
  if (mode != "plain" && mode != "background") {
    std::fputs("usage: oncelog-append-counts DIR plain|background\n", stderr);
    return 2;
  }
  const oncelog::Status status = oncelog::count_appends(arguments[1], mode == "background");
  if (!status.ok()) std::fprintf(stderr, "%s\n", to_string(status.error()).c_str());
  return status.ok() ? 0 : 1;
}

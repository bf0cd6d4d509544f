// The cost of exactly-once for an append: the sequence check and the last stable offset.
#include <cstdint>
#include <random>
#include <span>
#include <variant>
#include <vector>

#include <benchmark/benchmark.h>

#include "index/ongoing_txns.h"
#include "index/producer_state.h"
#include "tools/bench/workloads/producer_batches.h"

namespace oncelog {
namespace {

using tools::bench::producer_batch;

constexpr std::size_t kInputs = 1 << 16;

/// The next batch of random producers, of `range(0)` that are known.
void check_producer(benchmark::State& run) {
  const ProducerId producers = run.range(0);
  ProducerState state;
  for (ProducerId producer = 0; producer < producers; ++producer)
    state.replay(producer_batch(producer, 0, state.map_end()));
  std::mt19937_64 random(1);
  std::vector<ProducerInput> inputs;
  for (std::size_t i = 0; i < kInputs; ++i) {
    const auto producer = static_cast<ProducerId>(random() % static_cast<std::uint64_t>(producers));
    inputs.push_back(producer_batch(producer, 1, state.map_end()));
  }
  std::size_t next = 0;
  for ([[maybe_unused]] auto step : run) {
    benchmark::DoNotOptimize(state.check(std::span(&inputs[next % kInputs], 1), {}));
    ++next;
  }
}
BENCHMARK(check_producer)->Arg(1000)->Arg(100'000)->Arg(1'000'000);

/// With `range(0)` transactions open: one ends, another begins, the high watermark follows, and
/// readers are told the last stable offset.
void maintain_last_stable(benchmark::State& run) {
  OngoingTxns txns;
  std::vector<OngoingTxn> open;
  Offset end = 0;
  for (ProducerId producer = 0; producer < run.range(0); ++producer, ++end) {
    open.push_back({producer, end});
    txns.start(open.back());
  }
  std::mt19937_64 random(1);
  for ([[maybe_unused]] auto step : run) {
    OngoingTxn& txn = open[random() % open.size()];
    const CompletedTxn completed{txn.producer_id, txn.first_offset, end++, true};
    benchmark::DoNotOptimize(txns.stable_offset_at(completed));
    txns.complete(completed);
    txn.first_offset = end++;
    txns.start(txn);
    txns.on_high_watermark(end);
    benchmark::DoNotOptimize(txns.last_stable(0, end));
  }
}
BENCHMARK(maintain_last_stable)->Arg(100)->Arg(100'000);

}  // namespace
}  // namespace oncelog

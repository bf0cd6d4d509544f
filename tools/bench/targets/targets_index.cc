// Targets of the producer state.
#include <algorithm>
#include <chrono>
#include <random>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <malloc.h>

#include "index/producer_state.h"
#include "storage/io/huge_pages.h"
#include "tools/bench/targets/target.h"
#include "tools/bench/workloads/crashed_logs.h"
#include "tools/bench/workloads/producer_batches.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr int kChecks = 200'000;
constexpr double kBytesMaxWithOne = 120;
constexpr double kBytesMaxWithFive = 240;

/// Every producer appends one batch.
Status append_one_each(ProducerState& state, std::int64_t producers, Sequence sequence) {
  for (ProducerId producer = 0; producer < producers; ++producer) {
    const ProducerInput input = producer_batch(producer, sequence, state.map_end());
    ONCELOG_TRY_ASSIGN(const ProducerDecision decision, state.check(std::span(&input, 1), {}));
    state.apply(std::get<ProducerUpdate>(decision));
  }
  return {};
}

double nanoseconds(SteadyClock::duration time) {
  return std::chrono::duration<double, std::nano>(time).count();
}

/// Median time of `work(i)`, including the time to read the clock.
template <class Work>
double median_ns(Work work) {
  std::vector<double> times;
  times.reserve(kChecks);
  for (std::size_t i = 0; i < kChecks; ++i) {
    const auto before = SteadyClock::now();
    work(i);
    times.push_back(nanoseconds(SteadyClock::now() - before));
  }
  return median(std::move(times));
}

/// Cache lines linked in one random cycle, in huge pages like the producer table. Each read depends
/// on the previous one, so the CPU cannot overlap them.
class RandomReads {
 public:
  explicit RandomReads(std::size_t bytes) : lines_(bytes / sizeof(Line)) {
    std::mt19937_64 random(1);
    for (std::size_t i = 1; i < lines_.size(); ++i)
      lines_[i].next = std::exchange(lines_[random() % i].next, i);
  }

  double mean_ns() const {
    const auto begin = SteadyClock::now();
    std::size_t reads = 1;
    for (std::size_t at = lines_.front().next; at != 0; at = lines_[at].next)
      ++reads;
    return nanoseconds(SteadyClock::now() - begin) / static_cast<double>(reads);
  }

 private:
  struct alignas(64) Line {
    std::size_t next = 0;
  };
  std::vector<Line, HugePageAllocator<Line>> lines_;
};

Result<Outcome> measure_producer_memory(const TargetOptions& options) {
  const std::int64_t producers = options.size(1'000'000, 1000);
  ::malloc_trim(0);  // memory that earlier targets freed would hide part of the growth
  const auto before = static_cast<double>(resident_bytes());
  ProducerState state;
  ONCELOG_TRY(append_one_each(state, producers, 0));
  const double with_one =
      (static_cast<double>(resident_bytes()) - before) / static_cast<double>(producers);
  for (Sequence sequence = 1; sequence < 5; ++sequence)
    ONCELOG_TRY(append_one_each(state, producers, sequence));
  const double with_five =
      (static_cast<double>(resident_bytes()) - before) / static_cast<double>(producers);
  return Outcome{.ours = with_five,
                 .value = std::max(with_one / kBytesMaxWithOne, with_five / kBytesMaxWithFive),
                 .unit = "bytes",
                 .notes = text("highest ratio to a limit; {:.0f} bytes with one batch", with_one)};
}

Result<Outcome> measure_sequence_check(const TargetOptions& options) {
  const std::int64_t producers = options.size(1'000'000, 1000);
  ProducerState state;
  for (Sequence sequence = 0; sequence < 5; ++sequence)
    ONCELOG_TRY(append_one_each(state, producers, sequence));
  std::mt19937_64 random(1);
  std::vector<ProducerInput> inputs;
  inputs.reserve(kChecks);
  for (int i = 0; i < kChecks; ++i) {
    inputs.push_back(
        producer_batch(static_cast<ProducerId>(random() % static_cast<std::uint64_t>(producers)), 5,
                       state.map_end()));
  }
  const auto check = [&]() -> Result<double> {
    std::size_t rejected = 0;
    const double with_clock = median_ns([&](std::size_t i) {
      if (!state.check(std::span(&inputs[i], 1), {}).ok()) ++rejected;
    });
    if (rejected == 0) return with_clock - median_ns([](std::size_t) {});
    return make_error(ErrorCode::kInvalidArgument,
                      text("{} valid batches were rejected", rejected));
  };
  const RandomReads memory(
      static_cast<std::size_t>(static_cast<double>(producers) * kBytesMaxWithFive));
  return measure_pairs(options.rounds, "ns", check, [&] { return memory.mean_ns(); });
}

}  // namespace

std::vector<Target> index_targets() {
  return {{"P11", "producer-state",
           "sequence check of one of 1,000,000 producers, vs. one random memory read",
           Target::Bound::kAtMost, 2, measure_sequence_check},
          {"P11b", "producer-memory", "1,000,000 producers: 120 bytes each, 240 with five batches",
           Target::Bound::kAtMost, 1, measure_producer_memory}};
}

}  // namespace oncelog::tools::bench

// Targets of what is kept in memory to judge appends: producers and their transactions.
#include <algorithm>
#include <chrono>
#include <random>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include <malloc.h>

#include "index/producer_state.h"
#include "tools/bench/left_logs.h"
#include "tools/bench/producer_batches.h"
#include "tools/bench/target.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr int kChecks = 200'000;
constexpr double kCheckNsMax = 200;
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

/// Median time of `work(i)`, what it takes to read the clock included.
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

Result<Outcome> measure_p11(const TargetOptions& options) {
  const std::int64_t producers = options.size(1'000'000, 1000);
  ::malloc_trim(0);  // what earlier measurements left would hide a part of what is taken now
  const auto before = static_cast<double>(resident_bytes());
  ProducerState state;
  ONCELOG_TRY(append_one_each(state, producers, 0));
  const double with_one =
      (static_cast<double>(resident_bytes()) - before) / static_cast<double>(producers);
  for (Sequence sequence = 1; sequence < 5; ++sequence)
    ONCELOG_TRY(append_one_each(state, producers, sequence));
  const double with_five =
      (static_cast<double>(resident_bytes()) - before) / static_cast<double>(producers);

  std::mt19937_64 random(1);
  std::vector<ProducerInput> inputs;
  inputs.reserve(kChecks);
  for (int i = 0; i < kChecks; ++i) {
    inputs.push_back(
        producer_batch(static_cast<ProducerId>(random() % static_cast<std::uint64_t>(producers)), 5,
                       state.map_end()));
  }
  std::vector<double> rounds;
  std::size_t refused = 0;
  for (int round = 0; round < options.rounds; ++round) {
    const double check = median_ns([&](std::size_t i) {
      if (!state.check(std::span(&inputs[i], 1), {}).ok()) ++refused;
    });
    rounds.push_back(check - median_ns([](std::size_t) {}));
  }
  if (refused > 0)
    return make_error(ErrorCode::kInvalidArgument, text("{} valid batches were rejected", refused));
  Outcome outcome;
  outcome.unit = "ns";
  outcome.ours = median(std::move(rounds));
  outcome.value = std::max(
      {outcome.ours / kCheckNsMax, with_one / kBytesMaxWithOne, with_five / kBytesMaxWithFive});
  outcome.notes = text(
      "highest ratio to a limit; bytes per producer: {:.0f} with one batch, "
      "{:.0f} with five",
      with_one, with_five);
  return outcome;
}

}  // namespace

std::vector<Target> index_targets() {
  return {{"P11", "producer-state",
           "1,000,000 producers: 200 ns per check; 120 bytes each, 240 with five batches",
           Target::Bound::kAtMost, 1, measure_p11}};
}

}  // namespace oncelog::tools::bench

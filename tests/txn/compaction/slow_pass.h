// A compaction pass at the lowest rate, so that a test can act while it sleeps between two steps.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include <gtest/gtest.h>

#include "oncelog/store.h"

#include "tests/support/assert_ok.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {

class SlowPass {
 public:
  /// REQUIRES: the store is simulated.
  SlowPass(Store& store, Log& log) : store_(store) {
    LogOptions options = log.options();
    options.cleaner_bytes_per_second_max = 1024;
    EXPECT_OK(log.set_options(options));
    const std::shared_ptr<LogCore> core = StoreCore::of(store)->find(log.name()).open;
    core->route().post([core, result = result_] {
      core->compact({}, [result](const Result<CompactionResult>& ended) { *result = ended; });
    });
  }

  bool has_ended() const { return result_->has_value(); }
  void run_for_ms(std::int64_t ms) {
    Clock& clock = StoreCore::of(store_)->clock();
    const std::int64_t end_ns = clock.monotonic_ns() + ms * 1'000'000;
    while (clock.monotonic_ns() < end_ns)
      store_.poll(20'000'000);
  }
  Result<CompactionResult> finish() {
    while (!has_ended())
      run_for_ms(100);
    return **result_;
  }

 private:
  using Outcome = std::optional<Result<CompactionResult>>;

  Store& store_;
  std::shared_ptr<Outcome> result_ = std::make_shared<Outcome>();
};

}  // namespace oncelog::testing

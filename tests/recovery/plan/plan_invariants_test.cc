// A plan that breaks an invariant aborts before its first file operation.
#include <cstdlib>
#include <utility>

#include <gtest/gtest.h>

#include "recovery/plan/plan.h"
#include "tests/recovery/log_image.h"

namespace oncelog::test {
namespace {

using PlanChange = void (*)(RecoveryPlan&);

/// Applies the changed plan for a holed tail. Exits with 0 at the first file operation.
void apply_changed(PlanChange change) {
  LogImage image;
  image.add();
  image.roll();
  image.add();
  flip(image.log(1), image.add().end - 2);
  image.add();
  SimIo io(image.disk());
  RecoveryPlanPtr plan = analyse(io.files(), LogImage::kDirectory, {}, small_options()).value();
  change(*plan);
  io.on_operation([](const SimOperation&) { std::_Exit(0); });
  static_cast<void>(apply(io.files(), std::move(plan)));
}

void expect_abort(PlanChange change, const char* invariant) {
  EXPECT_DEATH(apply_changed(change), invariant);
}

TEST(PlanInvariantsDeathTest, AnUnchangedPlanIsApplied) {
  EXPECT_EXIT(apply_changed([](RecoveryPlan&) {}), ::testing::ExitedWithCode(0), "");
}

TEST(PlanInvariantsDeathTest, APlanThatLosesBatchesAborts) {
  expect_abort([](RecoveryPlan& plan) { plan.truncation->keep_bytes = false; }, "keep_bytes");
  expect_abort([](RecoveryPlan& plan) { plan.truncation->position = 0; }, "truncation.position");
  expect_abort([](RecoveryPlan& plan) { plan.segments[0].zero_tail_bytes = 1; }, "zero_tail");
  expect_abort([](RecoveryPlan& plan) { plan.names.removals = {log_name(0)}; }, "removed");
  expect_abort([](RecoveryPlan& plan) { plan.splits.push_back({{{0, 5}, {9, 7}}, 8}); }, "front");
  expect_abort(
      [](RecoveryPlan& plan) {
        plan.truncation.reset();
        plan.segments_kept = 1;
      },
      "sets_aside");
}

TEST(PlanInvariantsDeathTest, APlanThatLeavesAnInconsistentLogAborts) {
  expect_abort([](RecoveryPlan& plan) { ++plan.log_end; }, "next_offset");
  expect_abort([](RecoveryPlan& plan) { plan.report.durable_floor = 9; }, "durable_floor");
  expect_abort([](RecoveryPlan& plan) { plan.lowers_floor = true; }, "on_damage");
  expect_abort([](RecoveryPlan& plan) { plan.snapshots.push_back(9); }, "snapshots");
  expect_abort([](RecoveryPlan& plan) { plan.segments[0].time_index.reset(); }, "time_index");
}

}  // namespace
}  // namespace oncelog::test

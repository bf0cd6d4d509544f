// The plans for all combinations of a mode, the options in force and the new ones.
#include "txn/log/remote/tier_mode.h"

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "txn/log/remote/manifest_file.h"

namespace oncelog::testing::tier_mode {
namespace {

LogOptions options_of(unsigned bits) {
  LogOptions options;
  options.remote_storage_enable = (bits & 1U) != 0;
  options.remote_copy_disable = (bits & 2U) != 0;
  options.remote_delete_on_disable = (bits & 4U) != 0;
  return options;
}

/// The bucket has offsets 0 to 9.
void check_plan(TierMode mode, const LogOptions& current, const LogOptions& next,
                Offset local_start) {
  const bool was_on = current.remote_storage_enable;
  const bool is_on = next.remote_storage_enable;
  const Result<SwitchPlan> plan = plan_switch({"t", 0}, mode, current, next);
  if (was_on && !is_on && !next.remote_delete_on_disable) {
    EXPECT_ERROR(ErrorCode::kPolicyViolation, plan);
    return;
  }
  ASSERT_OK(plan);
  const bool switches = was_on != is_on || mode == TierMode::kSwitching;
  EXPECT_EQ(plan->interim, switches ? TierMode::kSwitching : mode);
  EXPECT_EQ(plan->before_settings != ManifestEdit::kNone, switches && is_on);

  RemoteManifest before;
  if (was_on) before.segments.emplace_back().end_offset = before.end = 10;
  if (mode == TierMode::kDeleting) before.settings = stored_config(options_of(4));
  RemoteManifest manifest = before;
  apply_edit(plan->before_settings, next, local_start, manifest);
  // A crash here leaves the old settings.
  EXPECT_EQ(manifest.segments, before.segments);
  EXPECT_EQ(manifest.settings, before.settings);

  apply_edit(plan->after_settings, next, local_start, manifest);
  const bool resumes = tier_mode_of(current) == TierMode::kHeld && !next.remote_copy_disable;
  EXPECT_EQ(manifest.start, switches && !(was_on && is_on) ? local_start : 0);
  EXPECT_EQ(manifest.segments.empty(), !was_on || !is_on || (resumes && local_start == 0));
  // In a tiered log, the same settings are the hold that only the bucket's manifest ends.
  const bool holds =
      tier_mode_of(current) == TierMode::kOn && tier_mode_of(next) == TierMode::kHeld;
  EXPECT_EQ(records_disabling(manifest), mode == TierMode::kDeleting || holds ||
                                             (!is_on && switches && next.remote_delete_on_disable));
}

TEST(PlanSwitch, KeepsTheHistoryUntilItsDeletionIsStored) {
  for (unsigned bits = 0; bits < 128; ++bits) {
    SCOPED_TRACE(bits);
    const LogOptions current = options_of(bits);
    const LogOptions next = options_of(bits >> 3U);
    const Offset local_start = bits < 64 ? 0 : 5;
    check_plan(tier_mode_of(current), current, next, local_start);
    check_plan(TierMode::kSwitching, current, next, local_start);
    if (!current.remote_storage_enable) check_plan(TierMode::kDeleting, current, next, local_start);
  }
}

TEST(TierMode, AManifestDoesNotListTheUsersData) {
  LogOptions off = options_of(4);
  off.user_data = "two\nlines";
  RemoteManifest manifest;

  apply_edit(ManifestEdit::kEmptyForDeletion, off, 0, manifest);

  EXPECT_TRUE(records_disabling(manifest));
  EXPECT_FALSE(manifest.settings.contains("user.data"));
}

}  // namespace
}  // namespace oncelog::testing::tier_mode

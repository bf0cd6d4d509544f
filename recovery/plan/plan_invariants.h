// The conditions that every recovery plan meets, whatever the directory contains.
#pragma once

#include "recovery/plan/plan.h"

namespace oncelog {

/// Aborts if applying the plan would lose data or leave an inconsistent log: that is a bug in the
/// analysis. REQUIRES: the plan has no refusal.
void assert_plan_invariants(const RecoveryPlan& plan);

}  // namespace oncelog

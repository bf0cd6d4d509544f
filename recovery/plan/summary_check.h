// Compares a recovery plan with the segment summaries that an open log holds in memory.
#pragma once

#include <span>

#include "oncelog/result.h"

#include "index/sidecar.h"
#include "recovery/plan/recover.h"

namespace oncelog {

/// The analysis knows only the stored summaries, and accepts a changed header in a newer batch.
/// Reads a segment only if the plan describes it differently. Errors: I/O errors; kDamaged.
/// REQUIRES: all batches of `summaries` were written to their files.
Status check_unsaved_summaries(const RecoveryPlan& plan, std::span<const SidecarSegment> summaries);

}  // namespace oncelog

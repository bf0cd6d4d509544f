// Callbacks through which verification observes the analysis. Internal to recovery.
#pragma once

#include <functional>
#include <string>

#include "oncelog/result.h"

#include "storage/segment/segment_scanner.h"

namespace oncelog {

struct SegmentPlan;
struct SegmentPass;

/// With hooks, the analysis reads every batch, including those that the sidecar covers.
struct AnalysisHooks {
  /// Called for each valid batch, before the analysis applies it.
  std::function<Status(const SegmentPlan& segment, const ScannedBatch& batch)> on_batch;
  /// Called after each segment, when its index checks are finished.
  std::function<void(const SegmentPlan& segment, const SegmentPass& pass, bool sealed)> on_segment;
};

}  // namespace oncelog

// Checks the bytes that each recovery and reload scans.
//
// A segment is *settled* if it has records above the log start offset, and ends below the recovery
// point and the sidecar's active segment. Recovery may scan as much of these as the largest one
// has, to rebuild an index. A missing sidecar excuses nothing, because the engine must keep it.
// THREADS  observes the recoveries of the thread that creates it.
#pragma once

#include <functional>

#include "recovery/analysis/analysis.h"
#include "tools/torture/check/violation.h"

namespace oncelog::torture {

/// Replaces the previous ScanCheck until it is destroyed.
class ScanCheck {
 public:
  ScanCheck(CheckCounts& checks, std::function<void(const Violation&)> report);
  ScanCheck(const ScanCheck&) = delete;
  ScanCheck& operator=(const ScanCheck&) = delete;
  ~ScanCheck() { observe_analyses(previous_); }

 private:
  const AnalysisObserver observer_;
  const AnalysisObserver* const previous_;
};

}  // namespace oncelog::torture

// The purpose of an analysis.
#pragma once

#include <cstdint>

namespace oncelog {

enum class AnalysisMode : std::uint8_t {
  kRecover,  ///< the log will be opened, so the configured policies apply
  kInspect,  ///< no file will be changed, and the scan continues past corruption
};

}  // namespace oncelog

// The purpose of an analysis.
#pragma once

#include <cstdint>

namespace oncelog {

enum class AnalysisMode : std::uint8_t {
  kRecover,  ///< a writer will follow: policies apply
  kLook,     ///< nothing will be changed: go on past damage
};

}  // namespace oncelog

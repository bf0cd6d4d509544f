// What a broker knows about the contents of its own replica; see
// docs/reference/cluster.md#repair-rules.
#pragma once

#include <cstdint>

namespace oncelog::tools::broker {

enum class Completeness : std::uint8_t {
  kComplete,     ///< it has all that it has ever acknowledged
  kUnconfirmed,  ///< no loss is known, but it has not met another replica since a crash
  kIncomplete,   ///< it may lack committed records, even if the metadata has it in the ISR
};

struct ReplicaHealth {
  Completeness completeness = Completeness::kComplete;
  bool is_damaged = false;  ///< until its files are replaced

  bool is_incomplete() const { return completeness == Completeness::kIncomplete; }
  bool is_sound() const { return *this == ReplicaHealth(); }
  friend bool operator==(const ReplicaHealth&, const ReplicaHealth&) = default;
};

}  // namespace oncelog::tools::broker

// The guarantees that the torture tool checks, the counts of those checks, and their violations.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>

#include "tools/torture/check/event.h"

namespace oncelog::torture {

/// The guarantees, named after their violation. violation.cc describes each, and
/// docs/internals/recovery.md#crash-cases explains why they hold.
enum class Invariant : std::uint8_t {
  kAcknowledgedLost,
  kHole,
  kValueChanged,
  kCameBack,
  kReadLost,
  kNotIdempotent,
  kSnapshotDiffers,
  kDamageSilent,
  kWatermarkBack,
  kBrokerLoses,
  kBrokerShowsAborted,
  kSequenceTwice,
  kRetryMoved,
  kAbortedVisible,
  kLsoWrong,
  kFencedWrote,
  kAckAfterError,
  kAckBeforeSync,
  kIndexWrong,
  kDoesNotOpen,
  kLeak,
  kTransactionSplit,
  kUnexpectedError,
  kBackupChanged,
  kWrongDirectory,
  kReplicasDiffer,
  kExposedReplaced,
  kIsrIncomplete,
  kClusterStuck,
  kTransactionHangs,
  kOffsetRegressed,
  kTwoOwners,
  kFullDiskWrong,
  kStaysFull,
  kAccessReverted,
  kCorruptionSpread,
  kCorruptionHidden,
  kCorruptionServed,
  kCorruptionBlocks,
  kFalseAlarm,
  kCallHangs,
  kBucketLoses,
  kDeletedEarly,
  kTieringStuck,
  kScanUnbounded,
};
inline constexpr std::size_t kInvariants = static_cast<std::size_t>(Invariant::kScanUnbounded) + 1;
/// "acknowledged_lost", ...: the name in reports.
std::string_view to_string(Invariant invariant) noexcept;
/// The guarantee as a sentence.
std::string_view guarantee_of(Invariant invariant) noexcept;

/// How often each guarantee was checked. A check compares one log, response or transaction with the
/// model, and is counted where that happens. Trivially copyable, so processes can exchange it.
class CheckCounts {
 public:
  void count(Invariant invariant, std::uint64_t checks = 1) {
    counts_[static_cast<std::size_t>(invariant)] += checks;
  }
  void add(const CheckCounts& other);
  std::uint64_t of(Invariant invariant) const {
    return counts_[static_cast<std::size_t>(invariant)];
  }
  friend bool operator==(const CheckCounts&, const CheckCounts&) = default;

 private:
  std::array<std::uint64_t, kInvariants> counts_{};
};

struct Violation {
  Invariant invariant = Invariant::kAcknowledgedLost;
  LogNumber log = 0;
  std::string what;  ///< a sentence with the offsets

  static auto fields(auto& self) { return std::tie(self.invariant, self.log, self.what); }
};

}  // namespace oncelog::torture

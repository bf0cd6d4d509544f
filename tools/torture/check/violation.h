// The promises that the torture tool checks, and how a broken one is reported.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "tools/torture/check/event.h"

namespace oncelog::torture {

/// The guarantees; docs/recovery.md#crash-cases explains why they hold.
enum class Invariant : std::uint8_t {
  kAcknowledgedLost,    ///< nothing acknowledged is lost, per durability level
  kHole,                ///< recovered = acknowledged + a prefix of the unknown
  kValueChanged,        ///< one offset, one value, in the whole history
  kCameBack,            ///< nothing that was cut comes back
  kReadLost,            ///< what a reader was shown survives
  kNotIdempotent,       ///< recover(recover(x)) = recover(x), byte for byte
  kSnapshotDiffers,     ///< any snapshot leads to the state of a full replay
  kDamageSilent,        ///< damage below the durable floor is loud
  kWatermarkBack,       ///< log start, high watermark and LSO never go back
  kBrokerLoses,         ///< a broker's load serves all that was acknowledged
  kBrokerShowsAborted,  ///< and shows no aborted record to read-committed
  kSequenceTwice,       ///< no (producer, epoch, sequence) twice, and no gap
  kRetryMoved,          ///< a retry gets its original offset
  kAbortedVisible,      ///< read-committed shows what is committed, and nothing aborted or open
  kLsoWrong,            ///< LSO <= first offset of the oldest open transaction; moves on its end
  kFencedWrote,         ///< a fenced epoch never writes again
  kAckAfterError,       ///< after an I/O error nothing is acknowledged until reopen
  kAckBeforeSync,       ///< no acknowledgement before the covering fsync
  kIndexWrong,          ///< indexes agree with the log
  kDoesNotOpen,         ///< what a crash left opens
  kLeak,                ///< no descriptor and no temporary file stays
  kTransactionSplit,    ///< a transaction has one outcome in all logs, the one that was decided
  kUnexpectedError,     ///< without a fault, a valid call succeeds
  kBackupChanged,       ///< a completed backup never changes
  kWrongDirectory,      ///< a log stays in its data directory, and a mount point stays empty
};
inline constexpr std::size_t kInvariants = 25;
/// "acknowledged_lost", ...: the name in reports.
std::string_view to_string(Invariant invariant) noexcept;

struct Violation {
  Invariant invariant = Invariant::kAcknowledgedLost;
  LogNumber log = 0;
  std::string what;  ///< a sentence with the offsets
};

}  // namespace oncelog::torture

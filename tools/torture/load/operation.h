// One step of the log workload. A run is a list of them.
//
// Each has its own seed, so removing one changes the others as little as possible. That is how a
// failing run is minimized.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace oncelog::torture {

enum class OperationKind : std::uint8_t {
  kAppend,      ///< several appends at once, to one or more logs
  kMarkers,     ///< commits or aborts transactions
  kRetry,       ///< resends batches, with or without a known outcome
  kFenced,      ///< sends with an epoch that was replaced
  kOutOfOrder,  ///< sends with a sequence that is not the next one
  kBumpEpoch,   ///< a producer gets a new epoch, by its next batch or by an abort marker
  kRoll,
  kTruncate,  ///< to the start of a batch, or sometimes fully
  kDeleteRecords,
  kRetention,
  kCheckpoint,  ///< writes the checkpoint files of the data directories
  kFlush,
  kHighWatermark,  ///< the embedder raises it
  kClock,          ///< time passes, or the wall clock jumps
  kOptions,        ///< durability is raised or lowered, limits change
  kReopen,         ///< everything is closed cleanly and opened again
  kFault,          ///< injects a disk fault; simulator only
  kCrash,          ///< crashes the process; simulator only
  kCompact,
  kShortage,       ///< a few operations run without free descriptors; simulator only
  kFailDirectory,  ///< one data directory fails until the store is reopened; simulator only
  kDrop,           ///< the store is destroyed without close and reopened; simulator only
};
inline constexpr std::size_t kOperationKinds = 22;
/// "append", "markers", ...: the name in traces.
std::string_view to_string(OperationKind kind) noexcept;

struct Operation {
  OperationKind kind = OperationKind::kAppend;
  std::uint64_t seed = 0;
  friend bool operator==(const Operation&, const Operation&) = default;
};

/// How often each kind is drawn, relative to the others.
using OperationWeights = std::array<std::uint32_t, kOperationKinds>;
/// REQUIRES: some weight is not 0.
Operation draw_operation(const OperationWeights& weights, std::uint64_t random);

}  // namespace oncelog::torture

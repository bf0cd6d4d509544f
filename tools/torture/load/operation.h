// One thing that a torture run does; a run is a list of them.
//
// Each carries its own seed, from which everything about it is drawn. So operations can be taken
// out of a list without changing what the others do, as far as the logs allow: that is how a
// failing run is made small.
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
  kRetry,       ///< sends batches again that were answered, or whose answer is unknown
  kFenced,      ///< sends with an epoch that was replaced
  kOutOfOrder,  ///< sends with a sequence that is not the next one
  kBumpEpoch,   ///< a producer gets a new epoch, by its next batch or by an abort marker
  kRoll,
  kTruncate,  ///< to a batch's begin; now and then everything goes and the log begins elsewhere
  kDeleteRecords,
  kRetention,
  kCheckpoint,  ///< the roots' checkpoint files are written
  kFlush,
  kHighWatermark,  ///< the embedder raises it
  kClock,          ///< time goes on, or the wall clock jumps
  kOptions,        ///< durability is raised or lowered, limits change
  kReopen,         ///< everything is closed cleanly and opened again
  kFault,          ///< the disk will do something wrong; for the simulator
  kCrash,          ///< the life ends; for the simulator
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

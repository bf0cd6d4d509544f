// Decides which writes of a block log survive a power loss.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "storage/sim/random.h"
#include "tools/torture/disk/block_log.h"

namespace oncelog::torture::disk {

/// Which of the writes after the last flush survive.
enum class PowerLossMode : std::uint8_t {
  kDrop,    ///< none
  kPrefix,  ///< all
  kTorn,    ///< all, but only some sectors of the last one
  kSubset,  ///< each one wholly, partly or not at all
  kLie,     ///< as kSubset or kDrop, and the last one to eight flushes were ignored
};
inline constexpr std::size_t kPowerLossModes = 5;
/// "drop", "prefix", "torn", "subset", "lie"
std::string_view to_string(PowerLossMode mode) noexcept;
std::optional<PowerLossMode> power_loss_mode_of(std::string_view name) noexcept;

inline constexpr std::size_t kSectorBytesMin = 512;
/// File systems rely on atomic writes of this size for their superblocks.
inline constexpr std::size_t kSectorBytesMax = 4096;
inline constexpr std::size_t kLyingFlushesMax = 8;

/// Identifies one crash state of a block log: equal values give equal bytes.
struct PowerLoss {
  std::size_t at = 0;  ///< the number of entries before the power loss
  PowerLossMode mode = PowerLossMode::kDrop;
  std::uint64_t seed = 0;
  std::size_t sector_bytes = 0;  ///< 0: that of the disk
  friend bool operator==(const PowerLoss&, const PowerLoss&) = default;
};

/// The writes before entry `durable` survive, and after them the pieces, in this order.
struct PowerLossPlan {
  struct Piece {
    std::size_t entry = 0;  ///< of the log
    std::size_t begin = 0;  ///< within the entry's bytes
    std::size_t bytes = 0;
    friend bool operator==(const Piece&, const Piece&) = default;
  };
  std::size_t durable = 0;
  std::vector<Piece> pieces;
};
/// An `at` past the end of the log means its end. Sectors are written atomically.
PowerLossPlan plan_power_loss(const BlockLog& log, const PowerLoss& loss,
                              std::size_t sector_bytes = kSectorBytesMin);

/// Any mode but kLie.
PowerLossMode draw_mode(sim::Random& random);
/// Draws a crash point, often next to one of the positions in `flushes`. With `lie`, its mode is
/// kLie.
PowerLoss draw_power_loss(std::size_t entries, const std::vector<std::size_t>& flushes,
                          sim::Random& random, bool lie);

}  // namespace oncelog::torture::disk

// Draws the writes that survive a power loss.
#include "tools/torture/disk/power_loss.h"

#include <algorithm>
#include <array>

namespace oncelog::torture::disk {
namespace {

constexpr std::array<std::string_view, kPowerLossModes> kNames{"drop", "prefix", "torn", "subset",
                                                               "lie"};

class Planner {
 public:
  Planner(const BlockLog& log, const PowerLoss& loss, std::size_t sector_bytes)
      : log_(log),
        loss_(loss),
        sector_bytes_(loss.sector_bytes == 0 ? sector_bytes : loss.sector_bytes),
        at_(std::min(loss.at, log.size())),
        dice_(loss.seed) {}

  PowerLossPlan plan() {
    switch (loss_.mode) {
      case PowerLossMode::kDrop:
        plan_.durable = log_.durable_before(at_);
        break;
      case PowerLossMode::kPrefix:
        plan_.durable = log_.durable_before(at_);
        keep_all_until(at_);
        break;
      case PowerLossMode::kTorn:
        plan_.durable = log_.durable_before(at_);
        tear_last();
        break;
      case PowerLossMode::kSubset:
        plan_.durable = log_.durable_before(at_);
        keep_subset();
        break;
      case PowerLossMode::kLie:
        plan_.durable = log_.durable_before(at_, 1 + dice_.below(kLyingFlushesMax));
        if (dice_.below(2) == 0) keep_subset();
        break;
    }
    return std::move(plan_);
  }

 private:
  bool is_write(std::size_t entry) const {
    return log_[entry].kind == BlockLog::Entry::Kind::kWrite;
  }

  void keep(std::size_t entry) {
    if (is_write(entry)) plan_.pieces.push_back({entry, 0, log_[entry].bytes.size()});
  }

  void keep_all_until(std::size_t end) {
    for (std::size_t entry = plan_.durable; entry < end; ++entry)
      keep(entry);
  }

  void tear_last() {
    std::size_t last = at_;
    while (last > plan_.durable && !is_write(last - 1))
      --last;
    if (last == plan_.durable) return;  // nothing to tear: as kPrefix
    keep_all_until(last - 1);
    tear(last - 1);
  }

  void keep_subset() {
    for (std::size_t entry = plan_.durable; entry < at_; ++entry) {
      if (!is_write(entry)) continue;
      const std::uint64_t dice = dice_.below(6);
      if (dice < 3) keep(entry);
      if (dice == 3) tear(entry);
    }
  }

  /// Keeps a prefix or a subset of the sectors, in units of one or eight.
  void tear(std::size_t entry) {
    const std::size_t bytes = log_[entry].bytes.size();
    const std::size_t unit = dice_.below(3) == 0 ? 8 * sector_bytes_ : sector_bytes_;
    const std::size_t units = (bytes + unit - 1) / unit;
    const bool front = dice_.below(2) == 0;
    const std::uint64_t front_units = dice_.below(units);
    for (std::size_t i = 0; i < units; ++i) {
      const bool there = front ? i < front_units : dice_.below(2) == 0;
      if (!there) continue;
      const std::size_t begin = i * unit;
      const std::size_t count = std::min(unit, bytes - begin);
      if (!plan_.pieces.empty() && plan_.pieces.back().entry == entry &&
          plan_.pieces.back().begin + plan_.pieces.back().bytes == begin) {
        plan_.pieces.back().bytes += count;
      } else {
        plan_.pieces.push_back({entry, begin, count});
      }
    }
  }

  const BlockLog& log_;
  const PowerLoss& loss_;
  std::size_t sector_bytes_;
  std::size_t at_;
  sim::Random dice_;
  PowerLossPlan plan_;
};

}  // namespace

std::string_view to_string(PowerLossMode mode) noexcept {
  return kNames[static_cast<std::size_t>(mode)];
}

std::optional<PowerLossMode> power_loss_mode_of(std::string_view name) noexcept {
  const auto* const found = std::find(kNames.begin(), kNames.end(), name);
  if (found == kNames.end()) return std::nullopt;
  return static_cast<PowerLossMode>(found - kNames.begin());
}

PowerLossPlan plan_power_loss(const BlockLog& log, const PowerLoss& loss,
                              std::size_t sector_bytes) {
  return Planner(log, loss, sector_bytes).plan();
}

PowerLossMode draw_mode(sim::Random& random) {
  constexpr std::array<PowerLossMode, 8> kModes{PowerLossMode::kDrop,   PowerLossMode::kPrefix,
                                                PowerLossMode::kTorn,   PowerLossMode::kTorn,
                                                PowerLossMode::kSubset, PowerLossMode::kSubset,
                                                PowerLossMode::kSubset, PowerLossMode::kSubset};
  return kModes[random.below(kModes.size())];
}

PowerLoss draw_power_loss(std::size_t entries, const std::vector<std::size_t>& flushes,
                          sim::Random& random, bool lie) {
  PowerLoss loss;
  loss.mode = lie ? PowerLossMode::kLie : draw_mode(random);
  loss.seed = random.below(1'000'000);
  loss.at = random.below(entries + 1);
  if (!flushes.empty() && random.percent(40)) {
    // Just before a flush, all writes since the previous one can be lost; just after it, none.
    const std::size_t flush = flushes[random.below(flushes.size())];
    loss.at = std::min(entries, flush + random.below(3));
  }
  return loss;
}

}  // namespace oncelog::torture::disk

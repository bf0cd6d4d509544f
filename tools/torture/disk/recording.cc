// Reading a recording's outline and choosing crash states of it.
#include "tools/torture/disk/recording.h"

#include <algorithm>
#include <array>

#include "tools/torture/disk/writer.h"

namespace oncelog::torture::disk {

Recording::Recording(const LogOutline& outline, std::size_t logs)
    : entries_(outline.entries.size()), logs_(History(logs)) {
  for (std::size_t at = 0; at < outline.entries.size(); ++at)
    add(at, outline.entries[at]);
}

void Recording::add(std::size_t at, const LogOutline::Entry& entry) {
  switch (entry.kind) {
    case BlockLog::Entry::Kind::kWrite:
      ++writes_;
      break;
    case BlockLog::Entry::Kind::kFlush:
      flushes_.push_back(at);
      break;
    case BlockLog::Entry::Kind::kMark: {
      Mark mark = read_mark(entry.mark);
      if (mark.event) {
        logs_.add(at, *mark.event);
      } else if (mark.txn_event) {
        txns_.add(at, *std::move(mark.txn_event));
      } else {
        violations_.push_back(std::move(mark.violation));
      }
      break;
    }
  }
}

void Recording::write_events(std::size_t at, HistoryWriter& history) const {
  for (const auto& [position, event] : logs_.events()) {
    if (position < at) history.event(event);
  }
  for (const auto& [position, event] : txns_.events()) {
    if (position < at) write_txn_event(history, event);
  }
}

PowerLossMode draw_mode(sim::Random& random) {
  constexpr std::array<PowerLossMode, 8> kModes{PowerLossMode::kDrop,   PowerLossMode::kPrefix,
                                                PowerLossMode::kTorn,   PowerLossMode::kTorn,
                                                PowerLossMode::kSubset, PowerLossMode::kSubset,
                                                PowerLossMode::kSubset, PowerLossMode::kSubset};
  return kModes[random.below(kModes.size())];
}

PowerLoss Recording::draw_power_loss(sim::Random& random, bool lie) const {
  return disk::draw_power_loss(entries_, flushes_, random, lie);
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

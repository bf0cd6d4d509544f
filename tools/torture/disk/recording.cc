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
        complaints_.push_back(std::move(mark.complaint));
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

CutMode draw_mode(sim::Random& random) {
  constexpr std::array<CutMode, 8> kModes{CutMode::kDrop,   CutMode::kPrefix, CutMode::kTorn,
                                          CutMode::kTorn,   CutMode::kSubset, CutMode::kSubset,
                                          CutMode::kSubset, CutMode::kSubset};
  return kModes[random.below(kModes.size())];
}

Cut Recording::draw_cut(sim::Random& random, bool lie) const {
  return disk::draw_cut(entries_, flushes_, random, lie);
}

Cut draw_cut(std::size_t entries, const std::vector<std::size_t>& flushes, sim::Random& random,
             bool lie) {
  Cut cut;
  cut.mode = lie ? CutMode::kLie : draw_mode(random);
  cut.seed = random.below(1'000'000);
  cut.at = random.below(entries + 1);
  if (!flushes.empty() && random.percent(40)) {
    // Just before a flush everything since the last one is at stake, just behind it nothing.
    const std::size_t flush = flushes[random.below(flushes.size())];
    cut.at = std::min(entries, flush + random.below(3));
  }
  return cut;
}

}  // namespace oncelog::torture::disk

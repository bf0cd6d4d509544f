// Reading a recording's outline and choosing crash states of it.
#include "tools/torture/disk/recording.h"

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

PowerLoss Recording::draw_power_loss(sim::Random& random, bool lie) const {
  return disk::draw_power_loss(entries_, flushes_, random, lie);
}

}  // namespace oncelog::torture::disk

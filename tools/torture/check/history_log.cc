// Replays the model's batches of one log, and predicts their compaction.
#include <algorithm>
#include <array>

#include "tools/torture/check/history.h"

namespace oncelog::torture {

void History::Log::replay_to(std::size_t count, Replay& out) const {
  replay_to(count, forgotten, out);
}

void History::Log::replay_to(std::size_t count, const std::vector<Forgotten>& unknown,
                             Replay& out) const {
  out.clear();
  for (std::size_t i = 0; i < count; ++i) {
    const SentBatch& batch = batches[i];
    const bool is_unknown =
        std::any_of(unknown.begin(), unknown.end(), [&batch](const Forgotten& entry) {
          return (batch.last_offset() < entry.below ||
                  std::ranges::binary_search(entry.compacted, batch.last_offset())) &&
                 (entry.producer == batch.sent.producer_id || entry.producer == kNoProducerId);
        });
    Event sent = batch.sent;
    for (const Forgotten& entry : unknown) {
      if (std::ranges::binary_search(entry.settled, batch.last_offset()))
        sent.transactional = false;
    }
    out.apply(sent, batch.first_offset, !is_unknown);
  }
}

std::vector<bool> History::Log::taken_by_compaction(Replay& memory) const {
  if (compacted == 0) return {};
  replay_to(batches.size(), {}, memory);
  std::vector<bool> taken(batches.size());
  std::array<bool, 3> has_newer{};
  for (std::size_t i = batches.size(); i-- > 0;) {
    const SentBatch& batch = batches[i];
    if (batch.last_offset() >= compacted || batch.sent.batch_kind != BatchKind::kData) continue;
    bool& newer = has_newer.at(static_cast<std::size_t>(key_of(batch.sent.producer_id)));
    const Fate fate = memory.fates()[i].fate;
    taken[i] = newer || batch.superseded || fate == Fate::kAborted;
    newer = newer || fate == Fate::kPlain || fate == Fate::kCommitted;
  }
  return taken;
}

bool History::Log::keeps_shown(Crash crash) const {
  switch (visibility) {
    case Visibility::kDurable:
      return crash != Crash::kPower || !shown_unsynced;
    case Visibility::kWritten:
      return crash != Crash::kPower;
    case Visibility::kEmbedder:
      return crash == Crash::kNone;
  }
  return false;
}

Offset History::Log::end_of(std::size_t count, Offset start) const {
  return count == 0 ? start : std::max(start, batches[count - 1].last_offset() + 1);
}

}  // namespace oncelog::torture

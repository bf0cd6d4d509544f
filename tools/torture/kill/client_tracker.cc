// Updates the clients' state from events.
#include "tools/torture/kill/client_tracker.h"

#include <algorithm>

namespace oncelog::torture {

void ClientTracker::keep(LogNumber log, SentCopy copy) {
  const Event event = submission_of(copy.bytes);
  Copies& copies = copies_[log];
  copies.push_back({event.producer_id, event.content, std::move(copy)});
  const auto same = [&](const Copy& other) { return other.producer_id == event.producer_id; };
  const auto count = std::count_if(copies.begin(), copies.end(), same);
  if (static_cast<std::size_t>(count) > Stream::kRecentMax)
    copies.erase(std::find_if(copies.begin(), copies.end(), same));
}

void ClientTracker::follow(const Event& event) {
  switch (event.kind) {
    case Event::Kind::kOpened:
      // The limits of the logs may change too, but no guarantee depends on them.
      state_.options.at(event.log).durability = event.durability;
      return;
    case Event::Kind::kSubmitted:
      state_.last_batch = std::max(state_.last_batch, event.batch);
      if (event.batch_kind != BatchKind::kData) {
        state_.last_marker_ms = std::max(state_.last_marker_ms, event.timestamp);
        state_.coordinator_epoch = std::max(state_.coordinator_epoch, event.coordinator_epoch);
      }
      pending_[event.batch] = event.content;
      return;
    case Event::Kind::kAcknowledged: {
      const auto submitted = pending_.find(event.batch);
      if (submitted == pending_.end()) return;
      for (Copy& copy : copies_[event.log])
        if (copy.content == submitted->second) copy.sent.offset = event.offset;
      pending_.erase(submitted);
      return;
    }
    case Event::Kind::kRefused:
    case Event::Kind::kFailed:
      pending_.erase(event.batch);
      return;
    case Event::Kind::kTruncating:
      // A batch that may have been truncated is resent as if it had never been acknowledged.
      for (Copy& copy : copies_[event.log])
        if (copy.sent.offset >= event.offset) copy.sent.offset = kNoOffset;
      return;
    case Event::Kind::kRestarting:
      for (Copy& copy : copies_[event.log])
        copy.sent.offset = kNoOffset;
      return;
    case Event::Kind::kTruncated:
    case Event::Kind::kRestarted:
    case Event::Kind::kDeleting:
    case Event::Kind::kDeleted:
    case Event::Kind::kFlushed:
    case Event::Kind::kShown:
    case Event::Kind::kClosed:
    case Event::Kind::kCompacting:
    case Event::Kind::kCompacted:
      return;
  }
}

ClientState ClientTracker::next_generation() {
  ++state_.generation;
  pending_.clear();
  state_.copies.clear();
  for (const auto& [log, copies] : copies_)
    for (const Copy& copy : copies)
      state_.copies.push_back({log, copy.sent});
  return state_;
}

}  // namespace oncelog::torture

// The words for events in traces and histories.
#include "tools/torture/check/event_names.h"

namespace oncelog::torture {

std::string_view name_of(Event::Kind kind) {
  switch (kind) {
    case Event::Kind::kOpened:
      return "opened";
    case Event::Kind::kSubmitted:
      return "submitted";
    case Event::Kind::kAcknowledged:
      return "acknowledged";
    case Event::Kind::kRefused:
      return "refused";
    case Event::Kind::kFailed:
      return "failed";
    case Event::Kind::kTruncating:
      return "truncating";
    case Event::Kind::kTruncated:
      return "truncated";
    case Event::Kind::kDeleting:
      return "deleting";
    case Event::Kind::kDeleted:
      return "deleted";
    case Event::Kind::kFlushed:
      return "flushed";
    case Event::Kind::kShown:
      return "shown";
    case Event::Kind::kRestarting:
      return "restarting";
    case Event::Kind::kRestarted:
      return "restarted";
    case Event::Kind::kCompacting:
      return "compacting";
    case Event::Kind::kCompacted:
      return "compacted";
    case Event::Kind::kClosed:
      break;
  }
  return "closed";
}

std::string_view name_of(Durability durability) {
  return durability == Durability::kDurable ? "durable" : "written";
}

std::string_view name_of(Visibility visibility) {
  if (visibility == Visibility::kEmbedder) return "embedder";
  return visibility == Visibility::kDurable ? "durable" : "written";
}

std::string_view name_of(BatchKind kind) {
  if (kind == BatchKind::kData) return "data";
  return kind == BatchKind::kCommit ? "commit" : "abort";
}

}  // namespace oncelog::torture

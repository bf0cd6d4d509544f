// Events as log lines.
#include <string_view>

#include "oncelog/store.h"

#include "storage/base/time_text.h"
#include "storage/io/standard_error.h"
#include "txn/store/event_sink.h"

namespace oncelog {
namespace {

struct EventNames {
  std::string_view level;
  std::string_view event;
};

EventNames names_of(StoreEvent::Kind kind) {
  switch (kind) {
    case StoreEvent::Kind::kRecovered:
      return {"info", "recovered"};
    case StoreEvent::Kind::kRolled:
      return {"info", "rolled"};
    case StoreEvent::Kind::kCut:
      return {"warn", "cut"};
    case StoreEvent::Kind::kDamaged:
      return {"error", "damaged"};
    case StoreEvent::Kind::kDiskFull:
      return {"error", "disk_full"};
    case StoreEvent::Kind::kFailed:
      return {"error", "failed"};
    case StoreEvent::Kind::kSpaceReturned:
      return {"info", "space_returned"};
    case StoreEvent::Kind::kDirectoryFailed:
      return {"error", "directory_failed"};
    case StoreEvent::Kind::kMoved:
      return {"info", "moved"};
    case StoreEvent::Kind::kSegmentsDeleted:
      return {"info", "segments_deleted"};
    case StoreEvent::Kind::kJournalFailed:
      return {"error", "journal_failed"};
    case StoreEvent::Kind::kCompacted:
      return {"info", "compacted"};
    case StoreEvent::Kind::kWarning:
      return {"warn", "warning"};
    case StoreEvent::Kind::kUploaded:
      return {"info", "uploaded"};
    case StoreEvent::Kind::kRemoteFailed:
      return {"warn", "remote_failed"};
    case StoreEvent::Kind::kRemoteDiverged:
      return {"error", "remote_diverged"};
  }
  return {"info", "unknown"};
}

}  // namespace

std::string to_string(const StoreEvent& event) {
  const EventNames names = names_of(event.kind);
  std::string line = "time=" + utc_text(event.time_ms);
  line.append(" level=").append(names.level).append(" event=").append(names.event);
  const bool is_of_directory = event.log.topic.empty();
  line.append(" log=").append(is_of_directory ? "-" : to_string(event.log));
  line.append(" message=\"");
  for (const char c : event.message) {
    if (c == '\n') {
      line += "\\n";
      continue;
    }
    if (c == '"' || c == '\\') line += '\\';
    line += c;
  }
  return line + '"';
}

/// The end of a full disk is printed too, because it withdraws an error.
void print_problem(const StoreEvent& event) {
  if (names_of(event.kind).level == "info" && event.kind != StoreEvent::Kind::kSpaceReturned)
    return;
  print_to_standard_error("oncelog: " + to_string(event) + '\n');
}

}  // namespace oncelog

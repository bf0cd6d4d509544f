// Finds committed records that a log lacks.
//
// Recovery judges a log by the offsets known to be durable. Kafka rarely syncs, so its high
// watermark is usually far above those, and consumers have seen everything below it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/recovery_report.h"

namespace oncelog {

struct RecoveryPlan;

/// The part of a log that recovery would keep.
struct ReadableLog {
  std::string directory;
  Offset log_start = 0;
  Offset log_end = 0;
  bool sidecar_covers = false;          ///< recovery has then distinguished gaps from losses
  std::string last_file = {};           ///< empty without segments
  std::int64_t end_position = -1;       ///< of the last valid batch in that file
  bool may_lack_unsynced_tail = false;  ///< see RecoveryPlan; its end then shows no loss
};
ReadableLog readable_log_of(const RecoveryPlan& plan);

/// Losses below the high watermark that `report.damage` does not list.
std::vector<DamageFinding> find_committed_losses(FileSystem& files, const ReadableLog& log,
                                                 const RecoveryReport& report,
                                                 std::optional<Offset> high_watermark);

/// "up to 3 records affected (offsets 5 to 7)": markers and compacted records use offsets too.
std::string affected_records_text(Offset first, Offset last);

}  // namespace oncelog

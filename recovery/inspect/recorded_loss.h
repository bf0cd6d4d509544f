// Records a loss in a partition directory.
//
// FORMAT  The name of an empty file is the whole record. It is therefore atomic, cannot be corrupt,
// needs no data block on a full disk, and is harmless to repeat.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/recorded_loss.h"
#include "oncelog/recovery_report.h"

namespace oncelog {

/// Nothing if the name is not that of a recorded loss.
std::optional<RecordedLoss> parse_loss_file_name(std::string_view name);

/// Whether a file of this name records a loss, or is a mark that can reveal one.
bool is_loss_record(std::string_view name);
/// As `list_recorded_losses`, for a log whose start offset the caller knows.
Result<std::vector<RecordedLoss>> list_log_losses(FileSystem& files, const std::string& directory,
                                                  Offset log_start);

/// The records are durable when it returns. REQUIRES: each finding has a last offset.
Status record_losses(FileSystem& files, const std::string& directory,
                     std::span<const DamageFinding> losses);

}  // namespace oncelog

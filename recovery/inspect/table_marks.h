// The files by which a partition directory shows whether a table has lost state.
//
//   oncelog-table-start-<offset>  a table uses the log, and has accepted this log start offset
//   oncelog-recreated             the directory replaced a missing one; no longer written
//
// FORMAT  As in recorded_loss.h, the name of an empty file is the whole record.
// THREADS  any thread; calls block.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/recorded_loss.h"

#include "storage/internal/own_files.h"

namespace oncelog {

struct RecoveryPlan;

struct TableMarks {
  static TableMarks among(std::span<const DirEntry> entries);
  static Result<TableMarks> load(FileSystem& files, const std::string& directory);

  bool has_table() const { return accepted_start.has_value(); }
  /// The losses that the marks reveal in a log with this start. There are none without a table.
  std::vector<RecordedLoss> losses(Offset log_start) const;

  std::optional<Offset> accepted_start;  ///< the lowest, if files of several copies were mixed
  bool is_recreated = false;
};

bool is_table_mark(std::string_view name);
/// Nothing unless `TableMarks::losses` has returned the loss.
std::optional<std::string> describe_table_loss(const RecordedLoss& loss);

/// Durably replaces the accepted start.
Status save_accepted_start(FileSystem& files, const std::string& directory, Offset start);
/// Durably records that the offsets from `first` to `end` are about to be truncated, if a table
/// uses the log. No later open could notice that. REQUIRES: first < end.
Status record_table_truncation(FileSystem& files, const std::string& directory, Offset first,
                               Offset end);
/// The same, if the plan removes or gives up durable records.
Status record_table_truncation(FileSystem& files, const RecoveryPlan& plan);

}  // namespace oncelog

// Creates, lists and removes the oncelog-lost-* files. The lists include the losses that a table's
// marks reveal.
#include "recovery/inspect/recorded_loss.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <map>
#include <memory>
#include <utility>

#include "recovery/inspect/partition_directory.h"
#include "recovery/inspect/table_marks.h"
#include "storage/base/assert.h"
#include "storage/base/message_text.h"
#include "storage/internal/own_files.h"
#include "storage/journal/journal_loss.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

std::string loss_file_name(Offset first, Offset last) {
  return std::string(kLossFilePrefix) + std::to_string(first) + '-' + std::to_string(last);
}

/// kNoOffset unless the text begins with a number.
Offset leading_offset(std::string_view text) {
  Offset offset = kNoOffset;
  std::from_chars(text.data(), text.data() + text.size(), offset);
  return offset;
}

std::vector<RecordedLoss> losses_among(std::span<const DirEntry> entries, Offset log_start,
                                       Offset log_end) {
  std::vector<RecordedLoss> losses = TableMarks::among(entries).losses(log_start, log_end);
  for (const DirEntry& entry : entries) {
    std::optional<RecordedLoss> loss = parse_loss_file_name(entry.name);
    if (parse_journal_loss(entry.name)) loss = {kNoOffset, kNoOffset, entry.name};
    if (loss && entry.type == FileType::kRegular) losses.push_back(*std::move(loss));
  }
  std::ranges::stable_sort(losses, {}, &RecordedLoss::first_offset);
  return losses;
}

/// The start offset that recovery would find, and the end if the last segment is empty. Otherwise
/// the end is the highest offset, because this reads no segment. Both are 0 without a table.
Result<std::pair<Offset, Offset>> read_table_range(FileSystem& files, const std::string& directory,
                                                   std::span<const DirEntry> entries) {
  constexpr Offset kUnknown = std::numeric_limits<Offset>::max();
  std::map<Offset, std::string> segments;
  for (const DirEntry& entry : entries) {
    const std::optional<PartitionFileName> name = parse_file_name(entry.name);
    if (name && name->kind == FileKind::kLog &&
        (name->stage == FileStage::kLive || name->stage == FileStage::kSwap))
      segments[name->base_offset] = entry.name;
  }
  if (segments.empty() || !TableMarks::among(entries).has_table())
    return std::pair<Offset, Offset>(0, 0);
  ONCELOG_TRY_ASSIGN(const PartitionDirectory partition, find_partition(files, directory));
  ONCELOG_TRY(require_checkpoints(partition));
  const auto& [last_base, last_name] = *segments.rbegin();
  const Result<FileStat> last = files.stat(directory + '/' + last_name);
  return std::pair(std::max(segments.begin()->first, partition.checkpoints.log_start.value_or(0)),
                   last.ok() && last->size == 0 && !partition.has_journal ? last_base : kUnknown);
}

}  // namespace

std::string to_string(const RecordedLoss& loss) {
  if (const std::optional<JournalLoss> journal = parse_journal_loss(loss.file))
    return to_string(*journal) + " (" + loss.file + ')';
  if (const std::optional<std::string> text = describe_table_loss(loss)) return *text;
  return "committed records were lost at " +
         offset_range_text(loss.first_offset, loss.last_offset) +
         ", below the high watermark of an earlier run";
}

std::optional<RecordedLoss> parse_loss_file_name(std::string_view name) {
  if (!name.starts_with(kLossFilePrefix)) return std::nullopt;
  const Offset first = leading_offset(name.substr(kLossFilePrefix.size()));
  const Offset last = leading_offset(name.substr(name.rfind('-') + 1));
  if (first < 0 || last < first || last == std::numeric_limits<Offset>::max()) return std::nullopt;
  if (name != loss_file_name(first, last)) return std::nullopt;
  return RecordedLoss{first, last, std::string(name)};
}

bool is_loss_record(std::string_view name) {
  return parse_loss_file_name(name) || is_table_mark(name);
}

Status record_losses(FileSystem& files, const std::string& directory,
                     std::span<const DamageFinding> losses) {
  for (const DamageFinding& loss : losses) {
    ONCELOG_ASSERT(loss.first_offset >= 0 && loss.first_offset <= loss.last_offset);
    const std::string path = directory + '/' + loss_file_name(loss.first_offset, loss.last_offset);
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kCreate));
    ONCELOG_TRY(file->sync());
  }
  return losses.empty() ? Status{} : files.sync_directory(directory);
}

Result<std::vector<RecordedLoss>> list_log_losses(FileSystem& files, const std::string& directory,
                                                  Offset log_start, Offset log_end) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  return losses_among(entries, log_start, log_end);
}

Result<std::vector<RecordedLoss>> list_recorded_losses(FileSystem& files,
                                                       const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  ONCELOG_TRY_ASSIGN(const auto range, read_table_range(files, directory, entries));
  return losses_among(entries, range.first, range.second);
}

Result<std::vector<RecordedLoss>> accept_recorded_losses(FileSystem& files,
                                                         const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  ONCELOG_TRY_ASSIGN(const auto range, read_table_range(files, directory, entries));
  std::vector<RecordedLoss> losses = losses_among(entries, range.first, range.second);
  for (const RecordedLoss& loss : losses) {
    if (!is_table_mark(loss.file))
      ONCELOG_TRY(remove_if_exists(files, directory + '/' + loss.file));
  }
  // Also the marks that only the next table would report.
  const TableMarks marks = TableMarks::among(entries);
  if (marks.is_recreated)
    ONCELOG_TRY(remove_if_exists(files, directory + '/' + std::string(kRecreatedFile)));
  if (!losses.empty() || marks.is_recreated) ONCELOG_TRY(files.sync_directory(directory));
  if (marks.accepted_start.value_or(range.first) != range.first)
    ONCELOG_TRY(save_accepted_start(files, directory, range.first));
  return losses;
}

}  // namespace oncelog

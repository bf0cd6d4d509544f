// Creates, lists and removes the oncelog-lost-* files. The lists include the losses that a table's
// marks reveal.
#include "recovery/inspect/recorded_loss.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <memory>
#include <utility>

#include "recovery/inspect/missing_logs.h"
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

std::vector<RecordedLoss> losses_among(std::span<const DirEntry> entries, Offset log_start) {
  std::vector<RecordedLoss> losses = TableMarks::among(entries).losses(log_start);
  for (const DirEntry& entry : entries) {
    std::optional<RecordedLoss> loss = parse_loss_file_name(entry.name);
    if (parse_journal_loss(entry.name)) loss = {kNoOffset, kNoOffset, entry.name};
    if (loss && entry.type == FileType::kRegular) losses.push_back(*std::move(loss));
  }
  std::ranges::stable_sort(losses, {}, &RecordedLoss::first_offset);
  return losses;
}

/// The start offset that recovery would find, or 0 without a table.
Result<Offset> read_table_start(FileSystem& files, const std::string& directory,
                                std::span<const DirEntry> entries) {
  if (!TableMarks::among(entries).has_table()) return Offset{0};
  std::optional<Offset> first;
  for (const DirEntry& entry : entries) {
    const std::optional<PartitionFileName> name = parse_file_name(entry.name);
    if (name && name->kind == FileKind::kLog &&
        (name->stage == FileStage::kLive || name->stage == FileStage::kSwap))
      first = std::min(name->base_offset, first.value_or(name->base_offset));
  }
  if (!first) return Offset{0};
  ONCELOG_TRY_ASSIGN(const PartitionDirectory partition, find_partition(files, directory));
  ONCELOG_TRY(require_checkpoints(partition));
  return std::max(*first, partition.checkpoints.log_start.value_or(0));
}

/// Accepts all missing logs of the data directory, or only the one with the name `only`.
Status accept_missing_logs(FileSystem& files, const std::string& data_dir, std::string_view only,
                           std::vector<RecordedLoss>& accepted) {
  ONCELOG_TRY_ASSIGN(const std::vector<TopicPartition> missing, find_missing_logs(files, data_dir));
  for (const TopicPartition& name : missing) {
    if (!only.empty() && only != to_string(name)) continue;
    ONCELOG_TRY(accept_missing_log(files, data_dir, name));
    accepted.push_back({kNoOffset, kNoOffset, to_string(name)});
  }
  return {};
}

Result<std::vector<RecordedLoss>> accept_missing_directory(FileSystem& files,
                                                           const std::string& directory,
                                                           const Error& not_found) {
  ONCELOG_TRY_ASSIGN(const std::string path, files.absolute_path(directory));
  const std::size_t name_begin = path.rfind('/') + 1;
  if (name_begin <= 1 || name_begin == path.size()) return not_found;
  std::vector<RecordedLoss> accepted;
  ONCELOG_TRY(accept_missing_logs(files, path.substr(0, name_begin - 1),
                                  std::string_view(path).substr(name_begin), accepted));
  if (accepted.empty()) return not_found;
  return accepted;
}

}  // namespace

std::string to_string(const RecordedLoss& loss) {
  if (const std::optional<JournalLoss> journal = parse_journal_loss(loss.file))
    return to_string(*journal) + " (" + loss.file + ')';
  if (const std::optional<std::string> text = describe_table_loss(loss)) return *text;
  if (loss.first_offset == kNoOffset) return "the directory of " + loss.file + " was missing";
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
                                                  Offset log_start) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  return losses_among(entries, log_start);
}

Result<std::vector<RecordedLoss>> list_recorded_losses(FileSystem& files,
                                                       const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  ONCELOG_TRY_ASSIGN(const Offset start, read_table_start(files, directory, entries));
  return losses_among(entries, start);
}

Result<std::vector<RecordedLoss>> accept_recorded_losses(FileSystem& files,
                                                         const std::string& directory) {
  const Result<std::vector<DirEntry>> listed = files.list(directory);
  if (!listed.ok() && listed.error().code == ErrorCode::kNotFound)
    return accept_missing_directory(files, directory, listed.error());
  ONCELOG_TRY(listed.status());
  const std::vector<DirEntry>& entries = *listed;
  ONCELOG_TRY_ASSIGN(const Offset start, read_table_start(files, directory, entries));
  std::vector<RecordedLoss> losses = losses_among(entries, start);
  for (const RecordedLoss& loss : losses) {
    if (!is_table_mark(loss.file))
      ONCELOG_TRY(remove_if_exists(files, directory + '/' + loss.file));
  }
  // Also the marks that only the next table would report.
  const TableMarks marks = TableMarks::among(entries);
  if (marks.is_recreated)
    ONCELOG_TRY(remove_if_exists(files, directory + '/' + std::string(kRecreatedFile)));
  if (!losses.empty() || marks.is_recreated) ONCELOG_TRY(files.sync_directory(directory));
  if (marks.accepted_start.value_or(start) != start)
    ONCELOG_TRY(save_accepted_start(files, directory, start));
  if (std::ranges::count(entries, kRecoveryPointFile, &DirEntry::name) > 0)
    ONCELOG_TRY(accept_missing_logs(files, directory, {}, losses));
  return losses;
}

}  // namespace oncelog

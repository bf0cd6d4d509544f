// Creates, lists and removes the oncelog-lost-* files.
#include "recovery/inspect/recorded_loss.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <memory>
#include <utility>

#include "index/derived_file.h"
#include "storage/base/assert.h"
#include "storage/base/message_text.h"
#include "storage/journal/journal_loss.h"

namespace oncelog {
namespace {

constexpr std::string_view kLossFilePrefix = "oncelog-lost-";

std::string loss_file_name(Offset first, Offset last) {
  return std::string(kLossFilePrefix) + std::to_string(first) + '-' + std::to_string(last);
}

/// kNoOffset unless the text begins with a number.
Offset leading_offset(std::string_view text) {
  Offset offset = kNoOffset;
  std::from_chars(text.data(), text.data() + text.size(), offset);
  return offset;
}

}  // namespace

std::string to_string(const RecordedLoss& loss) {
  if (const std::optional<JournalLoss> journal = parse_journal_loss(loss.file))
    return to_string(*journal) + " (" + loss.file + ')';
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

Result<std::vector<RecordedLoss>> list_recorded_losses(FileSystem& files,
                                                       const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  std::vector<RecordedLoss> losses;
  for (const DirEntry& entry : entries) {
    std::optional<RecordedLoss> loss = parse_loss_file_name(entry.name);
    if (parse_journal_loss(entry.name)) loss = {kNoOffset, kNoOffset, entry.name};
    if (loss && entry.type == FileType::kRegular) losses.push_back(*std::move(loss));
  }
  std::ranges::stable_sort(losses, {}, &RecordedLoss::first_offset);
  return losses;
}

Result<std::vector<RecordedLoss>> accept_recorded_losses(FileSystem& files,
                                                         const std::string& directory) {
  ONCELOG_TRY_ASSIGN(std::vector<RecordedLoss> losses, list_recorded_losses(files, directory));
  for (const RecordedLoss& loss : losses)
    ONCELOG_TRY(remove_if_exists(files, directory + '/' + loss.file));
  if (!losses.empty()) ONCELOG_TRY(files.sync_directory(directory));
  return losses;
}

}  // namespace oncelog

// Reads and writes the marks of a table's changelog.
#include "recovery/inspect/table_marks.h"

#include <algorithm>
#include <charconv>
#include <memory>

#include "recovery/inspect/recorded_loss.h"
#include "recovery/plan/plan.h"
#include "storage/base/message_text.h"
#include "storage/internal/own_files.h"
#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

std::string table_start_name(Offset start) {
  return std::string(kTableStartPrefix) + std::to_string(start);
}

std::optional<Offset> parse_table_start(std::string_view name) {
  if (!name.starts_with(kTableStartPrefix)) return std::nullopt;
  Offset start = kNoOffset;
  std::from_chars(name.data() + kTableStartPrefix.size(), name.data() + name.size(), start);
  return start >= 0 && name == table_start_name(start) ? std::optional(start) : std::nullopt;
}

}  // namespace

TableMarks TableMarks::among(std::span<const DirEntry> entries) {
  TableMarks marks;
  for (const DirEntry& entry : entries) {
    if (entry.type != FileType::kRegular) continue;
    if (entry.name == kRecreatedFile) marks.is_recreated = true;
    if (const std::optional<Offset> start = parse_table_start(entry.name))
      marks.accepted_start = std::min(*start, marks.accepted_start.value_or(*start));
  }
  return marks;
}

Result<TableMarks> TableMarks::load(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  return among(entries);
}

std::vector<RecordedLoss> TableMarks::losses(Offset log_start) const {
  std::vector<RecordedLoss> found;
  if (!accepted_start) return found;
  if (is_recreated) found.push_back({kNoOffset, kNoOffset, std::string(kRecreatedFile)});
  if (*accepted_start < log_start)
    found.push_back({*accepted_start, log_start - 1, table_start_name(*accepted_start)});
  return found;
}

bool is_table_mark(std::string_view name) {
  return name == kRecreatedFile || parse_table_start(name).has_value();
}

std::optional<std::string> describe_table_loss(const RecordedLoss& loss) {
  if (!is_table_mark(loss.file)) return std::nullopt;
  if (loss.file == kRecreatedFile)
    return "the directory of a table's changelog was missing, and was created again";
  return "a table's changelog has lost its first records, at " +
         offset_range_text(loss.first_offset, loss.last_offset);
}

Status save_accepted_start(FileSystem& files, const std::string& directory, Offset start) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  const std::string name = table_start_name(start);
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                     files.open(directory + '/' + name, OpenMode::kCreate));
  ONCELOG_TRY(file->sync());
  ONCELOG_TRY(files.sync_directory(directory));
  for (const DirEntry& entry : entries) {
    if (entry.name == name || !parse_table_start(entry.name)) continue;
    ONCELOG_TRY(remove_if_exists(files, directory + '/' + entry.name));
    ONCELOG_TRY(files.sync_directory(directory));
  }
  return {};
}

Status record_table_truncation(FileSystem& files, const std::string& directory, Offset first,
                               Offset end) {
  ONCELOG_TRY_ASSIGN(const TableMarks marks, TableMarks::load(files, directory));
  if (!marks.has_table()) return {};
  DamageFinding loss;
  loss.first_offset = first;
  loss.last_offset = end - 1;
  return record_losses(files, directory, {&loss, 1});
}

Status record_table_truncation(FileSystem& files, const RecoveryPlan& plan) {
  if (plan.read_only || (plan.report.verdict != Verdict::kDamage && !plan.lowers_floor)) return {};
  Offset end = std::max(plan.log_end + 1, plan.report.durable_floor);
  for (const DamageFinding& damage : plan.report.damage)
    end = std::max(end, damage.last_offset + 1);
  return record_table_truncation(files, plan.directory, plan.log_end, end);
}

}  // namespace oncelog

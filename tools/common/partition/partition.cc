// Describes partition directories as text and JSON.
#include "tools/common/partition/partition.h"

#include <filesystem>
#include <mutex>
#include <set>
#include <system_error>

#include "tools/common/cli.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

const char* source_name(HighWatermarkSource source) {
  if (source == HighWatermarkSource::kOption) return "given";
  return source == HighWatermarkSource::kCheckpoint ? "checkpoint" : "log end";
}

Json offset_or_null(const std::optional<Offset>& offset) {
  return offset ? Json(*offset) : Json();
}

}  // namespace

std::string checkpoints_text(const PartitionCheckpoints& checkpoints) {
  std::string out;
  const auto add = [&](bool used, const char* what) {
    if (!used) return;
    if (!out.empty()) out += ", ";
    out += what;
  };
  add(checkpoints.log_start.has_value(), "log start offset");
  add(checkpoints.high_watermark.has_value(), "high watermark");
  add(checkpoints.recovery_point.has_value(), "recovery point");
  add(checkpoints.clean_shutdown, "clean shutdown");
  return out.empty() ? "none" : out;
}

Json checkpoints_json(const PartitionCheckpoints& checkpoints) {
  return Json::object({{"logStartOffset", offset_or_null(checkpoints.log_start)},
                       {"highWatermark", offset_or_null(checkpoints.high_watermark)},
                       {"recoveryPoint", offset_or_null(checkpoints.recovery_point)},
                       {"cleanShutdown", checkpoints.clean_shutdown}});
}

std::vector<std::string> notes_of(const PartitionDirectory& directory) {
  std::vector<std::string> out = directory.notes;
  if (directory.has_journal && !directory.in_use) {
    out.push_back(directory.data_dir +
                  "/oncelog.journal was left by a crash; its batches are included here, but run "
                  "`oncelog recover` before other software reads the segments");
  }
  return out;
}

void print_notes(const PartitionDirectory& directory) {
  static std::mutex mutex;
  static std::set<std::string> printed;
  const std::lock_guard lock(mutex);
  for (const std::string& note : notes_of(directory)) {
    if (printed.insert(note).second) print_error(note);
  }
}

std::string absolute_path(const std::string& path) {
  std::error_code error;
  std::string out = std::filesystem::absolute(path, error).lexically_normal().generic_string();
  if (error) out = path;
  while (out.size() > 1 && out.back() == '/')
    out.pop_back();
  return out;
}

bool is_regular_file(FileSystem& files, const std::string& path) {
  const auto stat = files.stat(path);
  return stat.ok() && stat->type == FileType::kRegular;
}

std::int64_t segment_bytes(FileSystem& files, const std::string& partition) {
  const auto entries = files.list(partition);
  if (!entries.ok()) return 0;
  std::int64_t bytes = 0;
  for (const DirEntry& entry : *entries) {
    if (!entry.name.ends_with(".log")) continue;
    if (const auto stat = files.stat(partition + '/' + entry.name); stat.ok()) bytes += stat->size;
  }
  return bytes;
}

std::string describe_facts(const PartitionInspector& log) {
  return text("checkpoints found: {}; high watermark source: {}{}",
              checkpoints_text(log.directory().checkpoints),
              source_name(log.offsets().high_watermark_source),
              log.directory().in_use ? "; in use" : "");
}

Json facts_json(const PartitionInspector& log) {
  return Json::object({{"fromDataDirectory", checkpoints_json(log.directory().checkpoints)},
                       {"highWatermarkSource", source_name(log.offsets().high_watermark_source)},
                       {"inUse", log.directory().in_use}});
}

std::vector<std::string> damage_lines(const RecoveryReport& report) {
  std::vector<std::string> out;
  for (const DamageFinding& finding : report.damage)
    out.push_back(to_string(finding));
  return out;
}

int report_problems(const PartitionInspector& log) {
  print_notes(log.directory());
  for (const std::string& line : damage_lines(log.recovery_report()))
    print_error(log.directory().path + ": " + line);
  return log.recovery_report().damage.empty() ? kExitFine : kExitDamaged;
}

}  // namespace oncelog::tools

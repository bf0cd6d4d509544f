// Temporary files, syncs and renames.
#include "txn/shard/file_update.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "index/sidecar.h"
#include "storage/base/assert.h"
#include "storage/io/os_error.h"
#include "storage/scheduler/io_scheduler.h"
#include "storage/scheduler/scheduled_files.h"
#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

struct StagedFile {
  std::string name;
  std::size_t stage = 0;
  bool has_contents = false;
  std::optional<SegmentTruncation> truncation = {};
  std::optional<FileChange> in_place = {};
};

/// An update whose contents are in temporary files, so that a large batch needs little memory.
struct StagedUpdate {
  std::string directory;
  std::vector<StagedFile> staged = {};
  bool ok = true;
  std::int64_t unscheduled_bytes = 0;  // of a background update

  bool reaches(std::size_t stage) const {
    return ok && !staged.empty() && staged.back().stage >= stage;
  }
};

std::int64_t bytes_of_update(const FileUpdate& update) {
  std::int64_t bytes = 0;
  for (const std::vector<FileChange>& stage : update.stages) {
    for (const FileChange& change : stage)
      bytes += change.bytes ? std::ssize(*change.bytes) : 0;
  }
  return bytes;
}

/// Waits until the I/O scheduler admits the small files of a batch, as one piece. The turn is not
/// held during their syncfs, which can wait for other scheduled writes.
void admit_small_files(FileSystem& files, const std::vector<StagedUpdate>& updates) {
  std::int64_t bytes = 0;
  std::string sample;
  for (const StagedUpdate& update : updates) {
    if (update.unscheduled_bytes == 0 || !update.reaches(0)) continue;
    bytes += update.unscheduled_bytes;
    if (update.staged.front().has_contents)
      sample = update.directory + '/' + staged_file_name(update.staged.front().name);
  }
  if (sample.empty()) return;
  const Result<std::shared_ptr<File>> file = files.open(sample, OpenMode::kRead);
  if (!file.ok()) return;
  const IoScheduler::Turn turn(IoScheduler::of((*file)->native_handle()), IoClass::kCheckpoints,
                               bytes);
}

Status apply_removal(FileSystem& files, const std::string& directory, const std::string& name) {
  const std::string path = directory + '/' + name;
  // A temporary file is overwritten in place, so a segment that a page pins must not become one.
  if (name != kSidecarFile) return remove_if_exists(files, path);
  Status renamed = files.rename(path, directory + '/' + temp_file_name(name));
  if (!renamed.ok() && renamed.error().code == ErrorCode::kNotFound) return {};
  return renamed;
}

StagedUpdate stage_update(FileSystem& base, std::uint64_t device, const FileUpdate& update) {
  ScheduledFiles files(base, IoClass::kCheckpoints);
  StagedUpdate out{update.directory};
  // Waiting for the writeback of each small file would keep the kernel from merging them.
  constexpr std::int64_t kSmallUpdateBytes = 32 << 10;
  const std::int64_t bytes = bytes_of_update(update);
  if (!update.is_background || bytes <= kSmallUpdateBytes) files.bypass();
  if (update.is_background && bytes <= kSmallUpdateBytes) out.unscheduled_bytes = bytes;
  if (update.stages.empty()) return out;
  const auto is_on_device = [&](const std::string& path) {
    const Result<FileStat> stat = files.stat(path);
    return stat.ok() && stat->device == device;
  };
  out.ok = is_on_device(update.directory);
  for (std::size_t stage = 0; stage < update.stages.size(); ++stage) {
    for (const FileChange& change : update.stages[stage]) {
      if (!out.ok) return out;
      if (change.position) {
        out.staged.push_back({.name = change.name, .stage = stage, .in_place = change});
        continue;
      }
      out.staged.push_back({change.name, stage, change.bytes.has_value(), change.truncation});
      if (change.truncation) out.ok = is_on_device(update.directory + '/' + change.name);
      if (!change.bytes) continue;
      out.ok = prepare_file(files, update.directory, change.name, *change.bytes).ok();
    }
  }
  return out;
}

Status place_stage(FileSystem& files, const StagedUpdate& update, std::size_t stage) {
  for (const StagedFile& file : update.staged) {
    if (file.stage != stage) continue;
    const std::string path = update.directory + '/' + file.name;
    if (file.in_place) {
      ONCELOG_TRY(write_in_place(files, update.directory, *file.in_place).status());
      continue;
    }
    if (file.truncation) {
      SegmentTruncation unsynced = *file.truncation;
      unsynced.sync = false;
      ONCELOG_TRY(truncate_segment(files, path, unsynced));
      continue;
    }
    ONCELOG_TRY(file.has_contents ? place_file(files, update.directory, file.name)
                                  : apply_removal(files, update.directory, file.name));
  }
  return {};
}

Status apply_change(FileSystem& files, const std::string& directory, const FileChange& change) {
  const std::string path = directory + '/' + change.name;
  if (change.truncation) return truncate_segment(files, path, *change.truncation);
  if (change.position) {
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, write_in_place(files, directory, change));
    return as_rewritable(file->sync());
  }
  if (!change.bytes) return apply_removal(files, directory, change.name);
  Status replaced = replace_file(files, directory, change.name, *change.bytes, false);
  const bool is_full = !replaced.ok() && replaced.error().code == ErrorCode::kDiskFull;
  return is_full && change.yields_to_full_disk ? Status() : replaced;
}

bool is_one_append(const std::vector<FileChange>& stage) {
  return stage.size() == 1 && stage.front().position;
}

}  // namespace

Result<std::shared_ptr<File>> write_in_place(FileSystem& files, const std::string& directory,
                                             const FileChange& change) {
  ONCELOG_ASSERT(change.bytes && change.position);
  ONCELOG_TRY_ASSIGN(std::shared_ptr<File> file,
                     files.open(directory + '/' + change.name, OpenMode::kReadWrite));
  ONCELOG_TRY(as_rewritable(file->write_at(*change.position, *change.bytes)));
  return file;
}

std::vector<bool> apply_appends_together(FileSystem& files, const std::vector<PlanUpdate>& plans) {
  std::vector<std::shared_ptr<File>> written(plans.size());
  for (std::size_t i = 0; i < plans.size(); ++i) {
    const FileUpdate update = plans[i]();
    if (update.stages.size() != 1 || !is_one_append(update.stages.front())) continue;
    const FileChange& change = update.stages.front().front();
    Result<std::shared_ptr<File>> file = write_in_place(files, update.directory, change);
    if (!file.ok()) continue;
    written[i] = std::move(file).value();
    if (written[i]->native_handle() < 0) continue;
    write_back_range(written[i]->path(), IoClass::kCheckpoints, *change.position,
                     std::ssize(*change.bytes));
  }
  std::vector<bool> durable;
  durable.reserve(written.size());
  for (const std::shared_ptr<File>& file : written)
    durable.push_back(file != nullptr && file->sync().ok());
  return durable;
}

Status apply_update(FileSystem& files, const FileUpdate& update) {
  ScheduledFiles scheduled(files, IoClass::kCheckpoints);
  if (!update.is_background) scheduled.bypass();
  for (const std::vector<FileChange>& stage : update.stages) {
    for (const FileChange& change : stage)
      ONCELOG_TRY(apply_change(scheduled, update.directory, change));
    if (!is_one_append(stage)) ONCELOG_TRY(files.sync_directory(update.directory));
  }
  return {};
}

std::vector<bool> apply_updates_together(FileSystem& files, SharedSync& shared,
                                         const std::string& data_dir, std::uint64_t device,
                                         const std::vector<PlanUpdate>& plans) {
  const std::optional<SharedSync::Batch> batch = shared.begin(data_dir, device);
  if (!batch) return std::vector<bool>(plans.size(), false);
  std::vector<StagedUpdate> updates;
  updates.reserve(plans.size());
  for (const PlanUpdate& plan : plans)
    updates.push_back(stage_update(files, device, plan()));

  const auto any_reaches = [&](std::size_t stage) {
    return std::ranges::any_of(updates,
                               [stage](const StagedUpdate& one) { return one.reaches(stage); });
  };
  const auto sync_stage = [&](std::size_t stage) {
    if (!any_reaches(stage) || shared.sync(*batch).ok()) return;
    for (StagedUpdate& update : updates) {
      if (update.reaches(stage)) update.ok = false;
    }
  };
  admit_small_files(files, updates);
  sync_stage(0);
  for (std::size_t stage = 0; any_reaches(stage); ++stage) {
    for (StagedUpdate& update : updates)
      update.ok = update.ok && place_stage(files, update, stage).ok();
    sync_stage(stage);
  }

  std::vector<bool> durable;
  durable.reserve(updates.size());
  for (const StagedUpdate& update : updates) {
    durable.push_back(update.ok);
    if (update.ok) continue;
    for (const StagedFile& file : update.staged)
      discard_temp_file(files, update.directory, file.name);
  }
  return durable;
}

}  // namespace oncelog

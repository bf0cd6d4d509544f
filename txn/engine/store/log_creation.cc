// The steps of creating partition directories.
#include "txn/engine/store/log_creation.h"

#include <bit>
#include <functional>
#include <span>

#include "index/derived_file.h"
#include "storage/base/assert.h"
#include "storage/base/xxh3.h"
#include "storage/scheduler/scheduled_files.h"
#include "storage/segment/file_names.h"
#include "txn/engine/datadir/partition_directory.h"
#include "txn/engine/remote/manifest_file.h"
#include "txn/engine/state/settings_file.h"

namespace oncelog {
namespace {

/// Depends only on the log, the clock and the disk, so that a simulated run repeats exactly.
Result<std::string> unused_staging_path(Io& io, const DataDir& data_dir,
                                        const TopicPartition& name) {
  std::string seed = to_string(name);
  seed += std::to_string(io.clock().monotonic_ns());
  for (;; seed += '+') {
    const Hash128 hash = xxh3_128(std::as_bytes(std::span(seed)));
    const Uuid id{std::bit_cast<decltype(Uuid::bytes)>(hash)};
    std::string path =
        data_dir.path() + '/' + marked_directory_name(name, DirectoryState::kDeleting, hex_of(id));
    const Result<FileStat> found = io.files().stat(path);
    if (found.ok()) continue;
    if (found.error().code != ErrorCode::kNotFound) return found.error();
    return path;
  }
}

Status stage_new_directory(Io& io, const DataDir& data_dir, bool shares_syncs,
                           NewDirectory& directory) {
  ScheduledFiles files(io.files(), IoClass::kCreation);
  ONCELOG_TRY_ASSIGN(const std::string path, unused_staging_path(io, data_dir, directory.name));
  ONCELOG_TRY(files.make_directory(path));
  directory.path = path;
  for (const std::string& empty : {std::string(kLeaderEpochFile), file_name(FileKind::kLog, 0)})
    ONCELOG_TRY(files.open(path + '/' + empty, OpenMode::kCreateExclusive).status());
  if (directory.awaits_bucket) ONCELOG_TRY(mark_unconfirmed(files, path));
  if (!directory.settings.empty()) {
    ONCELOG_TRY(write_file(files, path + '/' + std::string(kSettingsFile), directory.settings,
                           !shares_syncs));
  }
  // Kafka loads a `-delete` directory before removing it, so even here the file must not be torn.
  const std::string name(kPartitionMetadataFile);
  const std::string text = encode_partition_metadata(directory.topic_id);
  const auto bytes = std::as_bytes(std::span(text));
  return shares_syncs ? prepare_file(files, path, name, bytes)
                      : replace_file(files, path, name, bytes);
}

Status place_new_directory(FileSystem& files, const DataDir& data_dir, NewDirectory& directory) {
  ONCELOG_ASSERT(!directory.path.empty() && !directory.is_placed);
  const std::string path = data_dir.path() + '/' + to_string(directory.name);
  ONCELOG_TRY(files.rename(directory.path, path));
  directory.path = path;
  directory.is_placed = true;
  return {};
}

}  // namespace

void create_partition_directories(Io& io, SharedSync& shared, DataDir& data_dir,
                                  std::vector<NewDirectory>& directories) {
  FileSystem& files = io.files();
  const auto for_each = [&](const std::function<Status(NewDirectory&)>& step) {
    for (NewDirectory& directory : directories) {
      if (directory.status.ok()) directory.status = step(directory);
    }
  };
  const auto for_all = [&](const Status& status) {
    for_each([&](const NewDirectory&) { return status; });
  };

  // Checkpoints may remain of an earlier log of the same name that was not deleted completely.
  for (const NewDirectory& directory : directories)
    data_dir.erase(directory.name);
  if (data_dir.dirty()) for_all(data_dir.write());

  std::optional<SharedSync::Batch> batch;
  if (SharedSync::is_worthwhile(directories.size()))
    batch = shared.begin(data_dir.path(), data_dir.device());
  const bool shares_syncs = batch.has_value();
  for_each([&](NewDirectory& one) { return stage_new_directory(io, data_dir, shares_syncs, one); });
  if (shares_syncs) {
    for_all(shared.sync(*batch));
    for_each([&](const NewDirectory& one) {
      return place_file(files, one.path, std::string(kPartitionMetadataFile));
    });
    for_all(shared.sync(*batch));
  }
  for_each([&](NewDirectory& one) { return place_new_directory(files, data_dir, one); });
  for_all(files.sync_directory(data_dir.path()));

  for (const NewDirectory& directory : directories) {
    if (directory.is_placed || directory.path.empty()) continue;
    static_cast<void>(remove_partition_directory(files, directory.path));  // or at the next startup
  }
}

}  // namespace oncelog

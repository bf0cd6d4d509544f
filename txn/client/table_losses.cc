// Finds the losses of a changelog, and describes the ways to continue.
#include "txn/client/table_losses.h"

#include <string>
#include <vector>

#include "oncelog/consumer.h"

#include "recovery/inspect/recorded_loss.h"
#include "recovery/inspect/table_marks.h"
#include "txn/log/settings/listed_settings.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

Error lost_state_error(const std::string& loss, const std::string& directory,
                       const std::string& data_dir, const std::string& accepted_path) {
  const auto accept = [](const std::string& path) {
    return "`oncelog recover " + shell_word(path) + " --accept-loss`";
  };
  return make_error(
             ErrorCode::kDamaged,
             "cannot restore the table: " + loss +
                 ". To restore it, put back the missing files, or restore the whole store from a "
                 "backup. To accept the loss and continue with the remaining state, run " +
                 accept(accepted_path) +
                 ". To reset the job, remove the changelog's directory, run " + accept(data_dir) +
                 ", which accepts all losses in that data directory, and reset its group with "
                 "`oncelog groups`")
      .at(directory);
}

/// A repeated marker may follow the deletion of all records.
Result<bool> has_only_markers(Log& log, const LogOffsets& offsets) {
  if (offsets.log_start >= offsets.log_end) return true;
  FetchBuffer buffer;
  for (Offset position = offsets.log_start; position < offsets.log_end;) {
    ONCELOG_TRY_ASSIGN(
        const FetchPage page,
        log.fetch({.offset = position, .bytes_max = 4096, .isolation = Isolation::kReadUncommitted},
                  buffer));
    for (const RecordBatchView& batch : page.batches()) {
      if (!batch.header().is_control()) return false;
    }
    if (std::exchange(position, page.next_offset) >= page.next_offset) return false;
  }
  return true;
}

}  // namespace

Status check_changelog_is_new(const StoreCore& store, const TopicPartition& name) {
  const DataDir* const data_dir = store.data_dir_listing(name);
  if (data_dir == nullptr) return {};
  return lost_state_error("the offset checkpoints list its changelog, but the directory is missing",
                          data_dir->path() + '/' + to_string(name), data_dir->path(),
                          data_dir->path());
}

Status check_changelog_is_whole(StoreCore& store, const std::shared_ptr<LogCore>& log) {
  FileSystem& files = store.shard().io().files();
  ONCELOG_TRY_ASSIGN(DataDir* const data_dir,
                     run_and_wait<DataDir*>(log->route(), [&] { return &log->data_dir(); }));
  const std::string directory = log->directory();
  Log handle(log, store.shared_from_this());
  const LogOffsets offsets = handle.offsets();
  ONCELOG_TRY_ASSIGN(const TableMarks marks, TableMarks::load(files, directory));
  const auto accept_start = [&] {
    Status saved = data_dir->reserve().run(Reserve::Use::kLog, [&] {
      return save_accepted_start(files, directory, offsets.log_start);
    });
    // The table must open to free space, and the next open stores the start.
    const bool is_postponed =
        !saved.ok() && saved.error().code == ErrorCode::kDiskFull && !marks.is_recreated;
    return is_postponed ? Status() : saved;
  };
  // Even if the table is refused, so that the tools know the log as a changelog.
  if (!marks.has_table()) ONCELOG_TRY(accept_start());
  const bool has_moved = marks.accepted_start.value_or(offsets.log_start) != offsets.log_start;
  bool is_emptied = false;
  if (has_moved) {
    ONCELOG_TRY_ASSIGN(is_emptied, has_only_markers(handle, offsets));
  }

  ONCELOG_TRY_ASSIGN(const std::vector<RecordedLoss> losses,
                     list_log_losses(files, directory, offsets.log_start,
                                     is_emptied ? offsets.log_start : offsets.log_end));
  if (!losses.empty())
    return lost_state_error(to_string(losses.front()), directory, data_dir->path(), directory);
  ONCELOG_TRY_ASSIGN(const std::vector<RecordedLoss> in_journal,
                     list_recorded_losses(files, data_dir->path()));
  if (!in_journal.empty()) {
    return lost_state_error(to_string(in_journal.front()), directory, data_dir->path(),
                            data_dir->path());
  }
  if (is_emptied) {
    log->notify(StoreEvent::Kind::kWarning,
                "all records of the changelog were removed, so the table starts empty at offset " +
                    std::to_string(offsets.log_start) +
                    "; reset the job's group too, unless it is to continue without its state");
  }
  return has_moved ? accept_start() : Status();
}

}  // namespace oncelog

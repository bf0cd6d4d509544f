// Finds the losses of a changelog, and describes the ways to continue.
#include "txn/client/table_losses.h"

#include <string>
#include <vector>

#include "recovery/inspect/recorded_loss.h"
#include "recovery/inspect/table_marks.h"
#include "txn/log/settings/listed_settings.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

Error lost_state_error(const std::string& loss, const std::string& directory,
                       const std::string& data_dir) {
  const auto accept = [](const std::string& path) {
    return "`oncelog recover " + shell_word(path) + " --accept-loss`";
  };
  return make_error(
             ErrorCode::kDamaged,
             "cannot restore the table: " + loss +
                 ". To restore it, put back the missing files, or restore the whole store from a "
                 "backup. To accept the loss and continue with the remaining state, run " +
                 accept(directory) + ". To reset the job, remove the changelog's directory, run " +
                 accept(data_dir) +
                 ", which accepts all losses in that data directory, and reset its group with "
                 "`oncelog groups`")
      .at(directory);
}

}  // namespace

Status check_changelog_is_whole(StoreCore& store, const std::shared_ptr<LogCore>& log) {
  FileSystem& files = store.shard().io().files();
  ONCELOG_TRY_ASSIGN(DataDir* const data_dir,
                     run_and_wait<DataDir*>(log->route(), [&] { return &log->data_dir(); }));
  const std::string directory = log->directory();
  const Offset log_start = Log(log, store.shared_from_this()).offsets().log_start;
  ONCELOG_TRY_ASSIGN(const TableMarks marks, TableMarks::load(files, directory));
  const auto accept_start = [&] {
    Status saved = data_dir->reserve().run(
        Reserve::Use::kLog, [&] { return save_accepted_start(files, directory, log_start); });
    // The table must open to free space, and the next open stores the start.
    const bool is_postponed =
        !saved.ok() && saved.error().code == ErrorCode::kDiskFull && !marks.is_recreated;
    return is_postponed ? Status() : saved;
  };
  // Even if the table is refused, so that the tools know the log as a changelog.
  if (!marks.has_table()) ONCELOG_TRY(accept_start());
  ONCELOG_TRY_ASSIGN(const std::vector<RecordedLoss> losses,
                     list_log_losses(files, directory, log_start));
  if (!losses.empty())
    return lost_state_error(to_string(losses.front()), directory, data_dir->path());
  return marks.accepted_start.value_or(log_start) == log_start ? Status() : accept_start();
}

}  // namespace oncelog

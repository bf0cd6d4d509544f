// Removes the ".deleted" files of a log after file.delete.delay.ms, in small steps.
//
// THREADS  the shard's driver; removal runs on the executor.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "storage/base/assert.h"
#include "txn/datadir/deleted_files.h"
#include "txn/datadir/file_removal.h"
#include "txn/log/state/background_tasks.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_lifecycle.h"
#include "txn/log/state/log_metadata.h"
#include "txn/log/state/log_tasks.h"

namespace oncelog {

class FileReaper {
 public:
  explicit FileReaper(const LogContext& log);

  /// Takes the paths of files that were just renamed to ".deleted".
  void add_deleted(std::vector<std::string>& paths);
  /// Starts to remove the files that are due. On a full disk all are due.
  void begin_removal();
  /// Removes all files without their delay, and without yielding to other I/O, because the caller
  /// waits for the space. A log that is not open keeps them.
  void remove_now(Done done);
  /// As `begin_removal`, and repeats failed removals. Returns the next deadline.
  std::int64_t tick();
  bool is_removing() const { return removing_; }
  /// REQUIRES: is_removing().
  void when_removed(Done done) {
    ONCELOG_ASSERT(removing_);
    removal_waiters_.push_back(std::move(done));
  }
  /// On close: removes small files, including `others`. The next open removes the rest.
  void remove_last_files(const std::vector<std::string>& others, Done done);
  /// Recovery has removed the files.
  void on_reload() { static_cast<void>(removal_.take_all()); }

 private:
  bool is_urgent() const { return is_awaited_ || env_.data_dir->reserve().is_full(); }
  bool take_due_files();
  void request_removal_step();
  bool remove_some();
  void end_removal(const Status& status);

  const LogEnvironment& env_;
  const LogMetadata& metadata_;
  const LogLifecycle& lifecycle_;
  LogTasks& tasks_;
  BackgroundTasks& background_;

  DeletedFiles deleted_;
  FileRemoval removal_{*env_.files};  // the files that are due
  std::set<std::int64_t> due_ms_;     // the wall-clock times in `deleted_`
  bool removing_ = false;
  bool is_awaited_ = false;  // by `remove_now`, until the removal ends
  std::vector<Done> removal_waiters_;
};

}  // namespace oncelog

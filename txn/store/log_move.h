// Moves a log to another data directory while it is in use.
//
// 1. Copy the log into a staging directory with a `-delete` name, while appends continue.
// 2. Announce: the catalog records the destination's copy as obsolete.
// 3. Place: pause appends, copy the rest, give the copy the log's name, and sync.
// 4. Commit: the source's catalog file records the destination as the log, the source as obsolete.
// 5. Delete the obsolete copy: the source, or the destination if the move failed.
//
// The catalog commits a move because no rename spans disks. The source learns of it first, so
// neither directory alone can serve an outdated copy.
//
// INVARIANTS  I13. While two directories have the log's name, the catalog lists one of them as
// obsolete, and Kafka refuses to start.
//
// THREADS  the caller's, except that `place` runs on the log's executor.
#pragma once

#include <functional>
#include <string>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "txn/datadir/catalog.h"
#include "txn/datadir/data_dir.h"
#include "txn/log/checkpoint/final_files.h"
#include "txn/log/log_core.h"
#include "txn/store/move_copy.h"

namespace oncelog {

class LogMove {
 public:
  using IsWanted = std::function<Status()>;

  /// REQUIRES: the caller has claimed the log, and `to` has no obsolete copy of it.
  LogMove(Io& io, Catalog& catalog, LogCore& log, DataDir& from, const LogPlacement& to);

  /// Runs all steps but the last. An error from `is_wanted`, which is polled during the copy, ends
  /// the move. After an error the log is still in the source unless `is_committed`.
  Status run(const IsWanted& is_wanted);
  bool is_committed() const { return is_committed_; }
  const std::string& directory() const { return target_; }  ///< the destination

 private:
  Status create_staging_directory();
  Status announce();
  Status place(MoveCopy& copy, const FinalFiles& last, const SegmentList& list);

  FileSystem& files_;
  Catalog& catalog_;
  LogCore& log_;
  DataDir& from_;
  const LogPlacement placement_;
  DataDir& to_;
  const std::string staging_;
  const std::string target_;
  Uuid topic_id_;
  bool is_committed_ = false;
};

}  // namespace oncelog

// Copies an open log into the staging directory of a move.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "txn/checkpoint/final_files.h"
#include "txn/log/log_core.h"

namespace oncelog {

class MoveCopy {
 public:
  using IsWanted = std::function<Status()>;

  /// The caller creates, renames and removes `staging_directory`.
  MoveCopy(FileSystem& files, LogCore& log, std::string staging_directory);

  /// Copies most of the log while appends continue. An error from `is_wanted` ends the copy.
  Status copy_ahead(const IsWanted& is_wanted);
  /// Copies the rest. On success the staging directory holds the whole log, durably.
  /// REQUIRES: appends are paused.
  Status complete(const FinalFiles& last, const SegmentList& list);

 private:
  struct Copied {
    std::shared_ptr<LogSegment> source;  // the object, which nothing else replaces while it is here
    std::int64_t bytes = -1;             // -1: no file yet
    bool has_indexes = false;
  };
  Status copy_segments(const SegmentList& list, const IsWanted& is_wanted);
  Status copy_segment(Copied& copy, const IsWanted& is_wanted);
  Status drop_others(const SegmentList& list);
  Status copy_saved_indexes(const IsWanted& is_wanted);
  Status copy_indexes(Offset base);
  Status copy_small_files();
  Status copy_file(const std::string& name);

  FileSystem& files_;
  LogCore& log_;
  const std::string source_;
  const std::string staging_;
  std::map<Offset, Copied> copied_;
  std::set<std::string> small_files_;   // copied
  std::uint64_t small_generation_ = 0;  // of the log, when they were
  std::int64_t bytes_copied_ = 0;       // of segments
};

}  // namespace oncelog

// The format version of a data directory, by which a release refuses the directories of later ones.
//
//   Operation                     Checks the version         Stores it
//   `Store::open`                 before it changes anything after the journal's replay
//   A store with `maintenance`    the same                   before the first append, or when it
//                                                            closes after it has opened a log
//   A repair                      the same                   after it has changed a log
//   A backup, restore or move     of source and destination  in the destination, before the copy
//                                                            can be opened
//   A reader                      yes                        no
//
// Until the version is stored, a store still ends transactions, commits offsets and frees space. An
// offline tool can need every free block, so it does its work first. The settings and the sidecar
// always have their present layout, because each has a version of its own.
//
// INVARIANTS  The version is durable before the directory gets a client's or a leader's batch, or a
// file that a release without this version would misread. A full disk postpones it, and so does an
// offline tool. So the writer of a new layout must check `is_stored`, unless such a release refuses
// the layout by its own version.
// FORMAT  docs/internals/file-formats.md#format-version
// THREADS  any thread. All functions but `is_stored` block.
#pragma once

#include <atomic>
#include <mutex>
#include <string>
#include <utility>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

class FormatVersion {
 public:
  FormatVersion(FileSystem& files, std::string data_dir)
      : files_(files), data_dir_(std::move(data_dir)) {}

  /// Errors: those of `load_format_version`.
  Status load();
  bool is_stored() const { return is_stored_.load(std::memory_order_acquire); }
  /// Stores the version durably, unless it is stored.
  Status store();
  /// As `store`, but fails with kDiskFull instead of taking the last space of a directory with
  /// logs. A deletion needs that space for its checkpoints before it frees any.
  Status store_if_room();

 private:
  Status save();

  FileSystem& files_;
  const std::string data_dir_;
  std::mutex mutex_;  // serialises the saves
  std::atomic<bool> is_stored_{false};
};

}  // namespace oncelog

// The file `oncelog.in-sync-times`, from which a replica knows after a restart how long it has been
// behind; see rule 6 in health_rules.h.
//
// THREADS  the loop's. Times are those of the wall clock.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/log.h"

#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/loop.h"

namespace oncelog::tools::broker {

/// An entry stays true as it ages, so a lost write or file only makes a replica seem older.
class InSyncTimes {
 public:
  /// A log that reaches `high_watermark` lacks nothing that was committed before `time_ms`.
  struct Entry {
    Offset high_watermark = 0;
    std::int64_t time_ms = 0;
  };
  using Entries = std::map<std::string, Entry>;  ///< by the name of the partition's directory

  /// Returns the names of the open replicas. Their entries are kept after a move, because a replica
  /// writes a new one only when it is in sync again.
  using OpenNames = std::function<std::set<std::string>()>;

  InSyncTimes(Loop& loop, std::shared_ptr<Io> io, OpenNames open_names)
      : loop_(loop), io_(std::move(io)), open_names_(std::move(open_names)) {}

  /// Writes the entry soon, unless this is destroyed first. A write is repeated on a full disk.
  void save(const Log& log, std::int64_t time_ms);
  /// The log's latest time in any of `data_dirs`; 0 if there is none. Blocks, and is allowed on any
  /// thread.
  static std::int64_t load(FileSystem& files, const std::vector<std::string>& data_dirs,
                           const Log& log);

 private:
  void write(const std::string& data_dir);

  Loop& loop_;
  const std::shared_ptr<Io> io_;
  const OpenNames open_names_;
  std::map<std::string, Entries> unsaved_;  // has each data directory with a write under way
  Lifetime lifetime_;
};

/// Empty if the file is missing or invalid. Blocks.
InSyncTimes::Entries read_in_sync_times(FileSystem& files, const std::string& data_dir);

}  // namespace oncelog::tools::broker

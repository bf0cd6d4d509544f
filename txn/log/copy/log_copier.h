// Copies a log into a staging directory, for a move, a backup or a restore.
//
// Each pass makes the staging directory match one description of the source, and copies only what
// the earlier passes lack. `finish` then writes the derived files and checks the result. The caller
// creates the directory and gives it its final name. A pass copies the newest segment first.
//
// THREADS  one at a time; calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "txn/log/checkpoint/final_files.h"
#include "txn/log/copy/copy_source.h"

namespace oncelog {

struct CopyPass {
  struct Skipped {
    Offset base_offset = 0;
    Error reason;  ///< the error to report if the source turns out to be unchanged
  };
  std::int64_t segment_bytes = 0;  ///< copied in this pass
  /// The newest segment that was missing, too short, or changed while it was read.
  std::optional<Skipped> skipped;
};

class LogCopier {
 public:
  using IsWanted = std::function<Status()>;

  /// Files that the caller puts in `directory` are left alone.
  LogCopier(FileSystem& files, std::string directory);

  /// Copies the newest segment first, so that retention can only shorten the copy at its start.
  /// File contents are durable on return. An error from `is_wanted`, if set, ends the pass.
  Result<CopyPass> copy(const SourceFiles& source, const IsWanted& is_wanted = nullptr);
  /// Compares the copies that the last pass completed with their summaries, except for the parts
  /// that earlier calls have verified. The faults have the source's paths.
  Result<std::vector<SegmentFault>> verify(const SourceFiles& source);
  /// Writes the derived files, each atomically, makes all names durable, and calls `check`.
  Status finish(const FinalFiles& last, const RecoverOptions& options);
  /// kDamaged unless recovery would open the whole copy.
  /// REQUIRES: the last pass skipped no segment, and the files of `last` are written.
  Status check(const FinalFiles& last, const RecoverOptions& options);

 private:
  struct StagedSegment {
    std::weak_ptr<const LogSegment> object;
    std::optional<Hash128> fingerprint;  // of the first `bytes`; empty while they are copied
    std::int64_t bytes = 0;
    std::optional<SidecarSegment> verified;  // a prefix that has matched this summary
    bool has_indexes = false;
  };

  Status remove_outdated_segments(const SourceFiles& source);
  Status remove_segment(Offset base_offset);
  Status copy_other_files(const SourceFiles& source);
  Result<std::optional<Error>> copy_segment(const SourceFiles& source, const SourceSegment& segment,
                                            const IsWanted& is_wanted);
  Result<bool> link_segment(const SourceFiles& source, const SourceSegment& segment,
                            const File& original);
  Result<bool> copy_batches(File& from, const SourceSegment& segment, const IsWanted& is_wanted);
  Status copy_indexes(const SourceFiles& source, const SourceSegment& segment);
  Result<bool> copy_if_present(const SourceFiles& source, const std::string& name);
  std::string segment_path(Offset base_offset) const;

  FileSystem& files_;
  const std::string directory_;
  std::map<Offset, StagedSegment> segments_;
  std::set<std::string> other_files_;
  std::uint64_t other_files_version_ = 0;
  bool is_complete_ = false;
};

/// Copies `from` to `path`, replacing its contents, with the same modification time, and syncs it.
/// Returns false if `from` shrank meanwhile.
Result<bool> copy_file_contents(File& from, FileSystem& files, const std::string& path);

}  // namespace oncelog

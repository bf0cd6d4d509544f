// A file system that changes nothing, but carries the JournalIndex of each data directory that is
// read through it. Without one, every offline call scans the journals again.
//
// THREADS  any.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "recovery/inspect/journal_index.h"
#include "recovery/plan/decoded_files.h"
#include "storage/base/thread_annotations.h"

namespace oncelog {

class JournalCache final : public DecodedFiles {
 public:
  /// If `files` is a JournalCache, its indexes are used. It must outlive this object.
  explicit JournalCache(FileSystem& files) : DecodedFiles(files) {}

  /// The cached index if `files` is a JournalCache, and otherwise a new one for only `name`.
  static std::shared_ptr<JournalIndex> index_of(FileSystem& files, const std::string& data_dir,
                                                const TopicPartition& name);
  /// As `list_journals`. A JournalCache lists a large directory again only after it has changed.
  static Result<std::vector<JournalNumber>> journals_of(FileSystem& files,
                                                        const std::string& data_dir);

 private:
  struct Listing {
    std::uint64_t decodings = 0;
    std::vector<FileStat> versions = {};  ///< see `stat_directory_versions`
    std::vector<JournalNumber> journals = {};
  };

  /// The innermost one, or null.
  static JournalCache* of(FileSystem& files);
  /// Decided at the first call. A small directory is cheaper to list than to check for changes.
  Result<bool> is_large(FileSystem& files, const std::string& data_dir) ONCELOG_EXCLUDES(mutex_);

  Mutex mutex_;
  std::map<std::string, bool> is_large_ ONCELOG_GUARDED_BY(mutex_);
  std::map<std::string, Listing> listings_ ONCELOG_GUARDED_BY(mutex_);
  std::map<std::string, std::shared_ptr<JournalIndex>> indexes_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog

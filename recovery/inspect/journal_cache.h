// A file system that changes nothing, but carries the JournalIndex of each data directory that is
// read through it. Without one, every offline call scans the journals again.
//
// THREADS  any.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/forwarding_io.h"
#include "oncelog/result.h"

#include "recovery/inspect/journal_index.h"
#include "storage/base/thread_annotations.h"

namespace oncelog {

class JournalCache final : public ForwardingFileSystem {
 public:
  /// If `files` is a JournalCache, its indexes are used. It must outlive this object.
  explicit JournalCache(FileSystem& files) : ForwardingFileSystem(files) {}

  /// The cached index if `files` is a JournalCache, and otherwise a new one for only `name`.
  static std::shared_ptr<JournalIndex> index_of(FileSystem& files, const std::string& data_dir,
                                                const TopicPartition& name);

 private:
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<JournalIndex>> indexes_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog

// A file system that changes nothing, but keeps the decoded form of the files that a data
// directory's partitions share. Each lists every partition, so a tool that decoded it for each
// partition would take quadratic time.
//
// Such a file is replaced by a rename. It is held open, so that no later file can have its inode.
// THREADS  any.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "oncelog/forwarding_io.h"
#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class DecodedFiles : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;

  /// Calls `load`, unless `files` is or wraps a DecodedFiles that has the result for the file as it
  /// is now. REQUIRES: all calls for a path have the same `T`.
  template <class T, class Load>
  static Result<std::shared_ptr<const T>> get(FileSystem& files, const std::string& path,
                                              const Load& load) {
    const auto load_any = [&load]() -> Result<Value> {
      ONCELOG_TRY_ASSIGN(T loaded, load());
      return Value(std::make_shared<T>(std::move(loaded)));
    };
    ONCELOG_TRY_ASSIGN(const Value value, get_any(files, path, load_any));
    return std::static_pointer_cast<const T>(value);
  }

 protected:
  /// How often a file was decoded to be kept.
  std::uint64_t decodings() const { return decodings_; }

 private:
  using Value = std::shared_ptr<const void>;
  struct Entry {
    std::shared_ptr<File> file;
    FileStat stat;
    Value value;
  };

  static Result<Value> get_any(FileSystem& files, const std::string& path,
                               const std::function<Result<Value>()>& load);
  Value find(const std::string& path, const FileStat& now) ONCELOG_EXCLUDES(entries_mutex_);

  Mutex entries_mutex_;
  std::map<std::string, Entry> entries_ ONCELOG_GUARDED_BY(entries_mutex_);
  std::atomic<std::uint64_t> decodings_{0};
};

/// Whether nothing shows that the file or directory was changed or replaced.
bool is_same_version(const FileStat& one, const FileStat& other);

}  // namespace oncelog

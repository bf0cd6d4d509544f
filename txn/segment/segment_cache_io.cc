// Repeats the calls that need a descriptor after evicting cached segments.
#include "txn/segment/segment_cache_io.h"

#include <cstdint>
#include <type_traits>
#include <utility>
#include <vector>

#include "storage/io/shortage.h"

namespace oncelog {

class SegmentCacheIo::EvictingFileSystem final : public FileSystem {
 public:
  EvictingFileSystem(FileSystem& inner, std::size_t segments_max)
      : inner_(inner), cache_(*this, segments_max) {}

  SegmentCache& cache() { return cache_; }

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    return evicting([&] { return inner_.open(path, mode); });
  }
  Result<std::vector<DirEntry>> list(const std::string& directory) override {
    return evicting([&] { return inner_.list(directory); });
  }
  Status sync_directory(const std::string& path) override {
    return evicting([&] { return inner_.sync_directory(path); });
  }
  Status sync_file_system(const std::string& path) override {
    return evicting([&] { return inner_.sync_file_system(path); });
  }

  Result<FileStat> stat(const std::string& path) override { return inner_.stat(path); }
  Result<std::int64_t> free_bytes(const std::string& path) override {
    return inner_.free_bytes(path);
  }
  Status rename(const std::string& from, const std::string& to) override {
    return inner_.rename(from, to);
  }
  Status unlink(const std::string& path) override { return inner_.unlink(path); }
  Status link(const std::string& existing, const std::string& name) override {
    return inner_.link(existing, name);
  }
  Status make_directory(const std::string& path) override { return inner_.make_directory(path); }
  Status remove_directory(const std::string& path) override {
    return inner_.remove_directory(path);
  }
  bool sync_file_system_reports_errors() override {
    return inner_.sync_file_system_reports_errors();
  }
  std::size_t descriptor_limit() override { return inner_.descriptor_limit(); }
  Result<std::string> absolute_path(const std::string& path) override {
    return inner_.absolute_path(path);
  }

 private:
  /// Enough halvings to empty any cache. Concurrent readers could otherwise refill it forever.
  static constexpr int kEvictionsMax = 32;

  template <class Call>
  std::invoke_result_t<Call> evicting(Call call) {
    for (int evictions = 0;; ++evictions) {
      auto result = call();
      if (result.ok() || !is_descriptor_shortage(result.error())) return result;
      if (evictions == kEvictionsMax || !cache_.shrink()) return result;
    }
  }

  FileSystem& inner_;
  SegmentCache cache_;
};

SegmentCacheIo::SegmentCacheIo(std::shared_ptr<Io> inner, std::size_t segments_max)
    : files_(std::make_unique<EvictingFileSystem>(inner->files(), segments_max)),
      clock_(inner->clock()),
      has_threads_(inner->has_threads()),
      inner_(std::move(inner)) {}

SegmentCacheIo::~SegmentCacheIo() = default;

SegmentCache& SegmentCacheIo::cache() {
  return files_->cache();
}

FileSystem& SegmentCacheIo::files() {
  return *files_;
}

}  // namespace oncelog

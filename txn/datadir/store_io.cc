// Path resolution, fencing and descriptor eviction for a store's file system.
#include "txn/datadir/store_io.h"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <utility>

#include "storage/io/shortage.h"

namespace oncelog {
namespace {

bool is_relative_path(const std::string& path) {
  return !path.empty() && path.front() != '/';
}

class StoreFileSystem final : public FileSystem {
 public:
  StoreFileSystem(FileSystem& inner, CallGate& gate, const StoreIo::Evict& evict,
                  std::string prefix, std::vector<std::string> data_dirs)
      : inner_(inner),
        gate_(gate),
        evict_(evict),
        prefix_(std::move(prefix)),
        data_dirs_(std::move(data_dirs)) {}

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    const auto open_file = [&] {
      return with_descriptor([&] { return inner_.open(resolve(path), mode); });
    };
    return may_write(mode) ? modify(open_file) : open_file();
  }
  Result<std::vector<DirEntry>> list(const std::string& directory) override {
    return with_descriptor([&] { return inner_.list(resolve(directory)); });
  }
  Result<FileStat> stat(const std::string& path) override { return inner_.stat(resolve(path)); }
  Result<std::int64_t> free_bytes(const std::string& path) override {
    return inner_.free_bytes(resolve(path));
  }
  Status rename(const std::string& from, const std::string& to) override {
    return modify_names([&] { return inner_.rename(resolve(from), resolve(to)); });
  }
  Status unlink(const std::string& path) override {
    return modify_names([&] { return inner_.unlink(resolve(path)); });
  }
  Status link(const std::string& existing, const std::string& name) override {
    return modify_names([&] { return inner_.link(resolve(existing), resolve(name)); });
  }
  Status make_directory(const std::string& path) override {
    return modify_names([&] { return inner_.make_directory(resolve(path)); });
  }
  Status remove_directory(const std::string& path) override {
    return modify_names([&] { return inner_.remove_directory(resolve(path)); });
  }
  Status sync_directory(const std::string& path) override {
    return modify(
        [&] { return with_descriptor([&] { return inner_.sync_directory(resolve(path)); }); });
  }
  Status sync_file_system(const std::string& path) override {
    return modify(
        [&] { return with_descriptor([&] { return inner_.sync_file_system(resolve(path)); }); });
  }
  bool sync_file_system_reports_errors() override {
    return inner_.sync_file_system_reports_errors();
  }
  Result<std::unique_ptr<FileSystemSync>> prepare_file_system_sync(
      const std::string& path) override {
    return modify([&] {
      return with_descriptor([&] { return inner_.prepare_file_system_sync(resolve(path)); });
    });
  }
  std::size_t descriptor_limit() override { return inner_.descriptor_limit(); }
  Result<std::string> absolute_path(const std::string& path) override {
    return inner_.absolute_path(resolve(path));
  }

 private:
  /// Other paths, such as the destination of a copy, follow the current working directory.
  std::string resolve(const std::string& path) const {
    if (prefix_.empty() || !is_relative_path(path)) return path;
    const auto contains_path = [&](const std::string& directory) {
      return path == directory || path.starts_with(directory + '/');
    };
    return std::any_of(data_dirs_.begin(), data_dirs_.end(), contains_path) ? prefix_ + path : path;
  }
  template <class Operation>
  std::invoke_result_t<Operation> modify(const Operation& operation) {
    const CallGate::Call call(gate_);
    ONCELOG_TRY(call.status());
    return operation();
  }
  /// In another user's directory, root needs descriptors for these calls too.
  template <class Operation>
  Status modify_names(const Operation& operation) {
    return modify([&] { return with_descriptor(operation); });
  }
  template <class Operation>
  std::invoke_result_t<Operation> with_descriptor(const Operation& operation) {
    constexpr int kEvictionsMax = 32;  // concurrent readers could refill the cache forever
    for (int evictions = 0;; ++evictions) {
      auto result = operation();
      if (result.ok() || !is_descriptor_shortage(result.error())) return result;
      if (evictions == kEvictionsMax || !evict_ || !evict_()) return result;
    }
  }

  FileSystem& inner_;
  CallGate& gate_;
  const StoreIo::Evict& evict_;
  const std::string prefix_;
  const std::vector<std::string> data_dirs_;
};

/// The working directory with a final slash, or empty if paths have to be used as given.
Result<std::string> working_directory_prefix(FileSystem& files) {
  ONCELOG_TRY_ASSIGN(std::string directory, files.absolute_path("."));
  if (!directory.starts_with('/')) return std::string();
  if (!directory.ends_with('/')) directory += '/';
  // A process that has dropped privileges may be unable to traverse a parent of this directory.
  const Result<FileStat> reached = files.stat(directory);
  if (!reached.ok() && reached.error().sys_errno == EACCES) return std::string();
  return directory;
}

}  // namespace

Result<std::shared_ptr<StoreIo>> StoreIo::create(std::shared_ptr<Io> inner,
                                                 const std::vector<std::string>& data_dirs) {
  std::string prefix;
  if (std::any_of(data_dirs.begin(), data_dirs.end(), is_relative_path)) {
    ONCELOG_TRY_ASSIGN(prefix, working_directory_prefix(inner->files()));
  }
  return std::make_shared<StoreIo>(std::move(inner), std::move(prefix), data_dirs);
}

StoreIo::StoreIo(std::shared_ptr<Io> inner, std::string prefix, std::vector<std::string> data_dirs)
    : ForwardingIo(std::move(inner)),
      files_(std::make_unique<StoreFileSystem>(base().files(), modifications_, evict_,
                                               std::move(prefix), std::move(data_dirs))) {}

}  // namespace oncelog

// A copy-on-write view of the operating system's files. It accepts every modification and never
// passes one on, so a command can be previewed by running its real code.
//
// Each file must always be named by the same absolute path.
// THREADS  one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/file_system.h"

#include "tools/common/overlay_file.h"

namespace oncelog::tools {

class OverlayFileSystem final : public FileSystem {
 public:
  struct Options {
    /// Fail a modification that permissions or a read-only mount would prevent.
    bool checks_permissions = false;
    std::size_t memory_bytes_max = 32 << 20;  ///< further writes go to a temporary file
  };
  /// LIFETIME  `base` must outlive it.
  OverlayFileSystem(FileSystem& base, const Options& options);

  /// Files with this suffix that are created from now on take no space, and cannot be read.
  void discard_contents_of(const std::string& suffix) { discarded_suffix_ = suffix; }

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Result<std::vector<DirEntry>> list(const std::string& directory) override;
  Result<FileStat> stat(const std::string& path) override;
  Result<std::int64_t> free_bytes(const std::string& path) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status unlink(const std::string& path) override;
  Status link(const std::string& existing, const std::string& name) override;
  Status make_directory(const std::string& path) override;
  Status remove_directory(const std::string& path) override;
  Status sync_directory(const std::string& /*path*/) override { return {}; }
  Status sync_file_system(const std::string& /*path*/) override { return {}; }
  std::size_t descriptor_limit() override { return base_.descriptor_limit(); }
  Result<std::string> absolute_path(const std::string& path) override {
    return base_.absolute_path(path);
  }

 private:
  using Node = std::shared_ptr<OverlayNode>;
  Result<Node> find(const std::string& path);
  Result<Node> create(const std::string& path, FileType type);
  Status check_writable(const OverlayNode& node) const;
  Result<Node> writable_parent(const std::string& path);

  FileSystem& base_;
  const Options options_;
  const std::shared_ptr<OverlayStorage> storage_;
  std::map<std::string, Node> nodes_;                  // null for a deleted path
  std::map<std::uint64_t, std::int64_t> freed_bytes_;  // of deleted base files, by device
  std::string discarded_suffix_;
};

}  // namespace oncelog::tools

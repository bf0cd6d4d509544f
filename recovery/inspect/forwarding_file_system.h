// The base of file systems that change only a few calls of another.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

class ForwardingFileSystem : public FileSystem {
 public:
  /// `files` must outlive this object.
  explicit ForwardingFileSystem(FileSystem& files) : base_(files) {}

  FileSystem& base() const { return base_; }

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    return base_.open(path, mode);
  }
  Result<std::vector<DirEntry>> list(const std::string& directory) override {
    return base_.list(directory);
  }
  Result<FileStat> stat(const std::string& path) override { return base_.stat(path); }
  Result<std::int64_t> free_bytes(const std::string& path) override {
    return base_.free_bytes(path);
  }
  Status rename(const std::string& from, const std::string& to) override {
    return base_.rename(from, to);
  }
  Status unlink(const std::string& path) override { return base_.unlink(path); }
  Status link(const std::string& existing, const std::string& name) override {
    return base_.link(existing, name);
  }
  Status make_directory(const std::string& path) override { return base_.make_directory(path); }
  Status remove_directory(const std::string& path) override { return base_.remove_directory(path); }
  Status sync_directory(const std::string& path) override { return base_.sync_directory(path); }
  Status sync_file_system(const std::string& path) override { return base_.sync_file_system(path); }
  bool sync_file_system_reports_errors() override {
    return base_.sync_file_system_reports_errors();
  }
  std::size_t descriptor_limit() override { return base_.descriptor_limit(); }
  Result<std::string> absolute_path(const std::string& path) override {
    return base_.absolute_path(path);
  }
  Result<std::unique_ptr<FileSystemSync>> prepare_file_system_sync(
      const std::string& path) override {
    return base_.prepare_file_system_sync(path);
  }

 private:
  FileSystem& base_;
};

}  // namespace oncelog

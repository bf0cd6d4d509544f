// Base classes for wrappers of the I/O interface that override only a few calls.
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/io.h"
#include "oncelog/result.h"

namespace oncelog {

/// Passes every call to another file system.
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

/// Passes every call to another `Io`.
class ForwardingIo : public Io {
 public:
  explicit ForwardingIo(std::shared_ptr<Io> io) : base_(std::move(io)) {}

  Io& base() const { return *base_; }

  FileSystem& files() override { return base_->files(); }
  Executor& executor() override { return base_->executor(); }
  Clock& clock() override { return base_->clock(); }
  Result<std::unique_ptr<IoQueue>> make_queue() override { return base_->make_queue(); }
  std::string description() const override { return base_->description(); }
  bool has_threads() const noexcept override { return base_->has_threads(); }

 private:
  std::shared_ptr<Io> base_;
};

}  // namespace oncelog

// The file operations of the cases in table_cases.cc. They add no implicit syncs.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "oncelog/result.h"

namespace oncelog::torture::disk {

/// Remembers the first error and does nothing more from then on.
class Folder {
 public:
  explicit Folder(std::string path) : path_(std::move(path)) {}

  /// Creates the file or overwrites it from its start on.
  void write(std::string_view name, std::string_view bytes);
  void append(std::string_view name, std::string_view bytes);
  /// With O_DIRECT, so sizes and offsets are whole blocks.
  void write_direct(std::string_view name, std::string_view bytes, std::size_t offset, bool synced);
  void allocate(std::string_view name, std::size_t bytes);
  void truncate(std::string_view name, std::size_t bytes);
  void make_directory(std::string_view name);
  void rename(std::string_view from, std::string_view to);
  void remove(std::string_view name);
  void sync_file(std::string_view name);        ///< fsync
  void sync_data(std::string_view name);        ///< fdatasync
  void start_writeback(std::string_view name);  ///< sync_file_range, waited for
  void sync_directory();
  void sync_all();  ///< the whole file system

  /// Nothing when there is no such file.
  std::optional<std::string> read(std::string_view name) const;
  const Status& status() const { return status_; }

 private:
  std::string full(std::string_view name) const { return path_ + '/' + std::string(name); }
  void done(bool ok, const char* what, std::string_view name);
  void put(std::string_view name, std::string_view bytes, int flags);
  void sync(const std::string& path, bool data_only);

  std::string path_;
  Status status_;
};

}  // namespace oncelog::torture::disk

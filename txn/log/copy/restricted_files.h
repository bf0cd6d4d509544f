// Creates the files of a copy, and gives their group and others no permission that the source
// lacks. The owner can always read and write them.
//
// A file or directory is restricted when it is created, before it has contents. Its model is the
// source's entry of the same name, or else all files of the source. Users who cannot enter the
// source get no permission at all, because the copy may be in a directory that they can enter.
//
// THREADS  one at a time; calls block.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/forwarding_io.h"

#include "storage/io/permissions.h"

namespace oncelog {

class RestrictedFiles final : public ForwardingFileSystem {
 public:
  /// Paths outside the directory `copy` are not affected.
  RestrictedFiles(FileSystem& files, std::string copy);

  /// Call one of these before creating anything.
  void set_data_dirs(std::vector<std::string> sources);
  void set_partition(const std::string& source);

  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Status make_directory(const std::string& path) override;

 private:
  bool is_in_copy(const std::string& path) const;
  Permissions allowed_for(const std::string& path);
  Permissions common_to_files();

  std::string copy_;
  std::vector<std::string> sources_;
  Permissions of_directories_ = 0;  // allowed by those on the way to the source's files
  std::optional<Permissions> common_;
};

/// The data directory of a partition directory.
std::string data_dir_above(const std::string& partition);

}  // namespace oncelog

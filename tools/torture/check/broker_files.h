// The files of a partition directory that Kafka loads.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"

#include "storage/base/xxh3.h"
#include "tools/torture/kafka/directory_image.h"

namespace oncelog::torture {

/// The files of a data directory that affect how its partitions are loaded.
struct DataDirFiles {
  kafka::FileMap files;
  static Result<DataDirFiles> read(FileSystem& files, const std::string& data_dir);
};

/// Files of a partition directory in one piece of memory, so that reading and hashing them is
/// cheap. Keeps its memory from one directory to the next.
class PartitionFiles {
 public:
  /// Replaces the content. An absent directory has no files.
  Status read(FileSystem& files, const std::string& directory);
  bool empty() const { return entries_.empty(); }
  /// Covers everything that a load depends on: names, bytes, `data_dir` and `facts`.
  Hash128 hash(const DataDirFiles& data_dir, std::string_view facts) const;
  kafka::DirectoryImage image(const DataDirFiles& data_dir, const std::string& name) const;

 private:
  struct Entry {
    std::string name;
    std::size_t begin = 0;
    std::size_t bytes = 0;
  };
  std::vector<Entry> entries_;  ///< by name
  std::vector<std::byte> bytes_;
};

}  // namespace oncelog::torture

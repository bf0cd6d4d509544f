// The bytes of a partition directory that a broker's load looks at.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"

#include "storage/base/xxh3.h"
#include "tools/torture/kafka/directory_image.h"

namespace oncelog::torture {

/// Files of a data root: those that say how a partition is loaded.
struct RootFiles {
  kafka::FileMap files;
  static Result<RootFiles> read(FileSystem& files, const std::string& root);
};

/// Files of a partition directory in one piece of memory, so that reading and hashing them is
/// cheap. Keeps its memory from one directory to the next.
class PartitionFiles {
 public:
  /// Replaces the content. An absent directory has no files.
  Status read(FileSystem& files, const std::string& directory);
  bool empty() const { return entries_.empty(); }
  /// Of names, bytes and `root`, and of `facts`: what a load depends on.
  Hash128 hash(const RootFiles& root, std::string_view facts) const;
  kafka::DirectoryImage image(const RootFiles& root, const std::string& name) const;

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

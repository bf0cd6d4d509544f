// Builds a trace by observing the real directory after each call.
//
// It compares the real files with a simulated copy, so it also finds the stores to shared mappings,
// and the effect of a call whose thread was killed. Much data in writable mappings therefore makes
// each sync slow.
#pragma once

#include <sys/stat.h>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"
#include "tools/torture/crash_test/trace/file_tree.h"
#include "tools/torture/crash_test/trace/sibling_directories.h"
#include "tools/torture/crash_test/trace/trace.h"

namespace oncelog::crash_test {

/// The call that caused an operation.
struct Origin {
  std::string_view call;
  std::size_t stack = 0;
};

/// A recorded file or directory.
struct RecordedFile {
  sim::InodeId id = sim::kNoInode;
  std::string path;
  struct stat status {};
  std::shared_ptr<UniqueFd> reader = {};  ///< set by `open_for_reading`
};

class TraceBuilder {
 public:
  /// REQUIRES: `directory` is a canonical path.
  TraceBuilder(std::string directory, std::size_t bytes_max)
      : directory_(std::move(directory)), bytes_max_(bytes_max) {}

  /// Records the directory's content, and the lines that were printed, as the initial state.
  Status begin(std::string_view lines);
  /// Instead of `begin`: continues a trace from a kill at `point`, with its unsynced changes.
  /// REQUIRES: the directory has the files of that point.
  Status resume(const Trace& killed, std::size_t point);
  /// Fails if the directory differs from the recording. REQUIRES: the program has ended.
  Status end(SiblingDirectories& siblings);
  Trace& trace() { return trace_; }
  std::size_t bytes() const { return bytes_; }
  std::uint64_t last_sequence() const { return tree_.disk().last_sequence(); }
  bool has_name(sim::InodeId file) const { return tree_.disk().names().link_count(file) > 0; }

  /// The relative path of a canonical one, or nothing if that is outside the directory.
  std::optional<std::string> relative(std::string_view path) const;
  std::optional<struct stat> status_of(const std::string& relative_path) const;
  /// The file that `link` leads to, if it is recorded. `path` is its canonical path.
  std::optional<RecordedFile> find(const std::string& link, std::string_view path) const;
  static Status open_for_reading(RecordedFile& file, const std::string& link);
  bool is_on_same_file_system(const std::string& link) const;

  std::size_t add_stack(Stack stack);
  /// `end` adds the pattern of the file to it.
  std::uint64_t site_of(const Origin& origin) const;
  Status add(Operation operation, const Origin& origin);
  Status add_output(std::string_view printed);
  /// Records a new file, if `link` leads to one. `path` is empty for a file without a name.
  Status add_created(const std::string& link, const std::string& path, const Origin& origin,
                     bool is_exclusive = false);
  Status add_linked(const std::string& path, const Origin& origin);
  Status add_attributes(const std::string& path, const Origin& origin);

  // These require `open_for_reading`.
  Status add_write(const RecordedFile& file, std::int64_t position, std::int64_t bytes,
                   const Origin& origin);
  Status add_size(const RecordedFile& file, const Origin& origin);
  /// Records the size, and the changed pages within [begin, end).
  Status add_differences(const RecordedFile& file, const Origin& origin, std::int64_t begin = 0,
                         std::int64_t end = std::numeric_limits<std::int64_t>::max());
  void add_mapping(const RecordedFile& file);

  /// Call it when a mapping of the file becomes writable.
  void watch_stores(sim::InodeId file, const Origin& origin);
  /// Null once the file is deleted for good.
  const RecordedFile* mapped_file(sim::InodeId file) const;
  /// Records the stores to one file within [begin, end), if they are watched.
  Status add_stores(sim::InodeId file, std::int64_t begin = 0,
                    std::int64_t end = std::numeric_limits<std::int64_t>::max());
  Status add_all_stores();

 private:
  using RealInode = std::pair<dev_t, ino_t>;

  struct MappedFile {
    RecordedFile file;
    std::optional<Origin> stores;  ///< set once it is writable
  };

  std::string absolute(const std::string& relative_path) const;
  Status import_entry(const std::string& path, const struct stat& status);
  Status add_new_file(const struct stat& status, const std::string& link, const std::string& path,
                      const Origin& origin, bool is_exclusive);
  void rename_mapped_file(const std::string& new_path);
  /// `status` is that of the real file, or null if that is missing.
  Result<bool> matches(const NamedFile& named, const struct stat* status);

  const std::string directory_;
  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  Trace trace_;
  FileTree tree_{MetadataMode::kStrict};
  std::map<RealInode, sim::InodeId> ids_;
  std::map<std::uint64_t, std::size_t> stack_by_hash_;
  std::map<sim::InodeId, MappedFile> mapped_;
  std::size_t line_begin_ = 0;  // of the incomplete line in the output
};

}  // namespace oncelog::crash_test

// A read-only file with the writes of a journal replay laid over it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// An append-only file that holds the bytes of patches in place of memory.
struct PatchScratch {
  std::shared_ptr<File> file;
  std::int64_t end = 0;
};

/// The changes to one file. THREADS  one thread while it is written; any once it is constant.
class FilePatch {
 public:
  /// `before` describes the unpatched file. `scratch` may be null.
  FilePatch(const FileStat& before, bool creates_file, std::shared_ptr<PatchScratch> scratch);
  /// A new file with these contents.
  explicit FilePatch(std::vector<std::byte> contents);

  bool creates_file() const { return creates_file_; }
  bool changes_nothing() const { return !creates_file_ && extents_.empty(); }

  /// In these calls, `base` is the unpatched file, or null if it does not exist.
  Status write(File* base, std::int64_t position, std::span<const std::byte> bytes);
  Result<std::size_t> read(File* base, std::int64_t position, std::span<std::byte> into) const;
  /// The modification time is constant, because a writer that catches up changes no content.
  FileStat stat(const FileStat* base) const;
  /// False if the file has since been truncated or replaced, so that the patch would corrupt it.
  Result<bool> still_fits(File& base) const;

 private:
  struct Extent {
    std::int64_t begin = 0;
    std::int64_t end = 0;
    std::int64_t scratch_begin = 0;
    std::vector<std::byte> bytes = {};  // without a scratch file
  };

  FileStat before_;
  bool creates_file_ = false;
  std::shared_ptr<PatchScratch> scratch_;
  std::vector<Extent> extents_;    // in write order: later ones win
  std::vector<std::byte> anchor_;  // the bytes just before the first extent
};

/// `base` may be null. Unless `is_writable`, writes fail with kPolicyViolation.
std::shared_ptr<File> make_patched_file(std::string path, std::shared_ptr<File> base,
                                        std::shared_ptr<FilePatch> patch, bool is_writable);

/// The kPolicyViolation error for an attempt to modify a journal view.
Error read_only_view(const std::string& path);

}  // namespace oncelog

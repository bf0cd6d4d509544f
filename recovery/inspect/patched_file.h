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

#include "storage/base/thread_annotations.h"
#include "storage/internal/file_overlay.h"

namespace oncelog {

/// The changes to one file. THREADS  one thread while it is written; any once it is constant.
class FilePatch {
 public:
  /// `before` describes the unpatched file. Without `scratch`, the writes are kept in memory.
  FilePatch(const FileStat& before, bool creates_file, std::shared_ptr<OverlayStorage> scratch);
  /// A new file with these contents.
  explicit FilePatch(std::vector<std::byte> contents);

  bool creates_file() const { return creates_file_; }
  bool changes_nothing() const { return !creates_file_ && overlay_.extents().empty(); }

  /// In these calls, `base` is the unpatched file, or null if it does not exist.
  Status write(File* base, std::int64_t position, std::span<const std::byte> bytes);
  Result<std::size_t> read(File* base, std::int64_t position, std::span<std::byte> into) const;
  /// The modification time is constant, because a writer that catches up changes no content.
  FileStat stat(const FileStat* base) const;
  /// False if the file has since been truncated or replaced, so that the patch would corrupt it.
  Result<bool> still_fits(File& base) const;

 private:
  Result<bool> matches_stored_bytes(File& base, std::int64_t size) const;

  FileStat before_;
  bool creates_file_ = false;
  FileOverlay overlay_;
  std::vector<std::byte> anchor_;  // the bytes just before the first write
  std::int64_t anchor_begin_ = 0;
  mutable Mutex mutex_;
  mutable FileStat fitting_ ONCELOG_GUARDED_BY(mutex_);  // the file when the patch last fit it
};

/// `base` may be null. Unless `is_writable`, writes fail with kPolicyViolation.
std::shared_ptr<File> make_patched_file(std::string path, std::shared_ptr<File> base,
                                        std::shared_ptr<FilePatch> patch, bool is_writable);

/// The kPolicyViolation error for an attempt to modify a journal view.
Error read_only_view(const std::string& path);

}  // namespace oncelog

// A read-only file system in which a data directory looks as if its journals had been replayed and
// removed. The ordinary replay runs on it, and its writes become patches.
//
// THREADS  `replay` and `discard` need exclusive access; any thread may make the other calls.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "recovery/inspect/patched_file.h"
#include "recovery/journal/journal_replay.h"

namespace oncelog {

class PatchedFileSystem final : public FileSystem {
 public:
  /// Without `scratch`, an empty file, the patches are kept in memory. `base` must outlive it.
  PatchedFileSystem(FileSystem& base, std::string data_dir, bool in_use,
                    std::shared_ptr<File> scratch = nullptr);

  /// Replays the contents of a journal file. Errors: kDamaged if an entry is invalid or does not
  /// continue its log; I/O errors.
  Result<JournalReplay> replay(std::vector<std::byte> journal);
  /// Drops the patches of a partition directory.
  void discard(const std::string& directory);
  bool has_patches(const std::string& directory) const;
  bool is_patched(const std::string& path) const { return patches_.contains(path); }
  /// kNotFound if a patch no longer fits its segment.
  Status confirm();

  /// Fails with kNotFound if a patched segment has since been truncated or replaced.
  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Result<std::vector<DirEntry>> list(const std::string& directory) override;
  Result<FileStat> stat(const std::string& path) override;
  Result<std::int64_t> free_bytes(const std::string& path) override {
    return base_.free_bytes(path);
  }
  Status rename(const std::string& from, const std::string& /*to*/) override {
    return read_only_view(from);
  }
  Status unlink(const std::string& path) override { return read_only_view(path); }
  Status link(const std::string& /*existing*/, const std::string& name) override {
    return read_only_view(name);
  }
  Status make_directory(const std::string& path) override { return read_only_view(path); }
  Status remove_directory(const std::string& path) override { return read_only_view(path); }
  Status sync_directory(const std::string& /*path*/) override { return {}; }
  Status sync_file_system(const std::string& /*path*/) override { return {}; }
  std::size_t descriptor_limit() override { return base_.descriptor_limit(); }
  // Symbolic links stay unresolved, because patches are found by the path that the replay used.
  Result<std::string> absolute_path(const std::string& path) override {
    return base_.absolute_path(path);
  }

 private:
  Result<std::shared_ptr<File>> open_for_replay(const std::string& path, OpenMode mode);
  Result<std::shared_ptr<File>> open_base(const std::string& path, bool may_be_missing);
  bool is_hidden(const std::string& path) const;

  FileSystem& base_;
  const std::string data_dir_;
  const bool in_use_;
  std::shared_ptr<OverlayStorage> scratch_;
  std::shared_ptr<FilePatch> journal_;  // set during a replay
  std::map<std::string, std::shared_ptr<FilePatch>> patches_;
};

}  // namespace oncelog

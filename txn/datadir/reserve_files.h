// The files of a data directory's reserve. Each `oncelog.reserve.N` is a *piece* that holds blocks,
// and each empty `oncelog.reserve.inode.N` is a *spare* that holds only its inode.
//
// Space is released only by unlinking, which frees an inode too. A truncation would free nothing on
// btrfs, which keeps an extent while any part of it is used.
//
// THREADS  one at a time, and calls block; `bytes` and `spares` from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/internal/own_files.h"

namespace oncelog {

class ReserveFiles {
 public:
  ReserveFiles(FileSystem& files, std::string directory);

  /// A sixteenth of `bytes`, in whole pages.
  static std::int64_t step_of(std::int64_t bytes);

  /// Measures the files in this listing of the directory, and changes none.
  Status load(const std::vector<DirEntry>& entries);
  /// Forgets the files that another program has deleted, and unlinks those that it has truncated.
  /// A file that cannot be examined still counts.
  void forget_lost();
  bool empty() const { return pieces_.empty() && spare_numbers_.empty(); }
  /// The space that unlinking all pieces frees.
  std::int64_t bytes() const { return bytes_; }
  std::int64_t spares() const { return spares_; }

  /// Durably adds space up to `target`, in pieces of a sixteenth of `base` or of the space below
  /// them. If the file system cannot allocate, it writes 1 MiB and returns.
  Status grow_towards(std::int64_t target, std::int64_t base);
  /// Unlinks the newest pieces until at most `target` is held, or the next would leave less than
  /// `floor`.
  Status shrink_towards(std::int64_t target, std::int64_t floor);
  /// Holds exactly `target`, in pieces that have all their blocks to themselves. Others are
  /// unlinked first, so this needs no free space. If another writer takes it, less is held.
  Status reallocate(std::int64_t target, std::int64_t base);
  /// Creates or unlinks spares.
  Status set_spares(std::int64_t count);

 private:
  struct Piece {
    std::int64_t number = 0;  // 0 is the single file
    std::int64_t bytes = 0;
    bool is_stale = false;  // the single file, or one whose blocks are missing or shared
  };

  std::string piece_path(std::int64_t number) const;
  std::string spare_path(std::int64_t number) const;
  Status load_piece(std::int64_t number);
  Status unlink_newest();
  Status extend_newest(std::int64_t bytes);
  Result<std::int64_t> fill(File& file, std::int64_t position, std::int64_t bytes);
  void sync_unlinks();

  FileSystem& files_;
  const std::string directory_;
  std::vector<Piece> pieces_;                // by number, followed by the stale ones
  std::vector<std::int64_t> spare_numbers_;  // ascending
  bool can_allocate_ = true;                 // at the last attempt
  std::atomic<std::int64_t> bytes_{0};
  std::atomic<std::int64_t> spares_{0};
};

}  // namespace oncelog

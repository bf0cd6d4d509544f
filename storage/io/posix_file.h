// File over a POSIX descriptor.
//
// INVARIANTS
//   The object keeps its descriptor number until it is destroyed. `close` replaces the descriptor
//   with a placeholder on which every read, write and sync fails with EBADF. So an operation that
//   races with `close`, or waits in an IoQueue, cannot reach another file that reuses the number.
// THREADS  any thread, several at once.
#pragma once

#include <sys/stat.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "oncelog/file_system.h"

#include "storage/io/unique_fd.h"

namespace oncelog {

class PosixFile final : public File {
 public:
  /// `placeholder` is an O_PATH descriptor, shared by all files of a file system.
  PosixFile(UniqueFd fd, std::shared_ptr<const UniqueFd> placeholder, std::string path,
            bool writable);
  PosixFile(const PosixFile&) = delete;
  PosixFile& operator=(const PosixFile&) = delete;
  ~PosixFile() override;

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override;
  Status write_at(std::int64_t position, std::span<const std::byte> bytes) override;
  Status write_parts_at(std::int64_t position,
                        std::span<const std::span<const std::byte>> parts) override;
  Status truncate(std::int64_t size) override;
  Status allocate(std::int64_t position, std::int64_t bytes) override;
  Status start_writeback(std::int64_t position, std::int64_t bytes) override;
  Status sync() override;
  Result<FileStat> stat() override;
  Status set_modified_ms(std::int64_t modified_ms) override;
  Result<bool> is_cached(std::int64_t position, std::int64_t bytes) override;
  bool is_resident(std::int64_t position, std::int64_t bytes) override;
  Status lock() override;
  Result<bool> is_locked() override;
  Status close() override;
  int native_handle() const noexcept override { return fd_.get(); }
  const std::string& path() const noexcept override { return path_; }
  bool use_direct_io() override;

 private:
  Error not_open() const;
  Status write_some_parts(std::int64_t position, std::span<const std::span<const std::byte>> parts);
  /// Turns O_DIRECT off. Returns false if it was already off or cannot be changed.
  bool stop_direct_reads() const;
  /// The error of a system call that just failed with `number`.
  Error failed(int number, const char* what) const;
  /// Checks that the file is open and that [position, position + bytes) is a valid range.
  Status check_call(std::int64_t position, std::int64_t bytes) const;

  UniqueFd fd_;
  std::shared_ptr<const UniqueFd> placeholder_;
  std::string path_;
  bool writable_;
  std::atomic<bool> closed_{false};
  std::atomic<bool> may_hold_lock_{false};
};

/// Converts the result of stat(2).
FileStat to_file_stat(const struct ::stat& from) noexcept;

}  // namespace oncelog

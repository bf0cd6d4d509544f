// A handle to a file on the simulated disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "oncelog/file_system.h"

#include "storage/sim/damageable_file.h"
#include "storage/sim/process.h"

namespace oncelog::sim {

class SimFile final : public File, public DamageableFile {
 public:
  SimFile(std::shared_ptr<Process> process, InodeId inode, std::string path, bool writable);
  SimFile(const SimFile&) = delete;
  SimFile& operator=(const SimFile&) = delete;
  ~SimFile() override;

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override;
  Status write_at(std::int64_t position, std::span<const std::byte> bytes) override;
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
  int native_handle() const noexcept override { return -1; }
  const std::string& path() const noexcept override { return path_; }

  void lose_unsynced() override;
  Status write_lost(std::int64_t position, std::span<const std::byte> bytes) override;
  Status write_misdirected(std::int64_t position, std::span<const std::byte> bytes,
                           std::uint64_t seed) override;
  void note_flipped_bit(std::int64_t position) override;

  // For SimIoQueue, which numbers its operations itself and then applies them with these.
  Process& process() { return *process_; }
  InodeId inode() const { return inode_; }
  bool is_open() const { return open_; }
  Result<std::size_t> apply_read(std::int64_t position, std::span<std::byte> into);
  Status apply_write(std::int64_t position, std::span<const std::byte> bytes);
  /// With positive `bytes`, only that range becomes durable, as with RWF_DSYNC.
  Status apply_sync(const Status& begun, std::uint64_t sequence, std::int64_t position = 0,
                    std::int64_t bytes = 0);

 private:
  /// Checks that the file is open and the range is valid, then numbers the operation.
  Status begin(SimOperationKind kind, std::int64_t position = 0, std::int64_t bytes = 0);
  Status status_of(int sys_errno, std::int64_t position = -1) const;

  std::shared_ptr<Process> process_;
  InodeId inode_;
  std::string path_;
  bool writable_;
  std::uint64_t cache_generation_ = 0;  // of the process, when this handle was last used
  bool open_ = true;
  std::uint64_t handle_;
  std::uint64_t losses_reported_;  // each handle reports the failed syncs since it was opened
};

FileStat stat_of(const DiskState& disk, InodeId inode);

}  // namespace oncelog::sim

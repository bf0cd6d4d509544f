// Faults below the page cache, which only a simulated file can model.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "oncelog/result.h"

namespace oncelog::sim {

/// FaultIo uses this if the file that it wraps implements it, and otherwise approximates the fault.
class DamageableFile {
 public:
  DamageableFile() = default;
  DamageableFile(const DamageableFile&) = delete;
  DamageableFile& operator=(const DamageableFile&) = delete;
  virtual ~DamageableFile() = default;
  /// Models a failed sync: the dirty pages become clean without reaching the disk.
  virtual void lose_unsynced() = 0;
  /// Writes bytes to the page cache that will never reach the disk.
  virtual Status write_lost(std::int64_t position, std::span<const std::byte> bytes) = 0;
  /// Like `write_lost`, and the bytes overwrite another durable block, chosen by the seed.
  virtual Status write_misdirected(std::int64_t position, std::span<const std::byte> bytes,
                                   std::uint64_t seed) = 0;
  /// Records in the disk's list of bad blocks that a flipped bit was written at `position`.
  virtual void note_flipped_bit(std::int64_t position) = 0;
};

}  // namespace oncelog::sim

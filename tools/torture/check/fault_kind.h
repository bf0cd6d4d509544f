// The kinds of faults that a simulated run injects and counts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace oncelog::torture {

enum class FaultKind : std::uint8_t {
  kWriteError,  ///< EIO
  kReadError,
  kSyncError,        ///< EIO once; the dirty pages are marked clean and never written
  kShortWrite,       ///< the rest is written by another call
  kDiskFull,         ///< ENOSPC, until space returns
  kReadOnly,         ///< EROFS from then on
  kRetried,          ///< EINTR and EAGAIN, which are retried internally
  kCancelled,        ///< ECANCELED, as of a broken link
  kSlowSync,         ///< a sync takes a long time
  kClockStep,        ///< the wall clock jumps
  kBitFlip,          ///< one bit on the disk is flipped
  kMisdirected,      ///< a block was written to another place
  kStaleBlock,       ///< a block has its earlier content
  kDerivedLost,      ///< snapshots, indexes or the sidecar are missing, corrupt or older
  kNoDescriptors,    ///< EMFILE for a while
  kDirectoryFailed,  ///< EIO in one data directory of two
  kStoreDropped,     ///< destroyed without close and reopened in the same process
};
inline constexpr std::size_t kFaultKinds = 17;
/// "write_error", "read_error", ...: the name in reports.
std::string_view to_string(FaultKind kind) noexcept;

/// Some kinds, as a set.
class FaultSet {
 public:
  void add(FaultKind kind) { bits_ |= bit(kind); }
  void add(FaultSet other) { bits_ |= other.bits_; }
  bool has(FaultKind kind) const { return (bits_ & bit(kind)) != 0; }
  bool empty() const { return bits_ == 0; }

 private:
  static std::uint32_t bit(FaultKind kind) {
    return std::uint32_t{1} << static_cast<unsigned>(kind);
  }
  std::uint32_t bits_ = 0;
};

}  // namespace oncelog::torture

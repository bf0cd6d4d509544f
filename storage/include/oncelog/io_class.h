// The kinds of background I/O. Each device has one scheduler, which gives them the capacity that
// commits do not use. See docs/internals/architecture.md#the-io-scheduler.
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "oncelog/cxx20.h"

namespace oncelog {

enum class IoClass : std::uint8_t {
  kTails,        ///< batches that are in the journal, on their way to their segments
  kReads,        ///< fetches of data that is not in the page cache
  kCheckpoints,  ///< indexes, producer snapshots and sidecars
  kJournal,      ///< growth of the journal
  kCreation,     ///< new logs
  kReserve,      ///< the files whose space is released on a full disk
  kCompaction,
  kScrub,
  kCopy,     ///< moves, backups and restores
  kRepair,   ///< `SegmentRepair`
  kRemoval,  ///< deleted segments
  kUpload,   ///< segments on their way to a bucket
};
/// The size of arrays that are indexed by IoClass. Later releases may use the spare elements.
inline constexpr std::size_t kIoClassesMax = 16;

/// "tails", "reads" and so on; empty for a spare element.
std::string_view to_string(IoClass kind) noexcept;

struct IoClassCounts {
  std::uint64_t bytes = 0;
  std::uint64_t requests = 0;
  std::uint64_t wait_ns = 0;  ///< spent waiting for the scheduler, summed over the requests
};

}  // namespace oncelog

// Batches that a follower has read, so that it can load and return them without another read.
// THREADS  `add` needs exclusive access; any thread may make the other calls.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/types.h"

#include "index/sidecar.h"

namespace oncelog {

class BatchCache {
 public:
  /// An open transaction or the high watermark can hold records back for many polls.
  static constexpr std::size_t kBytesMax = std::size_t{32} << 20;
  /// Reading smaller batches again, many at a time, is cheaper than `confirm_cached_batch`, whose
  /// read also checks up to 4 KiB of the view's samples.
  static constexpr std::size_t kBatchBytesMin = 6 << 10;

  /// Drops the oldest batches beyond kBytesMax. Ignores `batches` unless the others precede them.
  void add(Offset segment_base, std::int64_t position, std::span<const std::byte> batches);
  /// The cached bytes from `position` on, up to the end of one piece.
  std::span<const std::byte> find(Offset segment_base, std::int64_t position) const;
  /// The first cached position of the segment after `position`, or INT64_MAX.
  std::int64_t next_position(Offset segment_base, std::int64_t position) const;

 private:
  std::map<std::pair<Offset, std::int64_t>, std::vector<std::byte>> pieces_;
  std::size_t bytes_ = 0;
};

/// `file` with its reads served from the cache where possible. Such a read still fails with
/// kNotFound if the segment was truncated or replaced. Borrows `cache` and `segment`.
std::shared_ptr<File> with_batch_cache(std::shared_ptr<File> file, const BatchCache& cache,
                                       const SidecarSegment& segment);

/// Fails with kNotFound unless the segment still has this batch's header, which includes its CRC.
/// After a truncation, a log can end with the same batch as before and differ in earlier ones.
Status confirm_cached_batch(File& segment, std::int64_t position, std::span<const std::byte> batch);

}  // namespace oncelog

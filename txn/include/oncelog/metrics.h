// Counters and latency histograms of a store. No function in this header can fail.
//
// STABILITY  stable
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "oncelog/io_class.h"

namespace oncelog {

/// A snapshot of a latency distribution with fixed bucket bounds.
struct LatencyHistogram {
  /// Sixteen buckets per power of two nanoseconds, up to about 17 s. The last one is unbounded.
  static constexpr std::size_t kBuckets = 497;
  /// The exclusive upper bound of a bucket; INT64_MAX for the last. REQUIRES: bucket < kBuckets.
  static std::int64_t bucket_end_ns(std::size_t bucket);

  std::array<std::uint64_t, kBuckets> counts{};  ///< samples per bucket, not cumulative
  std::int64_t sum_ns = 0;

  /// The number of samples.
  std::uint64_t count() const;
  /// The quantile `part` (0..1; 0.99 for p99), accurate to about 6 %. Returns 0 without samples.
  std::int64_t quantile_ns(double part) const;
  /// The samples recorded after `earlier`, an older snapshot of the same histogram.
  LatencyHistogram since(const LatencyHistogram& earlier) const;
};

/// Completed operations on segments and journals, by the way they reached the kernel.
struct IoPathCounts {
  std::uint64_t ring = 0;      ///< through io_uring
  std::uint64_t worker = 0;    ///< system calls on a worker thread
  std::uint64_t blocking = 0;  ///< system calls on the thread that drives the store
};

/// The use of the bucket of tiered storage.
struct RemoteCounts {
  std::uint64_t gets = 0;
  std::uint64_t puts = 0;
  std::uint64_t lists = 0;
  std::uint64_t removes = 0;
  std::uint64_t errors = 0;  ///< requests that failed or returned wrong bytes
  std::uint64_t downloaded_bytes = 0;
  std::uint64_t uploaded_bytes = 0;
  std::uint64_t cache_hits = 0;    ///< reads of a block that was in memory
  std::uint64_t cache_misses = 0;  ///< downloads that a reader waited for
  std::uint64_t cache_bytes = 0;   ///< the current size, which `since` keeps
};

/// Totals over all logs since the store was opened. Each counter is exact, but the snapshot as a
/// whole is not atomic.
struct StoreMetrics {
  std::uint64_t appends = 0;         ///< accepted appends
  std::uint64_t appended_bytes = 0;  ///< their size as stored

  // The stages of an append, in order. `validate`, `queue` and `wake_up` sample one append in
  // sixteen, because reading the clock costs more than some stages. For their meaning with the
  // journal, see docs/reference/monitoring.md#steps-of-an-append.
  LatencyHistogram validate;  ///< format and CRC checks and recompression, on the caller's thread
  LatencyHistogram queue;     ///< from the end of validation to the start of the write
  LatencyHistogram write;     ///< each write, which may contain several appends
  LatencyHistogram index;     ///< index updates after each write; sampled with the journal
  LatencyHistogram sync;      ///< each sync
  LatencyHistogram wake_up;   ///< from the acknowledgement until the caller resumes

  std::uint64_t segments_deleted = 0;  ///< by retention: for age, size or the log start offset
  /// Retention checks that used a segment's modification time because its largest timestamp is
  /// missing or in the future. It keeps growing while such a segment exists.
  std::uint64_t segments_untimed = 0;
  std::uint64_t compactions = 0;               ///< completed compaction passes
  std::uint64_t compaction_bytes_read = 0;     ///< size of the segments that were compacted
  std::uint64_t compaction_bytes_written = 0;  ///< size of their replacements
  std::uint64_t compaction_skips = 0;  ///< unreadable batches and segments, counted in every pass

  IoPathCounts writes = {};
  IoPathCounts syncs = {};

  /// By IoClass, for the devices of the data directories. It includes the work of other stores in
  /// this process on the same devices, and stays 0 in the simulator.
  std::array<IoClassCounts, kIoClassesMax> background = {};

  RemoteCounts remote = {};
  /// Transactions that a `Producer` sent together with their decision, in one journal frame.
  std::uint64_t single_frame_commits = 0;
  /// Journal frames that were written while their device counted as fast, because its commits had
  /// both a low latency and enough bandwidth. A light load may not show the bandwidth.
  std::uint64_t fast_device_frames = 0;

  /// The difference from `earlier`, an older snapshot of the same store.
  StoreMetrics since(const StoreMetrics& earlier) const;
};

}  // namespace oncelog

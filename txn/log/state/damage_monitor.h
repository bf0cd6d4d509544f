// The corruption and losses known in one open log. Every reader of its segments reports here.
//
// A corrupt segment stays known until a truncation reaches it. Meanwhile fetches verify all that
// they return from it, and compaction stays below it.
//
// Consumers retry a failed fetch indefinitely, so each file position is reported once, up to
// `kPlacesMax` positions. All failed reads are counted.
//
// THREADS  any thread.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

struct CorruptSegment {
  Offset base_offset = 0;
  Error error;
  Offset unconfirmed_end = kNoOffset;  ///< see `SegmentFault`
};

/// Whether a read error shows that a file is corrupt, unreadable or missing.
bool is_file_damage(const Error& error);
/// The base offset in the name of the error's file, unless that is no file of a live segment.
std::optional<Offset> segment_of(const Error& error);

class DamageMonitor {
 public:
  static constexpr std::size_t kPlacesMax = 16;
  using Notify = std::function<void(std::string message)>;

  explicit DamageMonitor(Notify notify) : notify_(std::move(notify)) {}

  /// Ignores errors that are not evidence of corruption. `operation` is a noun, such as "fetch".
  void on_read_error(const char* operation, const Error& error, Offset unconfirmed_end = kNoOffset)
      ONCELOG_EXCLUDES(mutex_);
  std::int64_t corrupt_reads() const { return corrupt_reads_; }
  /// As `on_read_error`, for corruption that did not fail the read. Returns whether it changes
  /// `corrupt_segments`.
  bool on_finding(const char* operation, const Error& error, Offset unconfirmed_end)
      ONCELOG_EXCLUDES(mutex_);
  /// The same without an event.
  bool remember(Error finding, Offset unconfirmed_end = kNoOffset) ONCELOG_EXCLUDES(mutex_);
  /// The first finding.
  Status integrity() const ONCELOG_EXCLUDES(mutex_);
  /// Those with a base offset of at least `first_base`, ascending.
  std::vector<CorruptSegment> corrupt_segments(Offset first_base) const ONCELOG_EXCLUDES(mutex_);
  /// A truncation has made this segment the last one, with this size, and verified its headers.
  void on_truncation(Offset base_offset, std::int64_t size) ONCELOG_EXCLUDES(mutex_);
  /// Counts a read without CRC checks. Returns true if it should have them, because a reader that
  /// gets a corrupt batch asks for it again.
  bool is_read_repeated(Offset offset) ONCELOG_EXCLUDES(mutex_);

  /// The size of the recorded losses that were found when the log was opened.
  void set_lost_offsets(std::int64_t count) { lost_offsets_ = count; }
  std::int64_t lost_offsets() const { return lost_offsets_; }

 private:
  void report(const char* operation, const Error& error) ONCELOG_EXCLUDES(mutex_);

  const Notify notify_;
  std::atomic<std::int64_t> corrupt_reads_{0};
  std::atomic<std::int64_t> lost_offsets_{0};
  std::atomic<bool> has_corrupt_segments_{false};  // spares fetches the lock
  mutable Mutex mutex_;
  std::map<Offset, CorruptSegment> corrupt_segments_ ONCELOG_GUARDED_BY(mutex_);
  Status integrity_ ONCELOG_GUARDED_BY(mutex_);
  std::array<std::pair<Offset, std::uint32_t>, 13> reads_
      ONCELOG_GUARDED_BY(mutex_) = {};  // counts, hashed by offset
  std::set<std::pair<std::string, std::int64_t>> reported_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog

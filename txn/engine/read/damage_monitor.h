// The corruption and losses known in one open log, for events and metrics.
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
#include <set>
#include <string>
#include <utility>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class DamageMonitor {
 public:
  static constexpr std::size_t kPlacesMax = 16;
  using Notify = std::function<void(std::string message)>;

  explicit DamageMonitor(Notify notify) : notify_(std::move(notify)) {}

  /// Ignores errors that are not evidence of corruption. `operation` is a noun, such as "fetch".
  void on_read_error(const char* operation, const Error& error) ONCELOG_EXCLUDES(mutex_);
  std::int64_t corrupt_reads() const { return corrupt_reads_; }
  /// Keeps the first finding for `integrity`, without an event.
  void remember(Error finding) ONCELOG_EXCLUDES(mutex_);
  Status integrity() const ONCELOG_EXCLUDES(mutex_);
  /// Counts a read without CRC checks. Returns true if it should have them, because a reader that
  /// gets a corrupt batch asks for it again.
  bool is_read_repeated(Offset offset) ONCELOG_EXCLUDES(mutex_);

  /// The size of the recorded losses that were found when the log was opened.
  void set_lost_offsets(std::int64_t count) { lost_offsets_ = count; }
  std::int64_t lost_offsets() const { return lost_offsets_; }

 private:
  const Notify notify_;
  std::atomic<std::int64_t> corrupt_reads_{0};
  std::atomic<std::int64_t> lost_offsets_{0};
  mutable Mutex mutex_;
  Status integrity_ ONCELOG_GUARDED_BY(mutex_);
  std::array<std::pair<Offset, std::uint32_t>, 13> reads_
      ONCELOG_GUARDED_BY(mutex_) = {};  // counts, hashed by offset
  std::set<std::pair<std::string, std::int64_t>> reported_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog

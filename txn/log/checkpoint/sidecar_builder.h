// Builds the sidecar of a log, and tracks how far the stored one lags behind.
//
// THREADS  the shard's driver.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <optional>
#include <vector>

#include "oncelog/types.h"

#include "index/sidecar.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/segment/segment_set.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_metadata.h"

namespace oncelog {

class SidecarBuilder {
 public:
  SidecarBuilder(const LogContext& log, const DerivedFileWriter& derived_files);

  /// The sidecar of the written segments, without producer state.
  Sidecar build() const;

  /// The bound on unsynced bytes that later sidecars record.
  void set_unsynced_bytes_max(std::int64_t bytes) { unsynced_bytes_max_ = bytes; }
  /// Never lowers the bound, because a concurrent change of options may rely on the higher one.
  void raise_unsynced_bytes_max(std::int64_t bytes) {
    if (unsynced_bytes_max_ == kUnsyncedUnlimited) return;
    if (bytes == kUnsyncedUnlimited || bytes > unsynced_bytes_max_) unsynced_bytes_max_ = bytes;
  }
  /// Where the newest sidecar ends.
  Offset end_offset() const { return end_offset_; }
  void set_end_offset(Offset offset) { end_offset_ = offset; }

  bool is_stale() const { return is_stale_; }
  void mark_stale() { is_stale_ = true; }
  std::int64_t bytes_since_save() const { return bytes_since_save_; }
  void on_written(std::int64_t bytes) { bytes_since_save_ += bytes; }
  void on_save_started(Offset end);
  /// The bytes that recovery would scan: those after the checkpoint of the stored sidecar.
  std::int64_t unsaved_bytes() const { return started_bytes() + bytes_since_save_ - saved_bytes_; }
  /// The bytes that were written before the last save started. It only grows.
  std::int64_t started_bytes() const { return started_bytes_; }
  /// The save that started at this value of `started_bytes` has succeeded.
  void on_saved(std::int64_t bytes) { saved_bytes_ = std::max(saved_bytes_, bytes); }
  void on_load(std::int64_t unsaved_bytes) {
    is_stale_ = true;
    saved_bytes_ = started_bytes_;
    bytes_since_save_ = unsaved_bytes;
  }

  /// Until its swap ends, sidecars list both a compacted segment and those that it replaces.
  /// Swaps begin and end in offset order.
  void begin_swap(std::vector<SidecarSegment> replaced, const SidecarSegment& cleaned);
  /// The compacted segment of the first swap is in the log's segment list now.
  void on_swap_visible();
  void end_first_swap();
  void end_all_swaps() { swaps_.clear(); }

 private:
  struct Swap {
    std::vector<SidecarSegment> replaced;
    std::optional<SidecarSegment> cleaned;  // until it is in the segment list
  };

  void list_replaced(Sidecar& sidecar) const;

  std::int64_t bytes_since_save_ = 0;
  const LogEnvironment& env_;
  const LogMetadata& metadata_;
  const SegmentSet& segments_;
  const DerivedFileWriter& derived_files_;

  std::int64_t unsynced_bytes_max_ = kUnsyncedUnlimited;
  std::int64_t started_bytes_ = 0;
  std::int64_t saved_bytes_ = 0;
  Offset end_offset_ = 0;
  bool is_stale_ = false;
  std::list<Swap> swaps_;
};

}  // namespace oncelog

// One compaction pass over a log, in steps of a few megabytes for a background thread.
//
//   keys      the newest offset of each key in the dirty part goes into a map     key_reader.h
//   groups    consecutive segments are written anew as one, without the rest      group_writer.h
//   between   the owner puts each new segment in the place of the old ones        log_compaction.cc
//
// INVARIANTS  A pass reads sealed segments only, as the list had them when it began; it writes only
// files that end in ".cleaned". What it cannot read it leaves, and goes on behind it.
// THREADS  one at a time; I/O blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "oncelog/compaction.h"

#include "txn/compaction/group_writer.h"
#include "txn/compaction/key_reader.h"
#include "txn/compaction/segment_groups.h"

namespace oncelog {

struct CleaningTask {
  FileSystem* files = nullptr;
  std::string directory;
  std::shared_ptr<const SegmentList> list;
  Offset first_dirty = 0;
  Offset end = 0;  ///< a segment's base
  LiveProducers producers;
  LogOptions options;
  TimestampMs now_ms = 0;
  /// The bases whose ".cleaned" files earlier passes have left. A loader that met them
  /// beside a later swap would take that for unfinished.
  std::vector<Offset> left_bases;
  /// Where the pass has a thread of its own.
  std::optional<UpkeepPace> pace = {};
};

class Cleaner {
 public:
  explicit Cleaner(CleaningTask task);
  Cleaner(const Cleaner&) = delete;
  Cleaner& operator=(const Cleaner&) = delete;
  ~Cleaner() = default;

  enum class Next : std::uint8_t { kStep, kSwap, kDone };
  /// Does the next few megabytes. After kSwap `take_segment` has a segment to save and put in
  /// place; the pass may go on meanwhile, one segment ahead. I/O errors, after which it cannot.
  Result<Next> step();
  CleanedSegment take_segment() {
    CleanedSegment taken = std::move(*written_);
    written_.reset();
    return taken;
  }
  /// The base whose ".cleaned" files a pass that is given up now would leave; -1: none.
  Offset writing_base() const {
    if (written_) return written_->facts.base_offset;
    return group_ ? extents_[next_].base_offset : kNoOffset;
  }
  /// Bytes read and written so far, for who limits the rate.
  std::int64_t bytes_moved() const;
  const CompactionResult& result() const { return result_; }

 private:
  Result<Next> read_keys();
  Status begin_groups();
  void begin_group();
  Result<Next> write_group();
  void skip_source();
  void forget_counts();

  CleaningTask task_;
  std::unique_ptr<KeyReader> keys_;
  CleaningRules rules_;
  std::unique_ptr<SegmentWalk> walk_;   // null: keys are being read
  std::vector<SegmentExtent> extents_;  // of the segments that are cleaned: the first ones
  std::size_t next_ = 0;                // of them, the first that no group had yet
  std::size_t sources_max_;             // of the next group: it ends before a bad segment
  std::vector<std::byte> buffer_;       // of what is written
  std::optional<GroupWriter> group_;
  SegmentWalk::Place place_before_;  // where the group began, and what was counted there
  CompactionResult result_before_;   // without `skipped`
  std::size_t skipped_before_ = 0;
  std::optional<CleanedSegment> written_;
  std::int64_t bytes_discarded_ = 0;  // read and written for nothing
  CompactionResult result_;
};

}  // namespace oncelog

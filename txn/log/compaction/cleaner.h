// One compaction pass over a log, in steps of a few megabytes for a background thread.
//
//   keys     map each key in the dirty range to its newest offset             key_reader.h
//   groups   rewrite consecutive segments as one, without obsolete records    group_writer.h
//   swap     the caller replaces each group with its new segment              segment_swap.h
//
// INVARIANTS  A pass reads only the sealed segments of the list that it started with, and writes
// only ".cleaned" files. It ends at the first segment that does not match its summary. A batch with
// a valid CRC whose records cannot be decoded is kept unchanged.
// THREADS  one at a time; I/O blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "oncelog/compaction.h"

#include "storage/base/assert.h"
#include "storage/scheduler/scheduled_files.h"
#include "txn/log/compaction/group_writer.h"
#include "txn/log/compaction/key_reader.h"
#include "txn/log/compaction/segment_groups.h"

namespace oncelog {

struct CleaningTask {
  FileSystem* files = nullptr;
  std::string directory;
  std::shared_ptr<const SegmentList> list;
  Offset first_dirty = 0;
  Offset end = 0;               ///< a segment's base offset
  Offset boundary = kNoOffset;  ///< see GroupLimits
  LiveProducers producers;
  LogOptions options;
  TimestampMs now_ms = 0;
  /// The base offsets of ".cleaned" files that earlier passes left. They are removed first, because
  /// recovery would take them as a sign that a later swap was not committed.
  std::vector<Offset> leftover_bases;
  std::function<bool(const RecordView&)> is_unwanted;  ///< see FilterRules
};

class Cleaner {
 public:
  explicit Cleaner(CleaningTask task);
  Cleaner(const Cleaner&) = delete;
  Cleaner& operator=(const Cleaner&) = delete;
  ~Cleaner() = default;

  enum class Next : std::uint8_t { kStep, kSwap, kDone };
  /// Processes the next few megabytes. After kSwap, `take_segment` returns a segment to save and
  /// swap; meanwhile the pass may continue, one segment ahead. An error ends the pass.
  Result<Next> step();
  CleanedSegment take_segment() {
    ONCELOG_ASSERT(written_.has_value());
    CleanedSegment taken = std::move(*written_);
    written_.reset();
    return taken;
  }
  /// The base offset of the ".cleaned" files that aborting the pass now would leave; -1 if none.
  Offset writing_base() const {
    if (written_) return written_->summary.base_offset;
    return group_ ? extents_[next_].base_offset : kNoOffset;
  }
  /// Bytes read and written so far, for rate limiting.
  std::int64_t bytes_moved() const;
  /// The counts cover the finished groups.
  const CompactionResult& result() const { return result_; }
  bool has_failed() const { return has_failed_; }
  /// `SegmentFault::unconfirmed_end` of the error that ended the pass.
  Offset unconfirmed_end() const;

 private:
  Result<Next> read_keys();
  Status begin_groups();
  void begin_group();
  Result<Next> write_group();

  CleaningTask task_;
  ScheduledFiles files_;
  std::unique_ptr<KeyReader> keys_;
  CleaningRules rules_;
  std::unique_ptr<SegmentWalk> walk_;   // null while keys are being read
  std::vector<SegmentExtent> extents_;  // of the segments to clean, a prefix of the list
  std::size_t next_ = 0;                // the first extent that is not cleaned yet
  std::vector<std::byte> buffer_;       // the write buffer, shared by all groups
  std::optional<GroupWriter> group_;
  std::optional<CleanedSegment> written_;
  CompactionResult result_;
  bool has_failed_ = false;
};

}  // namespace oncelog

// The end offsets of a log, from its accepted appends to those that are synced in segment files.
//
// INVARIANTS  I2: synced_end <= durable_end <= written_end <= staged_end <= accepted_end. They
// never decrease: a truncation creates a new Watermarks.
#pragma once

#include <algorithm>

#include "oncelog/types.h"

#include "storage/base/assert.h"

namespace oncelog {

class Watermarks {
 public:
  explicit Watermarks(Offset end)
      : synced_end_(end),
        file_end_(end),
        durable_end_(end),
        written_end_(end),
        staged_end_(end),
        accepted_end_(end) {}

  Offset accepted_end() const { return accepted_end_; }  ///< the next offset to assign
  /// Offsets below are written, or in a journal frame that need not be durable yet.
  Offset staged_end() const { return staged_end_; }
  /// Offsets below are in a segment file or a durable frame, so they survive a process crash and
  /// can be read.
  Offset written_end() const { return written_end_; }
  Offset durable_end() const { return durable_end_; }  ///< offsets below survive a power loss
  Offset file_end() const { return file_end_; }        ///< offsets below are in segment files
  Offset synced_end() const { return synced_end_; }    ///< offsets below are durable there

  void on_accepted(Offset end) {
    ONCELOG_ASSERT(end >= accepted_end_);
    accepted_end_ = end;
  }
  // Each of these implies the weaker states.
  void on_staged(Offset end) {
    ONCELOG_ASSERT(end <= accepted_end_);
    staged_end_ = std::max(staged_end_, end);
  }
  void on_in_file(Offset end) {
    on_staged(end);
    written_end_ = std::max(written_end_, end);
    file_end_ = std::max(file_end_, end);
  }
  void on_durable(Offset end) {
    ONCELOG_ASSERT(end <= staged_end_);
    written_end_ = std::max(written_end_, end);
    durable_end_ = std::max(durable_end_, end);
  }
  void on_synced(Offset end) {
    ONCELOG_ASSERT(end <= file_end_);
    on_durable(end);
    synced_end_ = std::max(synced_end_, end);
  }

 private:
  Offset synced_end_;
  Offset file_end_;
  Offset durable_end_;
  Offset written_end_;
  Offset staged_end_;
  Offset accepted_end_;
};

}  // namespace oncelog

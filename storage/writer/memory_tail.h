// The batches of a log that are in the journal but not yet in a segment file, and how far they may
// be written. They span two segments while a roll is deferred.
//
// INVARIANTS  J9 (docs/journal.md#invariants): nothing past `writable_end` reaches a file.
// THREADS  the shard's driver only.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "oncelog/file_system.h"

#include "storage/base/assert.h"
#include "storage/journal/journal_log.h"
#include "storage/writer/tail_file.h"

namespace oncelog {

class MemoryTail {
 public:
  /// Continues in another segment. REQUIRES: nothing is in memory.
  void set_active(std::shared_ptr<TailFile> segment) { active_ = std::move(segment); }
  TailFile& active() { return *active_; }
  /// The segment that is written next.
  const std::shared_ptr<TailFile>& oldest() const { return sealed_ ? sealed_ : active_; }
  std::int64_t memory_bytes() const {
    return active_->memory_bytes() + (sealed_ ? sealed_->memory_bytes() : 0);
  }

  void detach() {
    if (active_) active_->detach();
    if (sealed_) sealed_->detach();
  }

  /// Allows writing the batches up to `end`.
  void release(const LogMark& end) {
    if (end.bytes > released_.bytes) released_ = end;
  }
  const LogMark& released_end() const { return released_; }
  /// The end of what may be written to the `oldest` segment.
  const LogMark& writable_end() const {
    return sealed_ && roll_.bytes < released_.bytes ? roll_ : released_;
  }

  /// Continues after `end` in `next`, which has no file yet.
  void begin_roll(const LogMark& end, std::shared_ptr<TailFile> next) {
    ONCELOG_ASSERT(!is_rolling());
    roll_ = end;
    sealed_ = std::exchange(active_, std::move(next));
  }
  bool is_rolling() const { return sealed_ != nullptr; }
  /// The end of the sealed segment. REQUIRES: is_rolling().
  const LogMark& roll_mark() const { return roll_; }
  void finish_roll(std::shared_ptr<File> file) {
    active_->set_file(std::move(file));
    sealed_.reset();
  }

 private:
  std::shared_ptr<TailFile> active_;  // null if the log has no journal
  std::shared_ptr<TailFile> sealed_;
  LogMark roll_;
  LogMark released_;
};

}  // namespace oncelog

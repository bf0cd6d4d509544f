// The appends, rolls and barriers that a segment writer has not started, in their order.
//
// THREADS  the shard's driver only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <utility>

#include "oncelog/buffer.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/linked_queue.h"

namespace oncelog {

/// The writer's part of an append.
struct QueuedWrite {
  QueuedWrite* next_write = nullptr;
  Offset end = 0;             ///< exclusive
  bool wants_commit = false;  ///< make it durable at once
  Buffer bytes;
};

enum class RollMode : std::uint8_t {
  kAny,     ///< may be deferred, so that appends need not wait for the file
  kNow,     ///< later items wait for the file
  kSynced,  ///< as kNow, and earlier writes are synced first even without `sync_before_roll`
};

class WriteQueue {
 public:
  /// A barrier if `reached` is set, and otherwise a roll.
  struct Control {
    Offset base = 0;
    RollMode mode = RollMode::kNow;
    std::function<void(Status)> reached = nullptr;
  };

  bool empty() const { return writes_.empty() && !later_; }
  /// Null if the queue is empty or starts with a control item.
  QueuedWrite* front_write() const { return writes_.front(); }
  /// REQUIRES: the queue starts with a control item.
  Control& front_control() {
    ONCELOG_ASSERT(writes_.empty() && later_);
    return later_->front().control;
  }

  void push(QueuedWrite& write) { (later_ ? later_->back().writes : writes_).push_back(write); }
  void push(Control control) {
    if (!later_) later_ = std::make_unique<std::list<Section>>();
    later_->push_back({std::move(control), {}});
  }
  QueuedWrite& pop_write() { return writes_.pop_front(); }
  Control pop_control() {
    Control control = std::move(front_control());
    writes_ = later_->front().writes;
    later_->pop_front();
    if (later_->empty()) later_.reset();
    return control;
  }
  /// Drops the writes before the next control item, without accessing them.
  void drop_writes() { writes_ = {}; }

 private:
  using Writes = LinkedQueue<QueuedWrite, &QueuedWrite::next_write>;
  struct Section {
    Control control;
    Writes writes;  // those that follow it
  };

  Writes writes_;                              // before the first control item
  std::unique_ptr<std::list<Section>> later_;  // null without one
};

}  // namespace oncelog

// The appends of a log from their acceptance to their acknowledgement, in offset order. Cursors
// divide the list into three parts:
//
//   indexed, and waiting to be acknowledged | started: staged or being written | queued
//
// Rolls and barriers wait between the queued appends.
//
// THREADS  the shard's driver only.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <utility>

#include "oncelog/buffer.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/assert.h"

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
  kSynced,  ///< as kNow, and earlier writes are synced first even in a log that is not durable
};

/// Does not own the appends.
class AppendList {
 public:
  /// A barrier if `reached` is set, and otherwise a roll.
  struct Control {
    Offset base = 0;
    RollMode mode = RollMode::kNow;
    std::function<void(Status)> reached = nullptr;
    QueuedWrite* before = nullptr;  ///< the append that follows it, once there is one
  };

  void push(QueuedWrite& write) {
    ONCELOG_ASSERT(oldest_ == nullptr || newest_->end <= write.end);
    write.next_write = nullptr;
    (oldest_ == nullptr ? oldest_ : newest_->next_write) = &write;
    newest_ = &write;
    if (started_ == nullptr) started_ = &write;
    if (queued_ == nullptr) queued_ = &write;
    if (!controls_) return;
    for (auto last = controls_->rbegin(); last != controls_->rend() && last->before == nullptr;)
      (last++)->before = &write;
  }
  void push(Control control) {
    if (!controls_) controls_ = std::make_unique<std::list<Control>>();
    controls_->push_back(std::move(control));
  }

  /// Null if the list is empty. `next_write` leads to the others.
  QueuedWrite* oldest() const { return oldest_; }
  bool has_queued() const { return queued_ != nullptr || has_controls(); }
  bool has_controls() const { return controls_ != nullptr; }
  /// Null if nothing is queued, or a control item comes first.
  QueuedWrite* next_to_start() const {
    return controls_ && controls_->front().before == queued_ ? nullptr : queued_;
  }
  QueuedWrite& start() { return advance(queued_, next_to_start()); }
  Control& front_control() {
    ONCELOG_ASSERT(has_controls());
    return controls_->front();
  }
  Control pop_control() {
    Control control = std::move(front_control());
    controls_->pop_front();
    if (controls_->empty()) controls_.reset();
    return control;
  }

  QueuedWrite* next_to_index() const { return started_ == queued_ ? nullptr : started_; }
  QueuedWrite& index() { return advance(started_, next_to_index()); }

  /// The oldest indexed append, or the one after `previous`; null if there is none.
  QueuedWrite* next_to_acknowledge(const QueuedWrite* previous = nullptr) const {
    QueuedWrite* const next = previous == nullptr ? oldest_ : previous->next_write;
    return next == started_ ? nullptr : next;
  }
  QueuedWrite& acknowledge() { return advance(oldest_, next_to_acknowledge()); }

  std::list<Control> take_controls() {
    const std::unique_ptr<std::list<Control>> taken = std::move(controls_);
    return taken ? std::move(*taken) : std::list<Control>();
  }
  /// Empties the list, and returns its first append.
  QueuedWrite* take_all() { return std::exchange(*this, {}).oldest_; }

 private:
  static QueuedWrite& advance(QueuedWrite*& cursor, QueuedWrite* write) {
    ONCELOG_ASSERT(write != nullptr);  // a cursor never passes the next one
    cursor = write->next_write;
    return *write;
  }

  // Each cursor is null at the end of the list.
  QueuedWrite* oldest_ = nullptr;
  QueuedWrite* started_ = nullptr;
  QueuedWrite* queued_ = nullptr;
  QueuedWrite* newest_ = nullptr;                 // meaningless while the list is empty
  std::unique_ptr<std::list<Control>> controls_;  // null without one
};

}  // namespace oncelog

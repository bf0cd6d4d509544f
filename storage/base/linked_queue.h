// A FIFO queue that is linked through its elements, so that it has no storage of its own.
#pragma once

#include "storage/base/assert.h"

namespace oncelog {

/// Does not own its elements. An element can be in one queue per link member.
template <class T, T* T::*kNext>
class LinkedQueue {
 public:
  bool empty() const { return first_ == nullptr; }
  /// Null if the queue is empty.
  T* front() const { return first_; }

  void push_back(T& element) {
    element.*kNext = nullptr;
    (empty() ? first_ : last_->*kNext) = &element;
    last_ = &element;
  }
  /// REQUIRES: !empty()
  T& pop_front() {
    ONCELOG_ASSERT(!empty());
    T& element = *first_;
    first_ = element.*kNext;
    return element;
  }

 private:
  T* first_ = nullptr;
  T* last_ = nullptr;  // meaningless while the queue is empty
};

}  // namespace oncelog

// A FIFO queue in a ring buffer that never shrinks, so that it does not allocate in steady state.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "storage/base/assert.h"

namespace oncelog {

/// A popped slot is reset to T{}, which releases whatever the element owned.
template <class T>
class RingQueue {
 public:
  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  /// REQUIRES: !empty()
  T& front() {
    ONCELOG_ASSERT(size_ > 0);
    return slots_[begin_];
  }
  T& back() {
    ONCELOG_ASSERT(size_ > 0);
    return slots_[(begin_ + size_ - 1) & (slots_.size() - 1)];
  }

  /// Counts from the front. REQUIRES: `index` < size()
  const T& operator[](std::size_t index) const {
    ONCELOG_ASSERT(index < size_);
    return slots_[(begin_ + index) & (slots_.size() - 1)];
  }
  void push_back(T value) {
    if (size_ == slots_.size()) grow();
    slots_[(begin_ + size_) & (slots_.size() - 1)] = std::move(value);
    ++size_;
  }
  /// REQUIRES: !empty()
  void pop_front() {
    front() = T{};
    // A queue that is mostly empty then keeps to one slot, which is more likely to be cached.
    begin_ = --size_ == 0 ? 0 : (begin_ + 1) & (slots_.size() - 1);
  }

 private:
  static constexpr std::size_t kSlotsMin = 8;  // the capacity is always a power of two

  void grow() {
    std::vector<T> slots(slots_.empty() ? kSlotsMin : 2 * slots_.size());
    for (std::size_t i = 0; i < size_; ++i)
      slots[i] = std::move(slots_[(begin_ + i) & (slots_.size() - 1)]);
    slots_ = std::move(slots);
    begin_ = 0;
  }

  std::vector<T> slots_;
  std::size_t begin_ = 0;
  std::size_t size_ = 0;
};

}  // namespace oncelog

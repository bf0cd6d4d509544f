// A vector with inline storage for one element, so that a one-element list does not allocate.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "storage/base/assert.h"

namespace oncelog {

/// Elements are contiguous, as in std::vector. Adding one may move them all.
template <class T>
class ShortVector {
 public:
  ShortVector() = default;
  ~ShortVector() = default;
  ShortVector(const ShortVector& other)
      : size_(other.size_),
        more_(other.more_ ? std::make_unique<std::vector<T>>(*other.more_) : nullptr),
        first_(other.first_) {}
  ShortVector& operator=(const ShortVector& other) {
    *this = ShortVector(other);
    return *this;
  }
  ShortVector(ShortVector&& other) noexcept
      : size_(std::exchange(other.size_, 0)), more_(std::move(other.more_)), first_(other.first_) {}
  ShortVector& operator=(ShortVector&& other) noexcept {
    size_ = std::exchange(other.size_, 0);
    more_ = std::move(other.more_);
    first_ = other.first_;
    return *this;
  }

  void push_back(const T& value) {
    if (size_ > 0) return push_more(value);
    first_ = value;
    size_ = 1;
  }
  /// Keeps the first `size` elements. REQUIRES: size <= size()
  void truncate(std::size_t size) {
    ONCELOG_ASSERT(size <= size_);
    if (size == 0) more_.reset();
    if (more_) more_->resize(size);
    size_ = size;
  }
  void clear() { truncate(0); }

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  T* data() { return more_ ? more_->data() : &first_; }
  const T* data() const { return more_ ? more_->data() : &first_; }
  T* begin() { return data(); }
  T* end() { return data() + size(); }
  const T* begin() const { return data(); }
  const T* end() const { return data() + size(); }
  /// REQUIRES: i < size()
  T& operator[](std::size_t i) {
    ONCELOG_ASSERT(i < size());
    return data()[i];
  }
  const T& operator[](std::size_t i) const {
    ONCELOG_ASSERT(i < size());
    return data()[i];
  }
  /// REQUIRES: !empty()
  const T& front() const { return (*this)[0]; }
  const T& back() const { return (*this)[size() - 1]; }

 private:
  [[gnu::noinline]] void push_more(const T& value) {
    if (!more_) more_ = std::make_unique<std::vector<T>>(1, first_);
    more_->push_back(value);
    ++size_;
  }

  std::size_t size_ = 0;
  std::unique_ptr<std::vector<T>> more_;  // all elements, once there were several
  T first_{};
};

}  // namespace oncelog

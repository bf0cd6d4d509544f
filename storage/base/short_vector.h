// A vector with inline storage for one element, so that a one-element list does not allocate.
#pragma once

#include <cstddef>
#include <optional>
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
  ShortVector(const ShortVector&) = default;
  ShortVector& operator=(const ShortVector&) = default;
  // Most vectors are empty, and these moves then skip the inline storage. The default move of
  // std::optional copies all of it, which stalls the CPU if it was written just before.
  ShortVector(ShortVector&& other) noexcept : more_(std::move(other.more_)) {
    if (other.first_) first_.emplace(*std::move(other.first_));
    other.clear();
  }
  ShortVector& operator=(ShortVector&& other) noexcept {
    if (this == &other) return *this;
    first_.reset();
    if (other.first_) first_.emplace(*std::move(other.first_));
    more_ = std::move(other.more_);
    other.clear();
    return *this;
  }
  void push_back(T value) {
    if (empty()) {
      first_.emplace(std::move(value));
      return;
    }
    if (more_.empty()) more_.push_back(*first_);
    more_.push_back(std::move(value));
  }
  void clear() {
    first_.reset();
    more_.clear();
  }

  std::size_t size() const {
    return more_.empty() ? std::size_t{first_.has_value()} : more_.size();
  }
  bool empty() const { return !first_.has_value(); }
  T* data() { return more_.empty() && first_ ? &*first_ : more_.data(); }
  const T* data() const { return more_.empty() && first_ ? &*first_ : more_.data(); }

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
  std::optional<T> first_;
  std::vector<T> more_;  // all elements when there are several
};

}  // namespace oncelog

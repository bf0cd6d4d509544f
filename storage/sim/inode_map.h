// A map keyed by inode, stored as a sorted vector so that it is cheap to copy.
//
// Inode numbers increase, so nearly every insertion is at the end.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "storage/base/assert.h"

namespace oncelog::sim {

using InodeId = std::uint64_t;
inline constexpr InodeId kNoInode = 0;
inline constexpr InodeId kRootInode = 1;

template <class T>
class InodeMap {
 public:
  using Entry = std::pair<InodeId, T>;

  auto begin() const { return entries_.begin(); }
  auto end() const { return entries_.end(); }
  std::size_t size() const { return entries_.size(); }
  void clear() { entries_.clear(); }

  /// Null if `inode` is absent.
  const T* find(InodeId inode) const {
    const auto at = lower_bound(inode);
    return at != entries_.end() && at->first == inode ? &at->second : nullptr;
  }
  T* find(InodeId inode) {
    const auto at = entries_.begin() + (lower_bound(inode) - entries_.cbegin());
    return at != entries_.end() && at->first == inode ? &at->second : nullptr;
  }
  /// REQUIRES: `inode` is present.
  const T& at(InodeId inode) const {
    const T* const found = find(inode);
    ONCELOG_ASSERT(found != nullptr);
    return *found;
  }
  T& at(InodeId inode) {
    T* const found = find(inode);
    ONCELOG_ASSERT(found != nullptr);
    return *found;
  }
  T& operator[](InodeId inode) {
    const auto at = lower_bound(inode);
    const auto place = entries_.begin() + (at - entries_.begin());
    if (at != entries_.end() && at->first == inode) return place->second;
    return entries_.insert(place, Entry(inode, T()))->second;
  }
  void erase(InodeId inode) {
    const auto at = lower_bound(inode);
    if (at != entries_.end() && at->first == inode) entries_.erase(at);
  }
  template <class Unwanted>
  void erase_if(const Unwanted& unwanted) {
    std::erase_if(entries_, unwanted);
  }

 private:
  auto lower_bound(InodeId inode) const {
    return std::lower_bound(
        entries_.begin(), entries_.end(), inode,
        [](const Entry& entry, InodeId wanted) { return entry.first < wanted; });
  }

  std::vector<Entry> entries_;
};

}  // namespace oncelog::sim

// Accounting and eviction. Waiters run without the lock.
#include "txn/log/remote/remote_cache.h"

#include <algorithm>

namespace oncelog {
namespace {

constexpr std::int64_t kAbandonedAfterNs = 10'000'000'000;
constexpr std::int64_t kCacheEntryBytes = 512;  // the bookkeeping of an item

}  // namespace

RemoteCache::ItemPtr RemoteCache::make_block(std::vector<std::byte> bytes) const {
  const auto recycle = [pool = pool_](Item* item) {
    pool->give(std::move(item->block));
    delete item;
  };
  return std::shared_ptr<Item>(new Item{{}, std::move(bytes)}, recycle);
}

RemoteCache::Entry& RemoteCache::add(const Key& key, std::int64_t bytes) {
  Entry& entry = entries_[key];
  entry.bytes = bytes + kCacheEntryBytes;
  expected_bytes_ += entry.bytes;
  return entry;
}

void RemoteCache::touch(Entry& entry) {
  std::list<Key>& list = entry.is_pinned ? pinned_ : unpinned_;
  list.splice(list.end(), list, entry.position);
  entry.used_ns = clock_.monotonic_ns();
}

void RemoteCache::unpin(Entry& entry) {
  unpinned_.splice(unpinned_.end(), pinned_, entry.position);
  entry.is_pinned = false;
  pinned_bytes_ -= entry.bytes;
}

/// Returns false if no item may be displaced.
bool RemoteCache::unpin_abandoned() {
  if (pinned_.empty() || displaced_bytes_ >= bytes_max_ / 8) return false;
  Entry& oldest = entries_.at(pinned_.front());
  if (clock_.monotonic_ns() - oldest.used_ns < kAbandonedAfterNs) return false;
  displaced_bytes_ += oldest.bytes;
  unpin(oldest);
  return true;
}

/// Two items stay, so that a reader finds a table and its block in a cache of any size.
void RemoteCache::evict() {
  while (bytes_ > bytes_max_ && pinned_.size() + unpinned_.size() > 2) {
    const bool takes_pinned =
        unpinned_.empty() || (pinned_.size() > 2 && pinned_bytes_ > bytes_max_ - bytes_max_ / 8);
    std::list<Key>& list = takes_pinned ? pinned_ : unpinned_;
    const auto oldest = entries_.find(list.front());
    bytes_ -= oldest->second.bytes;
    if (takes_pinned) pinned_bytes_ -= oldest->second.bytes;
    entries_.erase(oldest);
    list.pop_front();
  }
}

RemoteCache::ItemPtr RemoteCache::read(const Key& key) {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(key);
  if (found == entries_.end() || found->second.item == nullptr) return nullptr;
  touch(found->second);
  return found->second.item;
}

void RemoteCache::release(const Key& key) {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(key);
  if (found == entries_.end() || found->second.item == nullptr || !found->second.is_pinned) return;
  displaced_bytes_ -= std::min(displaced_bytes_, found->second.bytes / 4);
  unpin(found->second);
}

bool RemoteCache::has(const Key& key) const {
  const MutexLock lock(mutex_);
  return entries_.contains(key);
}

bool RemoteCache::wait(const Key& key, std::int64_t bytes, Waiter waiter) {
  ItemPtr item;
  {
    const MutexLock lock(mutex_);
    const auto found = entries_.find(key);
    const bool is_new = found == entries_.end();
    Entry& entry = is_new ? add(key, bytes) : found->second;
    if (entry.item == nullptr) {
      entry.waiters.push_back(std::move(waiter));
      return is_new;
    }
    touch(entry);
    item = entry.item;
  }
  waiter(item);
  return false;
}

bool RemoteCache::expect(const Key& key, std::int64_t bytes) {
  const MutexLock lock(mutex_);
  if (entries_.contains(key)) return false;
  while (pinned_bytes_ + expected_bytes_ + bytes + kCacheEntryBytes > bytes_max_ / 2) {
    if (!unpin_abandoned()) return false;
  }
  add(key, bytes);
  return true;
}

void RemoteCache::finish(const Key& key, const Result<ItemPtr>& item) {
  std::vector<Waiter> waiters;
  {
    const MutexLock lock(mutex_);
    Entry& entry = entries_.at(key);
    waiters = std::exchange(entry.waiters, {});
    expected_bytes_ -= entry.bytes;
    if (item.ok()) {
      entry.item = *item;
      entry.used_ns = clock_.monotonic_ns();
      entry.position = pinned_.insert(pinned_.end(), key);
      const auto block_bytes = static_cast<std::int64_t>(entry.item->block.capacity());
      entry.bytes = entry.item->table.memory_bytes() + block_bytes + kCacheEntryBytes;
      bytes_ += entry.bytes;
      pinned_bytes_ += entry.bytes;
      evict();
    } else {
      entries_.erase(key);
    }
  }
  for (const Waiter& waiter : waiters)
    waiter(item);
}

std::int64_t RemoteCache::bytes() const {
  const MutexLock lock(mutex_);
  return bytes_;
}

}  // namespace oncelog

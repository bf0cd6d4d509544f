// Accounting and eviction. Waiters run without the lock.
#include "txn/engine/remote/remote_cache.h"

namespace oncelog {
namespace {

constexpr std::int64_t kPinNs = 10'000'000'000;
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
  resize(entry, bytes + kCacheEntryBytes);
  evict();
  return entry;
}

void RemoteCache::resize(Entry& entry, std::int64_t bytes) {
  const std::int64_t added = bytes - std::exchange(entry.bytes, bytes);
  bytes_ += added;
  if (entry.is_pinned) pinned_bytes_ += added;
}

void RemoteCache::touch(Entry& entry) {
  unpinned_.splice(unpinned_.end(), entry.is_pinned ? pinned_ : unpinned_, entry.position);
  if (std::exchange(entry.is_pinned, false)) pinned_bytes_ -= entry.bytes;
}

/// Two items stay, so that a reader finds a table and its block in a cache of any
/// size.
void RemoteCache::evict() {
  const std::int64_t now_ns = clock_.monotonic_ns();
  while (!pinned_.empty() && now_ns - entries_.at(pinned_.front()).arrival_ns > kPinNs)
    touch(entries_.at(pinned_.front()));
  while (bytes_ > bytes_max_ && pinned_.size() + unpinned_.size() > 2) {
    std::list<Key>& oldest = unpinned_.empty() ? pinned_ : unpinned_;
    const auto found = entries_.find(oldest.front());
    resize(found->second, 0);
    entries_.erase(found);
    oldest.pop_front();
  }
}

RemoteCache::ItemPtr RemoteCache::read(const Key& key) {
  const MutexLock lock(mutex_);
  const auto found = entries_.find(key);
  if (found == entries_.end() || found->second.item == nullptr) return nullptr;
  touch(found->second);
  return found->second.item;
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
    if (!entry.is_pinned) touch(entry);
    item = entry.item;
  }
  waiter(item);
  return false;
}

bool RemoteCache::expect(const Key& key, std::int64_t bytes) {
  const MutexLock lock(mutex_);
  evict();
  if (entries_.contains(key) || pinned_bytes_ + bytes + kCacheEntryBytes > bytes_max_ / 2)
    return false;
  add(key, bytes);
  return true;
}

void RemoteCache::finish(const Key& key, const Result<ItemPtr>& item) {
  std::vector<Waiter> waiters;
  {
    const MutexLock lock(mutex_);
    Entry& entry = entries_.at(key);
    waiters = std::exchange(entry.waiters, {});
    if (item.ok()) {
      entry.item = *item;
      entry.arrival_ns = clock_.monotonic_ns();
      entry.position = pinned_.insert(pinned_.end(), key);
      const auto block_bytes = static_cast<std::int64_t>(entry.item->block.capacity());
      resize(entry, entry.item->table.memory_bytes() + block_bytes + kCacheEntryBytes);
      evict();
    } else {
      resize(entry, 0);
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

// The downloaded blocks and block tables of a store, and the readers that wait for them.
//
// An item is pinned from its download until a reader has used all of it. Pinned items are evicted
// only beyond seven eighths of the cache, and read-ahead stops at half of it. A slow reader looks
// like one that has left, so read-ahead displaces at most one pinned byte for every four that
// readers have finished.
// THREADS  any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"
#include "txn/log/remote/block_pool.h"
#include "txn/log/remote/block_table.h"

namespace oncelog {

class RemoteCache {
 public:
  /// A segment's name, and the index of a block or kTable.
  using Key = std::pair<std::string, std::size_t>;
  static constexpr std::size_t kTable = SIZE_MAX;
  struct Item {
    BlockTable table;
    std::vector<std::byte> block;
  };
  using ItemPtr = std::shared_ptr<const Item>;
  using Waiter = std::function<void(const Result<ItemPtr>&)>;

  RemoteCache(Clock& clock, std::int64_t bytes_max) : clock_(clock), bytes_max_(bytes_max) {}

  BlockPool& pool() { return *pool_; }
  /// Its memory returns to the pool.
  ItemPtr make_block(std::vector<std::byte> bytes) const;

  /// Returns the item if it has arrived.
  ItemPtr read(const Key& key) ONCELOG_EXCLUDES(mutex_);
  /// Unpins an item that a reader has finished.
  void release(const Key& key) ONCELOG_EXCLUDES(mutex_);
  /// Whether the item has arrived or is expected.
  bool has(const Key& key) const ONCELOG_EXCLUDES(mutex_);
  /// Calls `waiter` with the item, now or when it arrives. Returns true if the caller must download
  /// it, and then call `finish`.
  bool wait(const Key& key, std::int64_t bytes, Waiter waiter) ONCELOG_EXCLUDES(mutex_);
  /// For read-ahead. Returns true, with the same meaning, if the item is new and there is room.
  bool expect(const Key& key, std::int64_t bytes) ONCELOG_EXCLUDES(mutex_);
  void finish(const Key& key, const Result<ItemPtr>& item) ONCELOG_EXCLUDES(mutex_);
  std::int64_t bytes() const ONCELOG_EXCLUDES(mutex_);

 private:
  struct Entry {
    ItemPtr item;  // null while it is expected
    std::int64_t bytes = 0;
    std::vector<Waiter> waiters;
    bool is_pinned = true;
    std::int64_t used_ns = 0;
    std::list<Key>::iterator position;  // in `pinned_` or `unpinned_`, once it has arrived
  };

  Entry& add(const Key& key, std::int64_t bytes) ONCELOG_REQUIRES(mutex_);
  void touch(Entry& entry) ONCELOG_REQUIRES(mutex_);
  void unpin(Entry& entry) ONCELOG_REQUIRES(mutex_);
  bool unpin_abandoned() ONCELOG_REQUIRES(mutex_);
  void evict() ONCELOG_REQUIRES(mutex_);

  Clock& clock_;
  const std::int64_t bytes_max_;
  const std::shared_ptr<BlockPool> pool_ = std::make_shared<BlockPool>();
  mutable Mutex mutex_;
  std::map<Key, Entry> entries_ ONCELOG_GUARDED_BY(mutex_);
  // The items that have arrived, least recently used first.
  std::list<Key> pinned_ ONCELOG_GUARDED_BY(mutex_);
  std::list<Key> unpinned_ ONCELOG_GUARDED_BY(mutex_);
  std::int64_t bytes_ ONCELOG_GUARDED_BY(mutex_) = 0;  // of both lists
  std::int64_t pinned_bytes_ ONCELOG_GUARDED_BY(mutex_) = 0;
  std::int64_t expected_bytes_ ONCELOG_GUARDED_BY(mutex_) = 0;
  std::int64_t displaced_bytes_ ONCELOG_GUARDED_BY(mutex_) = 0;  // less a quarter of the finished
};

}  // namespace oncelog

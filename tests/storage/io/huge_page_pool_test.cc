// Blocks of a HugePagePool do not overlap, and its pages last as long as their blocks.
#include "storage/io/huge_page_pool.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "storage/base/cache_line.h"

namespace oncelog {
namespace {

class PooledObjects : public ::testing::Test {
 protected:
  struct alignas(kCacheLineBytes) Object {
    std::array<std::size_t, 1100> values{};
  };

  void add(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      objects_.push_back(std::allocate_shared<Object>(PoolAllocator<Object>(pool_)));
      objects_.back()->values.fill(objects_.size());
    }
  }

  std::shared_ptr<HugePagePool> pool_ = std::make_shared<HugePagePool>();
  std::vector<std::shared_ptr<Object>> objects_;
};

TEST_F(PooledObjects, TakeNoHugePageWhileTheyAreFew) {
  for (int i = 0; i < 3; ++i) {
    objects_.clear();
    add(HugePagePool::kHeapBlocksMax);
  }
  EXPECT_EQ(pool_->page_count(), 0U);

  add(1);
  EXPECT_EQ(pool_->page_count(), 1U);
}

TEST_F(PooledObjects, AreAlignedAndDoNotOverlap) {
  add(1000);

  for (std::size_t i = 0; i < objects_.size(); ++i) {
    EXPECT_EQ(reinterpret_cast<std::uintptr_t>(objects_[i].get()) % kCacheLineBytes, 0U);
    EXPECT_EQ(std::ranges::count(objects_[i]->values, i + 1), 1100);
  }
}

TEST_F(PooledObjects, ReuseFreedBlocksAndUnmapAPageWithItsLastOne) {
  add(1000);
  ASSERT_EQ(pool_->page_count(), 4U);
  for (std::size_t i = 0; i < objects_.size(); i += 2)
    objects_[i].reset();
  add(500);
  EXPECT_EQ(pool_->page_count(), 4U);

  objects_.erase(objects_.begin(), objects_.end() - 1);
  EXPECT_EQ(pool_->page_count(), 1U);
  objects_.clear();
  EXPECT_EQ(pool_->page_count(), 0U);
}

TEST_F(PooledObjects, KeepTheirPoolAlive) {
  add(200);
  const std::weak_ptr<HugePagePool> pool = std::exchange(pool_, nullptr);
  EXPECT_FALSE(pool.expired());

  objects_.clear();
  EXPECT_TRUE(pool.expired());
}

}  // namespace
}  // namespace oncelog

// The partition counts of the internal topics while a data directory is offline.
#include "oncelog/internal_partitions.h"

#include <cerrno>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/offset_store.h"
#include "oncelog/sim.h"
#include "oncelog/transaction_coordinator.h"

namespace oncelog {
namespace {

// The surviving directory holds exactly partition 0, which looks like a complete topic. Using that
// count would hide the state in partition 1 and store newer state in the wrong partition.
TEST(InternalPartitions, AreNotCountedFromTheSurvivingDataDirectory) {
  const auto io = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  const StoreOptions options{.data_dirs = {"/a", "/b"}, .io = io, .driver = Driver::kCaller};
  auto store = Store::open(options).value();
  for (const char* const topic : {"__consumer_offsets", "__transaction_state"}) {
    ASSERT_TRUE(store->open_log({topic, 0}, {}).value()->directory().starts_with("/a"));
    ASSERT_TRUE(store->open_log({topic, 1}, {}).value()->directory().starts_with("/b"));
  }
  ASSERT_TRUE(OffsetStore::open(store).value()->commit("g", {{{"t", 0}, 7}}).ok());
  ASSERT_TRUE(store->close().ok());

  io->on_operation([&io](const SimOperation& operation) {
    if (operation.path.starts_with("/b")) io->fail_at(operation.index, EIO);
  });
  store = Store::open(options).value();
  ASSERT_EQ(store->logs().size(), 4U);
  EXPECT_FALSE(OffsetStore::open(store).ok());
  EXPECT_FALSE(TransactionCoordinator::open(store).ok());
  static_cast<void>(store->close());
  io->on_operation({});

  store = Store::open(options).value();
  EXPECT_EQ(store->logs().size(), 4U);
  const auto offsets = OffsetStore::open(store).value();
  EXPECT_EQ(offsets->log_of("g")->partition, 1);
  EXPECT_EQ(offsets->offsets("g")->at(0).offset, 7);
}

// A directory that fails after it was listed hides no partition, so there are none to create.
TEST(InternalPartitions, KeepTheirCountWhenADataDirectoryBecomesReadOnly) {
  const auto io = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  auto store = Store::open({.data_dirs = {"/a"}, .io = io, .driver = Driver::kCaller}).value();
  ASSERT_TRUE(
      OffsetStore::open(store, {.partitions = 2}).value()->commit("g", {{{"t", 0}, 7}}).ok());
  ASSERT_TRUE(TransactionCoordinator::open(store, {.partitions = 2}).value()->close().ok());
  ASSERT_TRUE(store->close().ok());

  io->on_operation([&io](const SimOperation& operation) {
    if (operation.path.starts_with("/b/") && operation.kind == SimOperationKind::kWrite)
      io->fail_at(operation.index, EROFS);
  });
  store = Store::open({.data_dirs = {"/a", "/b"}, .io = io, .driver = Driver::kCaller}).value();
  ASSERT_EQ(store->data_dirs().at(1).state, DataDirSummary::State::kFailed);

  EXPECT_TRUE(TransactionCoordinator::open(store).ok());
  EXPECT_EQ(store->logs().size(), 4U);
  EXPECT_TRUE(OffsetStore::open(store).ok());
}

}  // namespace
}  // namespace oncelog

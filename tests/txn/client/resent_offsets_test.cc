// A transaction's offsets that are sent again, because their log was reloaded.
#include <memory>

#include <gtest/gtest.h>

#include "oncelog/oncelog.h"
#include "oncelog/sim.h"

#include "tests/support/assert_ok.h"

namespace oncelog::testing {
namespace {

TEST(ResentOffsets, DoNotOverwriteLaterOnesOfTheSameTransaction) {
  StoreOptions options;
  options.data_dirs = {"/data"};
  options.io = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  options.driver = Driver::kCaller;
  options.commit = CommitStrategy::kSharedJournal;
  const Backend backend = Backend::open(options, {{"in"}}).value();
  const auto producer =
      Producer::open(backend, {.transactional_id = "job", .defer_sync = true}).value();
  const auto log = backend.store->find_log(backend.offsets->log_of("group").value()).value();
  ASSERT_OK(producer->begin());
  ASSERT_OK(producer->send_offsets("group", {{.partition = {"in", 0}, .offset = 32}}));
  ASSERT_OK(log->truncate(0));
  ASSERT_OK(producer->send_offsets("group", {{.partition = {"in", 0}, .offset = 34}}));

  ASSERT_OK(producer->commit());

  EXPECT_EQ(backend.offsets->offsets("group").value().at(0).offset, 34);
}

}  // namespace
}  // namespace oncelog::testing

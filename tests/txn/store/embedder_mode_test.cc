// A log whose high watermark the embedder sets never shows unreplicated records by accident.
#include <gtest/gtest.h>

#include "oncelog/offset_store.h"
#include "oncelog/transaction_coordinator.h"

#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

class EmbedderMode : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_OK(machine_.start({"/data"})); }
  /// A log of two records, of which one is replicated.
  std::shared_ptr<Log> open_replica(const std::string& topic, const LogOptions& options) {
    std::shared_ptr<Log> log = machine_.store().open_log({topic, 0}, options).value();
    must_append(*log, make_batch({}), as_coordinator());
    EXPECT_OK(log->set_high_watermark(1));
    must_append(*log, make_batch({}), as_coordinator());
    return log;
  }

  SimMachine machine_;
};

TEST_F(EmbedderMode, SurvivesOptionsThatNameNoVisibility) {
  const auto log = open_replica("t", {.txn_verification = true,
                                      .visibility = Visibility::kEmbedder,
                                      .sole_writer = true,
                                      .duplicate_search = true});

  ASSERT_OK(log->set_options(machine_.store().stored_options(log->name()).value()));
  must_append(*log, make_batch({}));

  EXPECT_EQ(log->offsets().high_watermark, 1);
  const LogOptions kept = log->options();
  EXPECT_EQ(kept.visibility, Visibility::kEmbedder);
  EXPECT_TRUE(kept.sole_writer && kept.duplicate_search && kept.txn_verification);
}

TEST_F(EmbedderMode, EndsWhenAnotherVisibilityIsNamed) {
  const auto log = open_replica("t", {.visibility = Visibility::kEmbedder});
  ASSERT_OK(log->set_options({.visibility = Visibility::kDurable}));
  EXPECT_EQ(log->offsets().high_watermark, 2);
}

TEST_F(EmbedderMode, FromACallAloneSurvivesNewOptionsAndABackup) {
  auto log = open_replica("t", LogOptions{});
  ASSERT_OK(log->set_options({.segment_bytes = 4096}));
  ASSERT_OK(log->checkpoint_to("/backup"));
  log.reset();
  machine_.lose_power();
  ASSERT_OK(machine_.start({"/backup"}));

  log = machine_.store().open_log_with({"t", 0}, {.visibility = Visibility::kEmbedder}).value();

  EXPECT_EQ(log->offsets().high_watermark, 1);
  EXPECT_EQ(log->offsets().log_end, 2);
}

TEST_F(EmbedderMode, IsRefusedByCoordinatorsWithoutReplication) {
  const auto offsets = open_replica("__consumer_offsets", {.visibility = Visibility::kEmbedder});
  const auto states = open_replica("__transaction_state", LogOptions{});

  for (const Status& opened : {OffsetStore::open(machine_.shared_store()).status(),
                               TransactionCoordinator::open(machine_.shared_store()).status()}) {
    ASSERT_FALSE(opened.ok());
    EXPECT_EQ(opened.error().code, ErrorCode::kInvalidArgument);
    EXPECT_NE(opened.error().message.find("is not replicated"), std::string::npos);
  }
  EXPECT_EQ(offsets->offsets().high_watermark, 1);
  EXPECT_EQ(states->offsets().high_watermark, 1);
}

}  // namespace
}  // namespace oncelog::testing

// A reload does not move the last stable offset while a marker is above the high watermark.
#include <memory>

#include <gtest/gtest.h>

#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

/// Offset 0 is transactional, 2 is its marker, 4 starts a segment, and the high watermark is 2.
class UnreplicatedMarker : public ::testing::Test {
 protected:
  void SetUp() override {
    options_.visibility = Visibility::kEmbedder;
    log_ = store_.open_log(options_);
    must_append(*log_,
                make_batch({.producer_id = 7, .epoch = 0, .sequence = 0, .transactional = true}));
    must_append(*log_, make_batch({}));
    must_append(*log_, make_marker(7, 0, ControlType::kCommit), as_coordinator());
    must_append(*log_, make_batch({}));
    ASSERT_EQ(log_->roll().value(), 4);
    must_append(*log_, make_batch({}));
    must_append(*log_, make_batch({}));
    ASSERT_TRUE(log_->set_high_watermark(2).ok());
    ASSERT_TRUE(store_.store().checkpoint().ok());
    ASSERT_EQ(log_->offsets().last_stable, 0);
  }

  SimStore store_;
  LogOptions options_;
  std::shared_ptr<Log> log_;
};

TEST_F(UnreplicatedMarker, HoldsTheStableOffsetAcrossAReloadFromALaterSnapshot) {
  ASSERT_TRUE(log_->truncate(5).ok());
  EXPECT_EQ(log_->offsets().last_stable, 0);

  ASSERT_TRUE(log_->set_high_watermark(3).ok());
  EXPECT_EQ(log_->offsets().last_stable, 3);
}

TEST_F(UnreplicatedMarker, DoesNotLowerTheStableOffsetWhenAReloadReplaysIt) {
  log_ = store_.reopen(log_, options_);
  ASSERT_EQ(log_->offsets().last_stable, 2) << "a snapshot holds only open transactions";

  ASSERT_TRUE(log_->truncate(3).ok());

  EXPECT_EQ(log_->offsets().last_stable, 2);
}

TEST_F(UnreplicatedMarker, ReopensItsTransactionWhenItIsTruncated) {
  ASSERT_TRUE(log_->truncate(2).ok());
  must_append(*log_, make_batch({}));
  ASSERT_TRUE(log_->set_high_watermark(3).ok());

  EXPECT_EQ(log_->offsets().last_stable, 0);
}

}  // namespace
}  // namespace oncelog::testing

// Producer ids: blocks, retries, ids seen elsewhere.
#include "txn/coordinator/producer_ids.h"

#include <optional>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace oncelog {
namespace {

/// Keeps what is to be saved until the test answers.
struct Blocks {
  std::vector<ProducerId> ends;
  std::vector<std::function<void(const Status&)>> unanswered;
  ProducerIds ids{[this](ProducerId end, std::function<void(const Status&)> saved) {
    ends.push_back(end);
    unanswered.push_back(std::move(saved));
  }};

  void answer(const Status& status = {}) {
    for (const auto& saved : std::exchange(unanswered, {}))
      saved(status);
  }
  std::optional<ProducerId> next() {
    std::optional<ProducerId> got;
    ids.next([&](const Result<ProducerId>& id) {
      if (id.ok()) got = *id;
    });
    if (!got) answer();
    return got;
  }
};

TEST(ProducerIds, LeaveOnlyWhenTheirBlockIsDurable) {
  Blocks blocks;
  std::optional<ProducerId> got;

  blocks.ids.next([&](const Result<ProducerId>& id) { got = id.value(); });

  EXPECT_FALSE(got);
  EXPECT_EQ(blocks.ends, std::vector<ProducerId>{1000});
  blocks.answer();
  EXPECT_EQ(got, 0);
}

TEST(ProducerIds, RiseOverTheBordersOfBlocks) {
  Blocks blocks;
  for (ProducerId expected = 0; expected < 2500; ++expected) {
    ASSERT_EQ(blocks.next(), expected);
    blocks.answer();  // a block that was asked for early
  }
  EXPECT_EQ(blocks.ends, (std::vector<ProducerId>{1000, 2000, 3000}));
}

TEST(ProducerIds, PassWhatWasSeenElsewhere) {
  Blocks blocks;
  EXPECT_EQ(blocks.next(), 0);

  blocks.ids.skip_past(5000);

  EXPECT_EQ(blocks.next(), 5001);
  EXPECT_EQ(blocks.ends, (std::vector<ProducerId>{1000, 6001}));
  blocks.ids.skip_past(17);
  EXPECT_EQ(blocks.next(), 5002);
}

TEST(ProducerIds, AreRefusedWhileNoBlockCanBeSaved) {
  Blocks blocks;
  std::vector<ErrorCode> refusals;
  const auto refused = [&](const Result<ProducerId>& id) { refusals.push_back(id.error().code); };
  blocks.ids.next(refused);
  blocks.ids.next(refused);

  blocks.answer(make_error(ErrorCode::kCoordinatorNotAvailable, "full"));

  EXPECT_EQ(refusals, std::vector<ErrorCode>(2, ErrorCode::kCoordinatorLoading));
  EXPECT_EQ(blocks.next(), 0) << "nothing of the first attempt is left behind";
}

TEST(ProducerIds, EndBeforeTheyOverflow) {
  Blocks blocks;
  blocks.ids.skip_past(INT64_MAX - 10);
  std::optional<ErrorCode> refusal;

  blocks.ids.next([&](const Result<ProducerId>& id) { refusal = id.error().code; });

  EXPECT_EQ(refusal, ErrorCode::kCoordinatorLoading);
  EXPECT_TRUE(blocks.ends.empty());
}

}  // namespace
}  // namespace oncelog

// The short form of the producer check agrees with the full one.
#include <random>

#include <gtest/gtest.h>

#include "tests/index/producer_inputs.h"

namespace oncelog {

namespace {

TEST(ContinuedBatch, IsAcceptedAndAppliedAsByTheFullCheck) {
  std::mt19937 random(1);
  const auto below = [&random](int end) {
    return std::uniform_int_distribution(0, end - 1)(random);
  };
  const auto drift = [&below] { return below(6) == 0 ? below(3) - 1 : 0; };
  ProducerState full;
  ProducerState brief;
  int continued = 0;
  for (Offset offset = 0; offset < 30'000; offset += 3) {
    const ProducerId id = below(3);
    const ProducerEntry before = full.find(id).value_or(ProducerEntry{});
    const auto epoch = static_cast<ProducerEpoch>(std::max(before.epoch + drift(), 0));
    const Sequence sequence = std::max(before.last_sequence() + 1 + drift(), 0);
    const ProducerInput batch =
        below(8) == 0
            ? marker_batch({id, epoch, 0, offset})
            : data_batch({id, epoch, sequence, 1 + below(3), offset, below(2) == 0, offset});

    const std::string outcome = try_append(full, std::span(&batch, 1));
    if (KnownProducer* const producer = brief.find_continued(batch.header)) {
      ASSERT_EQ(outcome, "ok") << offset;
      brief.apply_continued(*producer, batch.header);
      ++continued;
    } else {
      ASSERT_EQ(try_append(brief, std::span(&batch, 1)), outcome) << offset;
    }

    ASSERT_EQ(brief.find(id), full.find(id)) << offset;
    ASSERT_EQ(brief.map_end(), full.map_end());
    ASSERT_EQ(brief.txns().first_unstable(0), full.txns().first_unstable(0));
  }
  EXPECT_GT(continued, 1000);
}

TEST(ContinuedBatch, ReplayMatchesTheFullCheckOfAReplica) {
  std::mt19937 random(2);
  const auto below = [&random](int end) {
    return std::uniform_int_distribution(0, end - 1)(random);
  };
  const auto drift = [&below] { return below(6) == 0 ? below(3) - 1 : 0; };
  ProducerState full;
  ProducerState replayed;
  std::size_t notes = 0;
  for (Offset offset = 0; offset < 30'000; offset += 3) {
    const ProducerId id = below(3);
    const ProducerEntry before = full.find(id).value_or(ProducerEntry{});
    const auto epoch = static_cast<ProducerEpoch>(std::max(before.epoch + drift(), 0));
    const Sequence sequence = before.last_sequence() + 1 + drift();
    const ControlType type = below(2) == 0 ? ControlType::kAbort : ControlType::kCommit;
    const ProducerInput batch =
        below(5) == 0
            ? marker_batch({id, epoch, below(2), offset, type})
            : data_batch({id, epoch, sequence, 1 + below(3), offset, below(2) == 0, offset});
    if (below(9) == 0) {
      full.renew(ProducerState::Renewed::kAll, offset);
      replayed.renew(ProducerState::Renewed::kAll, offset);
    }

    const auto decision = full.check(std::span(&batch, 1), from(AppendOrigin::kReplica));
    const auto& update = std::get<ProducerUpdate>(*decision);
    const std::size_t aborted = full.apply(update).aborted.size();
    const ProducerState::Applied applied = replayed.replay(batch);

    ASSERT_EQ(applied.notes, update.notes) << offset;
    ASSERT_EQ(applied.aborted.size(), aborted) << offset;
    ASSERT_EQ(replayed.find(id), full.find(id)) << offset;
    ASSERT_EQ(replayed.producers().find(id)->last_append_ms(), kNoTimestamp) << offset;
    ASSERT_EQ(replayed.map_end(), full.map_end());
    ASSERT_EQ(replayed.txns().open_count(), full.txns().open_count());
    notes += applied.notes.size();
  }
  EXPECT_GT(notes, 100U);
}

}  // namespace

}  // namespace oncelog

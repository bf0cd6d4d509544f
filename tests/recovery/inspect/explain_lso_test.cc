// What holds the last stable offset, and which marker would release it.
#include "recovery/inspect/explain_lso.h"

#include <gtest/gtest.h>

#include "tests/recovery/log_image.h"

namespace oncelog::test {
namespace {

using Holder = LsoExplanation::Holder;

LsoExplanation explain(const LogImage& image, std::optional<Offset> high_watermark = {}) {
  SimIo io(image.disk());
  const auto log =
      load_read_only(io.files(), LogImage::kDirectory, CheckpointedState{}, small_options());
  EXPECT_TRUE(log.ok());
  auto lso = explain_last_stable_offset(io.files(), *log, high_watermark.value_or(log->log_end));
  EXPECT_TRUE(lso.ok());
  return *lso;
}

BatchSpec transactional(ProducerId producer_id, Sequence sequence, TimestampMs timestamp = 1000) {
  BatchSpec spec;
  spec.producer_id = producer_id;
  spec.sequence = sequence;
  spec.transactional = true;
  spec.timestamp = timestamp;
  return spec;
}

TEST(ExplainLso, SaysNothingOfALogWithoutOpenTransactions) {
  LogImage image;
  image.add(transactional(7, 0));
  image.add_marker(7, 0, true);

  const LsoExplanation lso = explain(image);

  EXPECT_EQ(lso.holder, Holder::kNothing);
  EXPECT_EQ(lso.last_stable, 2);
  EXPECT_EQ(lso.released_to, kNoOffset);
}

// A batch that a slow network delivered after the marker of its transaction begins another one that
// its producer and the coordinator know nothing of. Its records are older than that marker.
TEST(ExplainLso, TellsAWriteThatCameAfterItsMarker) {
  LogImage image;
  image.add(transactional(7, 0, 900));
  image.roll();
  image.add_marker(7, 0, true);  // of time 1000, at offset 1
  image.roll();
  image.add(transactional(7, 1, 950));  // at offset 2
  image.add({});

  const LsoExplanation late = explain(image);

  ASSERT_EQ(late.open.size(), 1U);
  ASSERT_TRUE(late.open.front().marker_before.has_value());
  EXPECT_EQ(late.open.front().marker_before->offset, 1);
  EXPECT_EQ(late.open.front().marker_before->type, ControlType::kCommit);
  EXPECT_TRUE(late.open.front().is_late_write());
  EXPECT_EQ(late.held_records, 2);
  EXPECT_EQ(late.held_records_of_others, 1);
}

TEST(ExplainLso, TakesTheNextTransactionOfAProducerForNoLateWrite) {
  LogImage image;
  image.add(transactional(7, 0, 900));
  image.add_marker(7, 0, true);
  image.add(transactional(7, 1, 1001));

  const LsoExplanation next = explain(image);

  ASSERT_EQ(next.open.size(), 1U);
  EXPECT_TRUE(next.open.front().marker_before.has_value());
  EXPECT_FALSE(next.open.front().is_late_write());
}

TEST(ExplainLso, TheMarkerReleasesUpToTheNextOpenTransaction) {
  LogImage image;
  image.add(transactional(7, 0));
  image.add({});
  image.add(transactional(8, 0));

  const LsoExplanation lso = explain(image);

  EXPECT_EQ(lso.holder, Holder::kOpenTransaction);
  EXPECT_EQ(lso.last_stable, 0);
  EXPECT_EQ(lso.released_to, 2);
}

TEST(ExplainLso, NamesTheMarkerThatTheHighWatermarkHasNotPassed) {
  LogImage image;
  image.add(transactional(7, 0));
  image.add({});
  image.add_marker(7, 0, false);

  const LsoExplanation lso = explain(image, 2);

  EXPECT_EQ(lso.holder, Holder::kHighWatermark);
  EXPECT_EQ(lso.last_stable, 0);
  EXPECT_EQ(lso.marker, 2);
  EXPECT_TRUE(lso.open.empty());
}

TEST(ExplainLso, CountsNoOffsetBeyondTheLast) {
  LogImage image;
  image.skip_to(INT64_MAX - 1);
  image.roll();
  image.add(transactional(7, 0));

  EXPECT_EQ(explain(image).released_to, INT64_MAX);
}

}  // namespace
}  // namespace oncelog::test

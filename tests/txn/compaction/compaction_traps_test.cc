// Inputs that have broken compaction elsewhere, by the number of the trap.
#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {
namespace {

TEST(CompactionTrap, H033MarkersTakeNoPartInTheKeys) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(compacted_options());
  const std::string abort_key(4, '\0');  // as the markers have them
  const std::string commit_key = std::string(3, '\0') + '\1';
  for (Sequence i = 0; i < 4; ++i) {
    must_append(*log,
                make_keyed({{"k" + std::to_string(i), "1"}},
                           {.producer_id = 7, .epoch = 0, .sequence = i, .transactional = true}));
    must_append(*log, make_marker(7, 0, i < 2 ? ControlType::kAbort : ControlType::kCommit),
                as_coordinator());
  }
  put(*log, abort_key, "v");
  put(*log, commit_key, "w");
  ASSERT_TRUE(log->roll().ok());

  must_compact(*log);

  EXPECT_EQ(table_of(contents_of(*log)),
            (Table{{"k2", "1"}, {"k3", "1"}, {abort_key, "v"}, {commit_key, "w"}}));
  const std::vector<BatchHeader> headers = headers_of(*log);
  EXPECT_EQ(std::count_if(headers.begin(), headers.end(),
                          [](const BatchHeader& header) { return header.is_control(); }),
            4);
}

TEST(CompactionTrap, H034AProducersLastBatchStaysWithoutRecords) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(compacted_options());
  const auto batch = [](Sequence first) {
    return make_keyed({{"k", "1"}, {"k", "2"}, {"k", "3"}, {"k", "4"}, {"k", "5"}},
                      {.producer_id = 7, .epoch = 0, .sequence = first});
  };
  must_append(*log, batch(0));
  put(*log, "k", "newer");
  ASSERT_TRUE(log->roll().ok());
  must_compact(*log);
  must_compact(*log);
  log.reset();
  ASSERT_TRUE(store.store().close().ok());
  for (const std::string& path : store.disk().paths()) {
    if (path.ends_with(".snapshot") || path.ends_with(".sidecar")) {
      ASSERT_TRUE(store.disk().remove_file(path).ok());
    }
  }
  store.open();
  log = store.open_log(compacted_options());

  EXPECT_EQ(offsets_of(contents_of(*log)), (Offsets{5}));
  EXPECT_EQ(must_append(*log, batch(0)), 0) << "a retry is told its first offset";
  EXPECT_EQ(must_append(*log, batch(5)), 6);
}

TEST(CompactionTrap, H035OfManyBatchesWithOneSequenceTheLastStays) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(compacted_options());
  for (ProducerEpoch epoch = 0; epoch < 10; ++epoch)
    must_append(*log, make_keyed({{"k", "v"}}, {.producer_id = 7, .epoch = epoch, .sequence = 0}));
  put(*log, "k", "newer");
  ASSERT_TRUE(log->roll().ok());

  must_compact(*log);

  const std::vector<BatchHeader> headers = headers_of(*log);
  ASSERT_EQ(headers.size(), 2U);
  EXPECT_EQ(headers.front().producer_epoch, 9);
  EXPECT_EQ(headers.front().record_count, 0);
}

TEST(CompactionTrap, H036AMarkerStaysUntilItsDataIsGoneFromAllSegments) {
  LogOptions options = compacted_options();
  options.segment_bytes = 200;
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  const std::string value(60, 'x');
  for (Sequence i = 0; i < 4; ++i) {
    must_append(*log,
                make_keyed({{"a" + std::to_string(i), value}},
                           {.producer_id = 7, .epoch = 0, .sequence = i, .transactional = true}));
    must_append(*log,
                make_keyed({{"c" + std::to_string(i), value}},
                           {.producer_id = 8, .epoch = 0, .sequence = i, .transactional = true}));
  }
  must_append(*log, make_marker(7, 0, ControlType::kAbort), as_coordinator());
  must_append(*log, make_marker(8, 0, ControlType::kCommit), as_coordinator());
  ASSERT_TRUE(log->roll().ok());
  ASSERT_GT(log->state()->segments.size(), 4U);

  must_compact(*log);

  const auto aborted_entries = [&] { return log->state()->aborted_txns.size(); };
  EXPECT_EQ(aborted_entries(), 1U);
  EXPECT_EQ(offsets_of(contents_of(*log)), (Offsets{1, 3, 5, 7}));
  must_compact(*log);
  EXPECT_EQ(aborted_entries(), 1U) << "the producer's last batch is still there, empty";
  store.reopen(log, options);
  EXPECT_EQ(offsets_of(contents_of(*log)), (Offsets{1, 3, 5, 7}));
}

TEST(CompactionTrap, H037DeletesAndMarkersGoBehindTheirDeadlineAndNotBefore) {
  LogOptions options = compacted_options();
  options.delete_retention_ms = 10 * kMinute;
  options.producer_expiration_ms = 1;  // else its last batch would stay
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  must_append(*log,
              make_keyed({{"k", "1"}},
                         {.producer_id = 7, .epoch = 0, .sequence = 0, .transactional = true}));
  must_append(*log, make_marker(7, 0, ControlType::kCommit), as_coordinator());
  put(*log, "k", std::nullopt);
  put(*log, "other", "1");
  ASSERT_TRUE(log->roll().ok());
  store.io().clock().advance_ms(10);
  ASSERT_EQ(log->expire_producers().value(), 1U);
  const auto offsets = [&] {
    std::vector<Offset> out;
    for (const BatchHeader& header : headers_of(*log))
      out.push_back(header.base_offset);
    return out;
  };

  must_compact(*log);
  EXPECT_EQ(offsets(), (Offsets{1, 2, 3})) << "the data is gone, its marker was met with it";
  must_compact(*log);
  store.io().clock().advance_ms(kMinute);
  must_compact(*log);
  EXPECT_EQ(offsets(), (Offsets{1, 2, 3}));
  store.io().clock().advance_ms(10 * kMinute);
  must_compact(*log);

  EXPECT_EQ(offsets(), (Offsets{3}));
  EXPECT_EQ(log->offsets().log_end, 4);
}

TEST(CompactionTrap, H039SparseSegmentsStayWithinTheirOffsets) {
  constexpr Offset kGiga = 1'000'000'000;
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(compacted_options());
  for (Offset i = 0; i < 5; ++i) {
    must_append(*log, numbered(make_keyed({{"k" + std::to_string(i), "v"}}), i * kGiga),
                as_replica());
    ASSERT_TRUE(log->roll().ok());
  }

  must_compact(*log);

  const std::vector<Offset> bases = bases_of(*log);
  EXPECT_LT(bases.size(), 6U);
  EXPECT_EQ(offsets_of(contents_of(*log)), (Offsets{0, kGiga, 2 * kGiga, 3 * kGiga, 4 * kGiga}));
  store.kill_and_reopen(log, compacted_options());
  EXPECT_EQ(offsets_of(contents_of(*log)), (Offsets{0, kGiga, 2 * kGiga, 3 * kGiga, 4 * kGiga}));
}

TEST(CompactionTrap, H106ASegmentThatBecameEmptyIsMergedLater) {
  LogOptions options = compacted_options();
  options.segment_bytes = 600;
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  const std::string value(400, 'x');
  put(*log, "a", value);
  put(*log, "b", value);  // only this in the second segment
  put(*log, "c", value);
  put(*log, "b", value);
  put(*log, "d", value);
  ASSERT_EQ(log->state()->segments.size(), 5U);

  must_compact(*log);
  EXPECT_EQ(offsets_of(contents_of(*log)), (Offsets{0, 2, 3, 4}));
  must_compact(*log);

  EXPECT_EQ(bases_of(*log), (Offsets{0, 2, 3, 4})) << "the empty one joined the first";
  EXPECT_EQ(offsets_of(contents_of(*log)), (Offsets{0, 2, 3, 4}));
  EXPECT_EQ(log->offsets().log_end, 5);
}

TEST(CompactionTrap, H106ASegmentOfAbortedDataIsMergedWithItsNeighbours) {
  LogOptions options = compacted_options();
  options.segment_bytes = 600;
  options.delete_retention_ms = 0;
  options.producer_expiration_ms = 1;  // else its last batch would stay
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  const std::string value(400, 'x');
  put(*log, "a", value);
  must_append(*log,
              make_keyed({{"b", value}},
                         {.producer_id = 7, .epoch = 0, .sequence = 0, .transactional = true}));
  must_append(*log, make_marker(7, 0, ControlType::kAbort), as_coordinator());
  put(*log, "c", value);
  put(*log, "d", value);
  ASSERT_EQ(bases_of(*log), (Offsets{0, 1, 3, 4}));
  store.io().clock().advance_ms(10);
  ASSERT_EQ(log->expire_producers().value(), 1U);

  for (int pass = 0; pass < 4; ++pass) {
    store.io().clock().advance_ms(1);
    must_compact(*log);
    EXPECT_EQ(offsets_of(contents_of(*log)), (Offsets{0, 3, 4}));
    EXPECT_EQ(log->offsets().log_end, 5);
  }

  EXPECT_LT(bases_of(*log).size(), 5U) << "one was joined with another";
  store.reopen(log, options);
  EXPECT_EQ(offsets_of(contents_of(*log)), (Offsets{0, 3, 4}));
  EXPECT_EQ(put(*log, "e", "1"), 5);
}

TEST(CompactionTrap, H107ATruncationTakesTheCheckpointBack) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(compacted_options());
  const auto fill = [&](Offset end) {
    while (log->offsets().log_end < end)
      put(*log, std::to_string(log->offsets().log_end % 3), "v");
    ASSERT_TRUE(log->roll().ok());
  };
  fill(100);
  EXPECT_EQ(must_compact(*log).cleaned_to, 100);
  const Status cut = log->truncate(60);
  ASSERT_TRUE(cut.ok()) << to_string(cut.error());
  fill(120);

  const CompactionResult result = must_compact(*log);

  EXPECT_EQ(result.cleaned_from, 60);
  EXPECT_EQ(offsets_of(contents_of(*log)), (Offsets{117, 118, 119}));
}

TEST(CompactionTrap, H109IndexesAreRelativeToTheirOwnBase) {
  constexpr Offset kBase = 5'000'000'000;
  LogOptions options = compacted_options();
  options.index_interval_bytes = 0;
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  ASSERT_TRUE(log->truncate_fully(kBase).ok());
  for (int i = 0; i < 100; ++i)
    put(*log, std::to_string(i % 40), "v");
  ASSERT_TRUE(log->roll().ok());
  must_compact(*log);
  store.reopen(log, options);

  const Contents contents = contents_of(*log);
  ASSERT_EQ(contents.size(), 40U);
  FetchBuffer buffer;
  for (const auto& [offset, record] : contents) {
    const Result<FetchPage> page = log->fetch({.offset = offset, .bytes_max = 1}, buffer);
    ASSERT_TRUE(page.ok()) << to_string(page.error());
    EXPECT_EQ(page->batches().front().header().base_offset, offset);
  }
}

TEST(CompactionTrap, H105ABatchLargerThanAnyBufferIsCleanedToo) {
  LogOptions options = compacted_options();
  options.segment_bytes = 64 << 20;
  options.message_bytes_max = 20 << 20;
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(options);
  const std::string large(5 << 20, 'x');
  must_append(*log, make_keyed({{"a", large}, {"b", "1"}}, {.codec = Codec::kZstd}));
  must_append(*log, make_keyed({{"a", large}, {"c", "1"}}));
  put(*log, "b", "2");
  ASSERT_TRUE(log->roll().ok());
  options.message_bytes_max = 1000;
  ASSERT_TRUE(log->set_options(options).ok());

  must_compact(*log);

  EXPECT_EQ(offsets_of(contents_of(*log)), (Offsets{2, 3, 4}));
}

TEST(CompactionTrap, H105ABatchThatGrowsWhenItIsPackedAgainIsStored) {
  SimStore store;
  LogOptions options = compacted_options();
  options.segment_bytes = 1 << 20;
  std::shared_ptr<Log> log = store.open_log(options);
  std::string text;  // long repetitions far apart: only a slow search finds them
  for (int i = 0; text.size() < 200'000; ++i)
    text += std::to_string(i * i % 977) + (i % 3 == 0 ? "offset " : "batch ") + std::to_string(i);
  RecordBatchOptions packed;
  packed.codec = Codec::kZstd;
  packed.compression_level = 19;
  RecordBatchBuilder batch(packed);
  batch.add({.timestamp_ms = kNow, .key = "gone", .value = "1"});
  batch.add({.timestamp_ms = kNow, .key = "stays", .value = text});
  must_append(*log, std::move(batch).finish());
  put(*log, "gone", "2");
  ASSERT_TRUE(log->roll().ok());
  const std::int64_t before = headers_of(*log).front().size_bytes();

  must_compact(*log);

  EXPECT_GT(headers_of(*log).front().size_bytes(), before);
  EXPECT_EQ(table_of(contents_of(*log)), (Table{{"gone", "2"}, {"stays", text}}));
}

}  // namespace
}  // namespace oncelog::testing

// What an offsets log says, without a log: which record of a key counts.
#include "txn/offsets/offset_table.h"

#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/control_record.h"

#include "tests/golden/replay.h"
#include "tests/support/golden.h"

namespace oncelog {
namespace {

const TopicPartition kOrders{"orders", 0};

/// Batches as they would stand in a log, each at the next offset.
class OffsetBatches {
 public:
  void commit(Offset offset, ProducerId producer = kNoProducerId) { add(offset, producer); }
  void remove() { add(std::nullopt, kNoProducerId); }
  void end(ProducerId producer, ControlType type) {
    apply(make_end_txn_marker({producer, 0}, {type, 0}, 0));
  }
  const OffsetTable::Entry* place() const {
    const auto* const places = table_.find("g");
    return places == nullptr ? nullptr : &places->at(kOrders);
  }
  std::vector<std::string> readers() const { return table_.groups_of(kOrders.topic); }
  Offset committed() const {
    return place() != nullptr && place()->committed ? place()->committed->offset : kNoOffset;
  }

 private:
  void add(std::optional<Offset> offset, ProducerId producer) {
    const bool transactional = producer != kNoProducerId;
    RecordBatchBuilder batch(
        {.producer = {producer, transactional ? ProducerEpoch{0} : kNoProducerEpoch},
         .base_sequence = transactional ? 0 : kNoSequence,
         .transactional = transactional,
         .base_offset = next_});
    const std::string key = encode_offset_log_key({.group = "g", .partition = kOrders});
    const std::string value = encode_offset_log_value({.offset = offset.value_or(0)});
    batch.add({.timestamp_ms = 0,
               .key = key,
               .value = offset ? std::optional<std::string_view>(value) : std::nullopt});
    apply(std::move(batch).finish());
  }
  void apply(const Buffer& bytes) {
    const auto batch = RecordBatchView::parse(bytes.bytes());
    ASSERT_TRUE(batch.ok());
    const Status applied = table_.apply(*batch);
    ASSERT_TRUE(applied.ok()) << to_string(applied.error());
    ++next_;
  }

  OffsetTable table_;
  Offset next_ = 0;
};

TEST(OffsetTable, CountsATransactionalCommitFromItsMarkerOn) {
  OffsetBatches records;
  records.commit(5);
  records.commit(9, 4000);

  EXPECT_EQ(records.committed(), 5);
  EXPECT_EQ(records.place()->pending, 1U);

  records.end(4000, ControlType::kCommit);

  EXPECT_EQ(records.committed(), 9);
  EXPECT_EQ(records.place()->pending, 0U);
}

TEST(OffsetTable, ForgetsWhatWasAborted) {
  OffsetBatches records;
  records.commit(9, 4000);
  records.end(4000, ControlType::kAbort);

  EXPECT_EQ(records.place(), nullptr);
}

TEST(OffsetTable, LetsAPlainCommitThatWasMadeLaterWin) {
  OffsetBatches records;
  records.commit(9, 4000);
  records.commit(7);
  records.end(4000, ControlType::kCommit);

  EXPECT_EQ(records.committed(), 7);
}

// Compaction keeps only the removal: a table that let the transaction's older record come back
// would say something else after it.
TEST(OffsetTable, LetsARemovalThatWasMadeLaterWin) {
  OffsetBatches records;
  records.commit(9, 4000);
  records.remove();
  records.end(4000, ControlType::kCommit);

  EXPECT_EQ(records.place(), nullptr);
}

TEST(OffsetTable, CancelsOnlyThePendingCommitsBeforeATombstone) {
  OffsetBatches records;
  records.commit(8, 4000);
  records.commit(9, 4001);
  records.remove();
  EXPECT_EQ(records.place(), nullptr);

  records.commit(2, 4001);
  records.end(4000, ControlType::kCommit);
  EXPECT_EQ(records.committed(), kNoOffset);
  EXPECT_EQ(records.place()->pending, 1U);
  records.end(4001, ControlType::kCommit);
  EXPECT_EQ(records.committed(), 2);
  EXPECT_EQ(records.place()->pending, 0U);
}

TEST(OffsetTable, IndexesGroupsByTopicWhileTheyHaveOffsets) {
  OffsetBatches records;
  records.commit(9, 4000);
  EXPECT_EQ(records.readers(), std::vector<std::string>{"g"});
  records.end(4000, ControlType::kAbort);
  EXPECT_TRUE(records.readers().empty());
  records.commit(9);
  EXPECT_EQ(records.readers(), std::vector<std::string>{"g"});
  records.remove();
  records.remove();
  EXPECT_TRUE(records.readers().empty());
}

TEST(OffsetTable, TellsTransactionsApart) {
  OffsetBatches records;
  records.commit(1, 4000);
  records.commit(2, 4001);
  records.end(4001, ControlType::kAbort);
  records.end(4000, ControlType::kCommit);

  EXPECT_EQ(records.committed(), 1);
}

// Written and compacted by Kafka: every value version, a committed, an aborted and an open
// transaction, removals, records of the groups themselves.
TEST(OffsetTable, UnderstandsALogThatKafkaWrote) {
  const test::GoldenCase golden = test::golden_case("consumer-offsets");
  const test::TempDirectory directory;
  test::copy_case(golden, directory.path() / "data");
  const auto store = test::open_store_at(golden, (directory.path() / "data").string());
  const auto log = (*store)->open_log(test::partition_of(golden), test::options_of(golden));
  FetchBuffer buffer;
  const auto page = (*log)->fetch({}, buffer);
  OffsetTable table;

  for (const RecordBatchView& batch : page->batches())
    ASSERT_TRUE(table.apply(batch).ok());

  std::string text;
  for (const auto& [group, places] : table.groups()) {
    for (const auto& [partition, place] : places) {
      text += group + ' ' + to_string(partition) + ' ';
      text += place.committed ? std::to_string(place.committed->offset) : "none";
      text += place.pending > 0 ? " pending\n" : "\n";
    }
  }
  EXPECT_EQ(text,
            "group-1 orders-1 101\n"
            "group-1 orders-2 102\n"
            "group-1 orders-3 103\n"
            "group-1 orders-4 104\n"
            "group-1 orders-9 1004\n"
            "group-2 orders-1 7\n"
            "group-tx orders-0 10\n"
            "group-tx orders-1 30 pending\n");
}

}  // namespace
}  // namespace oncelog

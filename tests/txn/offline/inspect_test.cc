// The read-only part of the public offline API.
#include "oncelog/inspect.h"

#include "oncelog/internal_topics.h"
#include "oncelog/partition_copy.h"
#include "oncelog/verify.h"

#include "tests/txn/offline/offline_fixture.h"

namespace oncelog::testing {
namespace {

using Inspect = OfflineFixture;

TEST_F(Inspect, FindsCheckpointsHoweverThePathIsSpelled) {
  for (const char* path : {"data/t-0", "data/t-0/", "./data//t-0/.", "data/t-0/../t-0"}) {
    const PartitionDirectory found = find_partition(files(), path).value();
    EXPECT_EQ(found.path, kPath);
    EXPECT_EQ(found.checkpoints.recovery_point, 7);
    EXPECT_TRUE(found.checkpoints.clean_shutdown);
  }
  EXPECT_EQ(error_code_in(find_partition(files(), "data/t-1")), ErrorCode::kNotFound);
  for (const char* path : {"", "data", "data/meta.properties"}) {
    EXPECT_EQ(error_code_in(find_partition(files(), path)), ErrorCode::kInvalidArgument) << path;
  }
}

TEST_F(Inspect, ListsPartitionsAndNamesSkippedDirectories) {
  ASSERT_TRUE(files().make_directory("data/remote-log-index-cache").ok());

  const PartitionListing listing = list_partitions(files(), "data").value();

  EXPECT_TRUE(listing.is_data_dir);
  EXPECT_EQ(listing.partitions, std::vector<std::string>{kPath});
  EXPECT_EQ(listing.skipped.at(0).path, "data/remote-log-index-cache");
  EXPECT_FALSE(list_partitions(files(), kPath)->is_data_dir);
}

TEST_F(Inspect, VerifyLocatesCorruptionAndChangesNothing) {
  EXPECT_FALSE(verify_partition(files(), kPath)->has_errors());
  corrupt_offset_one();
  const auto before = contents();

  const VerifyReport report = verify_partition(files(), kPath).value();

  EXPECT_TRUE(report.has_errors());
  EXPECT_EQ(report.findings.at(0).position, batch_bytes());
  EXPECT_EQ(report.findings.at(0).offset, 1);
  EXPECT_EQ(contents(), before);
}

TEST_F(Inspect, ReadsUpToTheBoundOfEachIsolationLevel) {
  const PartitionInspector log = inspect({.high_watermark = 6});

  EXPECT_EQ(*visible(log, {0, Isolation::kReadCommitted}), (Offsets{0, 1, 4}));
  EXPECT_EQ(*visible(log, {2, Isolation::kReadCommitted}), (Offsets{4}));
  EXPECT_EQ(*visible(log, {}), (Offsets{0, 1, 4}));
  EXPECT_EQ(*visible(log, {0, Isolation::kReadUncommitted}), (Offsets{0, 1, 2, 4, 5}));
  EXPECT_EQ(*visible(log, {4, Isolation::kLogEnd}), (Offsets{4, 5, 6}));
  EXPECT_EQ(*log.read({3}, [](const RecordView&) { return false; }), 5);
}

TEST_F(Inspect, ReadsASegmentWhoseReplacementWasInterrupted) {
  for (const char* suffix : {".log", ".index", ".timeindex", ".txnindex"}) {
    ASSERT_TRUE(files().rename(sim_.file(3, suffix), sim_.file(3, suffix) + ".swap").ok());
  }

  EXPECT_EQ(*visible(inspect(), {0, Isolation::kReadCommitted}), (Offsets{0, 1, 4}));
  EXPECT_EQ(inspect().state_at(6)->open_txns.at(0).producer_id, 8);
}

TEST_F(Inspect, ReadFailsAtCorruptData) {
  corrupt_offset_one();

  EXPECT_EQ(error_code_in(visible(inspect(), {})), ErrorCode::kDamaged);
}

TEST_F(Inspect, RejectsInvalidArguments) {
  const PartitionInspector log = inspect();

  for (const Offset offset : {-1, 8}) {
    EXPECT_EQ(error_code_in(visible(log, {offset})), ErrorCode::kOffsetOutOfRange);
    EXPECT_EQ(error_code_in(log.state_at(offset)), ErrorCode::kOffsetOutOfRange);
  }
  EXPECT_EQ(error_code_in(log.read({}, nullptr)), ErrorCode::kInvalidArgument);
  EXPECT_EQ(error_code_in(BatchScanner::open(files(), {sim_.file(0, ".log"), -1})),
            ErrorCode::kInvalidArgument);
  EXPECT_EQ(error_code_in(verify_partition(files(), kPath, {.segment_index_bytes = -1})),
            ErrorCode::kInvalidArgument);
}

TEST_F(Inspect, ReportsTransactionsAtTheEndAndEarlier) {
  const PartitionInspector log = inspect();

  EXPECT_EQ(log.state()->aborted_txns.at(0).first_offset, 2);
  EXPECT_EQ(log.state_at(3)->open_txns.at(0).producer_id, 7);
  EXPECT_TRUE(log.state_at(3)->aborted_txns.empty());
  const LsoExplanation lso = log.explain_lso().value();
  EXPECT_EQ(lso.last_stable, 5);
  EXPECT_EQ(lso.open.at(0).producer_id, 8);
  EXPECT_EQ(lso.held_records_of_others, 1);
}

TEST_F(Inspect, ScannerResumesAfterInvalidBytes) {
  corrupt_offset_one();
  BatchScanner scanner = BatchScanner::open(files(), {sim_.file(0, ".log")}).value();

  EXPECT_EQ(scanner.next()->value().records()->records.size(), 1U);
  EXPECT_FALSE(scanner.next()->has_value());
  EXPECT_EQ(scanner.invalid().value().position, batch_bytes());
  EXPECT_EQ(*scanner.skip_invalid(), 2 * batch_bytes());
  EXPECT_EQ(scanner.next()->value().header.base_offset, 2);
  EXPECT_FALSE(scanner.next()->has_value());
  EXPECT_FALSE(scanner.invalid().has_value());
}

TEST_F(Inspect, HeadersOnlyBatchesHaveNoRecords) {
  auto scanner = BatchScanner::open(files(), {sim_.file(0, ".log")}, {.headers_only = true});

  EXPECT_EQ(error_code_in(scanner->next()->value().records()), ErrorCode::kCorruptBatch);
}

TEST_F(Inspect, ReadsSingleIndexAndSnapshotFiles) {
  Bytes bytes = get(sim_.file(3, ".txnindex"));
  bytes.resize(3 * 34 + 5);  // two preallocated slots and part of a third
  put("copy", bytes);
  const PartitionFile snapshot{sim_.file(7, ".snapshot"), 7};

  const auto index = read_txn_index_file(files(), {"copy", 3}).value();

  ASSERT_EQ(index.entries.size(), 1U);
  EXPECT_EQ(index.entries[0].txn.last_offset, 3);
  EXPECT_EQ(index.partial_entry_position, 3 * 34);
  EXPECT_EQ(read_snapshot_file(files(), snapshot)->at(1).txn_first_offset, 5);
  flip(snapshot.path, 20);
  EXPECT_EQ(error_code_in(read_snapshot_file(files(), snapshot)), ErrorCode::kDamaged);
}

TEST_F(Inspect, CopiesAPartitionButNeverOverwritesOne) {
  const PartitionCopy copy = copy_partition_directory(sim_.io(), kPath, "backup").value();

  const RecordReadOptions all{.isolation = Isolation::kReadUncommitted};
  EXPECT_EQ(*visible(*PartitionInspector::open(files(), copy.path), all), *visible(inspect(), all));
  EXPECT_EQ(error_code_in(copy_partition_directory(sim_.io(), kPath, "backup")),
            ErrorCode::kAlreadyExists);
}

TEST_F(Inspect, CopyLeavesOutATornWriteButNoDurableOrValidBatch) {
  const std::string active = sim_.file(3, ".log");
  const auto copy_to = [&](const char* to) {
    return copy_partition_directory(sim_.io(), kPath, to);
  };
  const Buffer overflow = joined(Buffer(get(active)), numbered(make_batch({}), Offset{1} << 32));
  Bytes bytes(overflow.bytes().begin(), overflow.bytes().end());
  put(active, bytes);
  EXPECT_EQ(error_code_in(copy_to("overflow")), ErrorCode::kDamaged);

  bytes.resize(bytes.size() - 40);
  put(active, bytes);
  EXPECT_EQ(copy_to("torn")->log_end, 7);

  flip(active, 70);
  EXPECT_EQ(error_code_in(copy_to("corrupt")), ErrorCode::kDamaged);
}

TEST(InternalTopics, DecodesKnownRecordsAndReportsUnknownVersions) {
  std::vector<char> key{0, 0, 0, 2, 'i', 'd'};
  RecordView tombstone;
  tombstone.key = std::as_bytes(std::span(key));

  const DecodedRecord known = decode_internal_record("__transaction_state", tombstone).value();
  key.at(1) = 99;
  const DecodedRecord unknown = decode_internal_record("__consumer_offsets", tombstone).value();

  EXPECT_EQ(known.key->children.at(0).data, "id");
  EXPECT_EQ(known.key->find("transactionalId"), known.key->children.data());
  EXPECT_EQ(known.value.value()->type, DecodedField::Type::kNull);
  EXPECT_EQ(error_code_in(unknown.key), ErrorCode::kUnsupportedFormat);
  EXPECT_FALSE(unknown.value.has_value());
  EXPECT_FALSE(decode_internal_record("orders", tombstone).has_value());
}

}  // namespace
}  // namespace oncelog::testing

// The offline tools report no corruption in a healthy log, and still report it in a similar one.
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/inspect.h"
#include "oncelog/partition_copy.h"
#include "oncelog/verify.h"

#include "index/producer_snapshot.h"
#include "tests/support/assert_ok.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

class OfflineFindings : public ::testing::Test {
 protected:
  static constexpr const char* kPath = "data/t-0";

  /// The errors of `verify`, one per line.
  std::string verify_errors() const {
    SimIo io(disk_);
    const VerifyReport report = verify_partition(io.files(), kPath).value();
    std::string errors;
    for (const VerifyFinding& finding : report.findings) {
      if (finding.severity == Severity::kError) errors += to_string(finding) + '\n';
    }
    return errors;
  }

  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  SimStore sim_{disk_};
};

class VerifiedSnapshot : public OfflineFindings {
 protected:
  /// Closes the store, and saves its last snapshot again with the producers that `change` leaves.
  void close_and_change(Offset end, const std::function<void(ProducerList&)>& change) {
    ASSERT_OK(sim_.store().close());
    ASSERT_EQ(verify_errors(), "");
    const std::string path = sim_.file(end, ".snapshot");
    ProducerList producers = decode_producer_snapshot(*disk_->read_file(path)).value();
    change(producers);
    ProducerState state;
    for (const auto& [id, entry] : producers)
      state.restore(id, entry);
    ASSERT_OK(disk_->write_file(path, encode_producer_snapshot(state)));
  }
};

TEST_F(VerifiedSnapshot, MayLackTheBatchOfAnExpiredProducer) {
  const std::shared_ptr<Log> log = sim_.open_log();
  must_append(*log, make_batch({7, 0, 0, 1, true}));
  must_append(*log, make_marker(7, 0, ControlType::kCommit), as_coordinator());
  sim_.io().clock().advance_ms(std::int64_t{2} * 86'400'000);
  ASSERT_EQ(log->expire_producers().value(), 1U);
  must_append(*log, make_marker(7, 0, ControlType::kAbort), as_coordinator());
  ASSERT_OK(sim_.store().close());

  EXPECT_EQ(verify_errors(), "");
}

TEST_F(VerifiedSnapshot, MayLackADeletedTransactionAfterATruncation) {
  std::shared_ptr<Log> log = sim_.open_log();
  must_append(*log, make_batch({7, 0, 0, 1, true}));
  ASSERT_OK(log->roll());
  must_append(*log, numbered(make_batch({}), 5), as_replica());
  for (int segment = 0; segment < 3; ++segment) {
    must_append(*log, make_batch({}));
    must_append(*log, make_batch({}));
    ASSERT_OK(log->roll());
  }
  ASSERT_OK(log->delete_records(6));
  ASSERT_OK(log->close());
  log = sim_.open_log();  // removes the snapshots below the log start offset
  ASSERT_OK(log->truncate(7));
  must_append(*log, numbered(make_batch({}), 9), as_replica());
  ASSERT_OK(sim_.store().close());
  ASSERT_OK(disk_->read_file(sim_.file(0, ".log")));

  EXPECT_EQ(verify_errors(), "");
}

TEST_F(VerifiedSnapshot, NeedsNoProducerBelowTheLogStartOffset) {
  const std::shared_ptr<Log> log = sim_.open_log();
  must_append(*log, make_batch({7, 0, 0, 1, true}));
  must_append(*log, make_batch({}));
  ASSERT_OK(log->delete_records(1));

  close_and_change(2, [](ProducerList& producers) { producers.clear(); });

  EXPECT_EQ(verify_errors(), "");
}

TEST_F(VerifiedSnapshot, NeedsATransactionThatBeginsAtTheLogStartOffset) {
  const std::shared_ptr<Log> log = sim_.open_log();
  must_append(*log, make_batch({}));
  must_append(*log, make_batch({7, 0, 0, 1, true}));
  ASSERT_OK(log->delete_records(1));

  close_and_change(2, [](ProducerList& producers) { producers.clear(); });

  EXPECT_NE(verify_errors().find("has an open transaction from offset 1"), std::string::npos);
}

TEST_F(VerifiedSnapshot, MustNotHaveAnOutdatedBatch) {
  const std::shared_ptr<Log> log = sim_.open_log();
  must_append(*log, make_batch({7, 0, 0}));
  must_append(*log, make_batch({7, 0, 1}));

  close_and_change(2, [](ProducerList& producers) {
    producers.at(0).second.batch_count = 0;
    producers.at(0).second.add({0, 0, 0, kNow});
  });

  EXPECT_NE(verify_errors().find("later than the snapshot's last one"), std::string::npos);
}

/// A kWritten replica whose checkpointed high watermark is above its synced records.
class UnsyncedReplica : public OfflineFindings {
 protected:
  static constexpr LogOptions kWritten{.durability = Durability::kWritten,
                                       .visibility = Visibility::kEmbedder};

  void SetUp() override {
    const std::shared_ptr<Log> log = sim_.open_log(kWritten);
    must_append(*log, make_batch({}));
    ASSERT_OK(log->flush());
    for (int i = 0; i < 3; ++i)
      must_append(*log, make_batch({}));
    ASSERT_OK(log->set_high_watermark(4));
    ASSERT_OK(sim_.store().checkpoint());
  }
  Result<Offset> read_to_end() const {
    SimIo io(disk_);
    ONCELOG_TRY_ASSIGN(const PartitionInspector log, PartitionInspector::open(io.files(), kPath));
    return log.read({.isolation = Isolation::kLogEnd}, [](const RecordView&) { return true; });
  }
  void corrupt_offset_two() {
    std::vector<std::byte> bytes = *disk_->read_file(sim_.file(0, ".log"));
    bytes.at(static_cast<std::size_t>(3 * batch_bytes() - 2)) ^= std::byte{1};
    ASSERT_OK(disk_->write_file(sim_.file(0, ".log"), bytes));
  }
};

TEST_F(UnsyncedReplica, IsIntactForEveryReaderAfterAPowerLoss) {
  sim_.power_cut(PowerCut::kNoneKept, 1);
  SimIo io(disk_);
  ASSERT_EQ(find_partition(io.files(), kPath).value().checkpoints.high_watermark, 4);

  const Result<Offset> end = read_to_end();
  ASSERT_OK(end);
  EXPECT_EQ(*end, 1);
  EXPECT_EQ(verify_errors(), "");
  EXPECT_FALSE(copy_partition_directory(io, kPath, "backup").value().corruption);
  sim_.open();
  EXPECT_OK(sim_.open_log(kWritten)->integrity());
}

TEST_F(UnsyncedReplica, MayHaveAHoledTailAfterACrash) {
  sim_.kill();
  corrupt_offset_two();

  EXPECT_OK(read_to_end());
  EXPECT_EQ(verify_errors(), "");
}

TEST_F(UnsyncedReplica, IsCorruptWithAHoledTailWhileItsWriterRuns) {
  corrupt_offset_two();

  EXPECT_FALSE(read_to_end().ok());
  EXPECT_NE(verify_errors(), "");
}

TEST_F(UnsyncedReplica, IsCorruptWithoutItsSyncedRecords) {
  ASSERT_OK(sim_.store().close());
  ASSERT_OK(disk_->write_file(sim_.file(0, ".log"), {}));

  EXPECT_FALSE(read_to_end().ok());
  EXPECT_NE(verify_errors(), "");
}

}  // namespace
}  // namespace oncelog::testing

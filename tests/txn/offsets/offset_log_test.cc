// The table of committed offsets follows its log, and commits do not wait for its readers.
#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/txn/client/clients_support.h"

namespace oncelog::testing {
namespace {

class FollowedOffsets : public ::testing::Test {
 protected:
  /// Leaves a marker and a tombstone unread, for records that the table holds.
  void write_marker_and_tombstone() {
    TxnProducer producer(clients_.machine(), "tx");
    producer.init();
    const ProducerIdentity identity = producer.who().identity;
    ASSERT_OK(offsets_.commit("g", {{kA, 1}, {kB, 2}}));
    const VerificationToken guard = offsets_.start_verification("g", identity).value();
    ASSERT_OK(clients_.machine().coordinator().add_offsets(producer.who(), "g"));
    ASSERT_OK(offsets_.commit("g", {{kA, 9}}, {identity, guard}));
    ASSERT_OK(offsets_.remove("g", {kB}));
    ASSERT_OK(producer.end(false));
  }
  /// Returns the number of records that remain.
  std::int64_t compact_fully() {
    std::int64_t records = 0;
    EXPECT_OK(log_->roll());
    for (int pass = 0; pass < 4; ++pass) {
      clients_.machine().advance_ms(1);
      fails_read_ = has_faults_;
      records = log_->compact().value().records_written;
    }
    return records;
  }
  void expect_only_first_commit() {
    const auto found = offsets_.stable_offsets("g");
    ASSERT_OK(found);
    ASSERT_EQ(found->size(), 1U);
    EXPECT_EQ(found->front().offset, 1);
  }
  void SetUp() override {
    SimIo& io = clients_.machine().sim().io();
    io.on_operation([this, &io](const SimOperation& operation) {
      if (operation.kind != SimOperationKind::kRead || !operation.path.ends_with(".log")) return;
      read_bytes_ += operation.bytes;
      if (std::exchange(fails_read_, false)) io.fail_at(operation.index, ENOMEM);
    });
  }

  std::int64_t read_bytes_ = 0;
  bool has_faults_ = false;
  bool fails_read_ = false;
  ClientMachine clients_;
  OffsetStore& offsets_ = clients_.offsets();
  const std::unique_ptr<Log> log_ = clients_.log_of("g");
};

TEST_F(FollowedOffsets, NeedNoReadAfterCompactionHasRemovedAMarkerAndATombstone) {
  write_marker_and_tombstone();
  ASSERT_EQ(compact_fully(), 1);
  read_bytes_ = 0;
  expect_only_first_commit();
  EXPECT_EQ(read_bytes_, 0);
}

TEST_F(FollowedOffsets, AreRebuiltIfTheyCouldNotCatchUpBeforeCompaction) {
  write_marker_and_tombstone();
  has_faults_ = true;
  ASSERT_EQ(compact_fully(), 1);
  read_bytes_ = 0;
  expect_only_first_commit();
  EXPECT_GT(read_bytes_, 0);
}

TEST_F(FollowedOffsets, AreRebuiltWhenATruncatedLogHasGrownAgain) {
  ASSERT_OK(offsets_.commit("g", {{kB, 2}}));
  ASSERT_EQ(committed_offset(offsets_, "g", kB), 2);
  ASSERT_OK(log_->truncate(0));
  ASSERT_OK(offsets_.commit("g", {{kA, 1}}));
  expect_only_first_commit();
}

TEST_F(FollowedOffsets, KeepACommitThatCompletesDuringAnExpiryScan) {
  ASSERT_OK(offsets_.commit("g", {{.partition = kA, .offset = 0, .commit_ms = 1}}));
  const auto commit_as_another_thread = [this](const std::string&) {
    EXPECT_OK(offsets_.commit("g", {{kA, 1}}));
    return false;
  };
  EXPECT_EQ(offsets_.expire(commit_as_another_thread).value(), 0U);
  expect_only_first_commit();

  clients_.machine().advance_ms(OffsetStoreOptions().retention_ms);
  EXPECT_EQ(offsets_.expire().value(), 1U);
}

}  // namespace
}  // namespace oncelog::testing

// The gaps and index entries that compaction leaves do not count as corruption after an
// interrupted truncation or a repair.
#include "oncelog/repair.h"

#include "tests/txn/corruption/corrupt_log.h"

namespace oncelog::testing {
namespace {

class CompactedReplica : public CorruptLog {
 protected:
  CompactedReplica() {
    machine_.options().cluster_id = "AAAAAAAAAAAAAAAAAAAAAg";
    machine_.options().verify_identity = true;
    options_.sole_writer = true;
  }
};

TEST_F(CompactedReplica, OpensAfterAnInterruptedTruncationIfItsLastBatchFollowsAGap) {
  fill_with_gaps();
  ASSERT_OK(log_->truncate(5));

  machine_.for_each_crash_state([&] { ASSERT_OK(log_->truncate(1)); },
                                [&](SimMachine& crashed) {
                                  ASSERT_OK(crashed.start({"/a", "/b"}));
                                  EXPECT_OK(crashed.store().open_log(name_, options_));
                                });
}

TEST_F(CompactedReplica, OpensAfterATruncationFailedToSaveTheSidecar) {
  fill_with_gaps();
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsync, .file = "*.sidecar"}));
  ASSERT_FALSE(log_->truncate(5).ok());

  ASSERT_OK(start());

  EXPECT_EQ(offsets_of(contents_of(*log_)), (Offsets{0, 2, 4}));
}

TEST_F(CompactedReplica, ARepairRestoresNoAbortedTransactionThatCompactionDropped) {
  options_.segment_bytes = 1000;  // the segments are not merged, so their snapshots are kept
  create();
  put(*log_, "a", std::string(500, 'v'));
  begin_transaction();
  ASSERT_OK(log_->roll());
  abort_transaction();
  // Compaction keeps a producer's last batch, and with it the entry of its transaction.
  must_append(*log_,
              make_keyed({{"key", "committed"}},
                         {.producer_id = 7, .epoch = 0, .sequence = 1, .transactional = true}));
  must_append(*log_, make_marker(7, 0, ControlType::kCommit), as_coordinator());
  put(*log_, "b", std::string(500, 'v'));
  ASSERT_OK(log_->roll());
  must_compact(*log_);
  put(*log_, "c", "v");
  ASSERT_OK(log_->roll());
  must_compact(*log_);
  stop();
  const auto index = machine_.disk().read_file(path(2, FileKind::kTxnIndex));
  ASSERT_TRUE(!index.ok() || index->empty());

  const RepairReport report = repair_partitions(machine_.io().files(), "/a/t-0").value();

  EXPECT_EQ(report.partitions.at(0).actions.size(), 0U);
  ASSERT_OK(start());
  EXPECT_TRUE(log_->scrub().value().findings.empty());
}

}  // namespace
}  // namespace oncelog::testing

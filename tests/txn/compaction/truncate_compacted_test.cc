// A truncation that makes a compacted segment the active one.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/verify.h"

#include "tests/support/assert_ok.h"
#include "tests/txn/compaction/compaction_support.h"

namespace oncelog::testing {
namespace {

TEST(TruncateCompacted, NeedsNoIndexEntryForAnAbortWithoutRecords) {
  SimStore store;
  std::shared_ptr<Log> log = store.open_log(compacted_options());
  const auto append_transactional = [&](Sequence sequence) {
    must_append(
        *log,
        make_keyed({{"k", "v"}},
                   {.producer_id = 7, .epoch = 0, .sequence = sequence, .transactional = true}));
  };
  const std::string large(1200, 'v');  // keeps the compaction from merging the segments
  put(*log, "first", large);
  append_transactional(0);
  ASSERT_OK(log->roll());
  const Offset marker = must_append(*log, make_marker(7, 0, ControlType::kAbort), as_coordinator());
  const Offset kept = put(*log, "second", large);
  append_transactional(1);
  must_append(*log, make_marker(7, 0, ControlType::kCommit), as_coordinator());
  ASSERT_OK(log->roll());
  must_compact(*log);

  // Only this snapshot still knows the transaction, and the truncation cannot read it.
  const std::string snapshot = store.file(marker, ".snapshot");
  const std::vector<std::byte> intact = store.disk().read_file(snapshot).value();
  ASSERT_OK(store.disk().write_file(snapshot, std::vector<std::byte>(intact.size())));
  ASSERT_OK(log->truncate(kept + 1));
  ASSERT_OK(store.disk().write_file(snapshot, intact));
  EXPECT_EQ(offsets_of(contents_of(*log)), (Offsets{0, kept}));
  const std::string directory = log->directory();
  log.reset();
  ASSERT_OK(store.store().close());

  const VerifyReport report = verify_partition(store.io().files(), directory).value();

  EXPECT_FALSE(report.has_errors()) << to_string(report.findings.front());
}

std::shared_ptr<Store> open_replica_store(const std::shared_ptr<SimDisk>& disk,
                                          const std::shared_ptr<FaultPlan>& faults) {
  StoreOptions options;
  options.data_dirs = {"data"};
  options.io = std::make_shared<FaultIo>(std::make_shared<SimIo>(disk, SimOptions{}), faults);
  options.driver = Driver::kCaller;
  options.background = false;
  options.cluster_id = "AAAAAAAAAAAAAAAAAAAAAg";
  options.verify_identity = true;
  return Store::open(options).value();
}

TEST(TruncateCompacted, OpensAfterAPowerLossInATruncationIntoTheFirstGap) {
  LogOptions options = compacted_options();
  options.sole_writer = true;
  std::int64_t hits = 1;
  for (std::int64_t nth = 1; hits > 0; ++nth) {
    SCOPED_TRACE(nth);
    const auto disk = std::make_shared<SimDisk>();
    const auto faults = std::make_shared<FaultPlan>();
    const std::shared_ptr<Store> store = open_replica_store(disk, faults);
    const std::shared_ptr<Log> log = store->open_log({"t", 0}, options).value();
    for (int i = 0; i < 6; ++i)
      put(*log, "k", "v");
    ASSERT_OK(log->roll());
    ASSERT_OK(log->delete_records(1));
    must_compact(*log);
    ASSERT_OK(faults->add({.on = FaultPoint::kFsync, .nth = nth}));

    const Status truncated = log->truncate(3);
    hits = faults->hits();
    faults->clear();
    disk->power_cut(PowerCut::kNoneKept, 1);

    const std::shared_ptr<Store> restarted = open_replica_store(disk, faults);
    const auto reopened = restarted->open_log({"t", 0}, options);
    ASSERT_OK(reopened);
    const Offsets offsets = offsets_of(contents_of(**reopened));
    EXPECT_TRUE(offsets.empty() || (!truncated.ok() && offsets == Offsets{5}));
  }
}

}  // namespace
}  // namespace oncelog::testing

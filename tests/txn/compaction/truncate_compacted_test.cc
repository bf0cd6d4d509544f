// A truncation that makes a compacted segment the active one.
#include <cstddef>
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

}  // namespace
}  // namespace oncelog::testing

// A log is cut while it is compacted.
#include <map>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "tests/txn/compaction/compaction_support.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

constexpr Offset kCut = 17;

// H-093: a cut finds its place in a segment, and compaction puts another file there. Here the cut
// comes at each operation of a pass in turn; it works on the file that is there when it cuts.
TEST(LogCompactionCut, H093ACutMeetsTheSegmentThatIsThere) {
  bool met = true;
  for (std::uint64_t nth = 1; met; ++nth) {
    SCOPED_TRACE("operation " + std::to_string(nth));
    SimStore store(nullptr, nth);
    std::shared_ptr<Log> log = store.open_log(compacted_options());
    // What lies below the cut stays; segments lose their other half.
    for (int i = 0; i < 40; ++i) {
      const bool stays = i < kCut && i % 2 == 0;
      put(*log, stays ? "kept " + std::to_string(i) : std::to_string(i % 3), std::string(150, 'x'));
    }
    ASSERT_TRUE(log->roll().ok());
    const Contents all = contents_of(*log);
    std::shared_ptr<LogCore> core = StoreCore::of(store.store())->find({"t", 0}).open;
    const std::uint64_t at = store.io().operation_count() + nth;
    int answers = 0;
    met = false;
    store.io().on_operation([&](const SimOperation& operation) {
      if (operation.index != at || met) return;
      met = true;
      core->shard().post([&] {
        core->truncate({kCut}, [&](const Status& cut) {
          EXPECT_TRUE(cut.ok()) << to_string(cut.error());
          ++answers;
        });
      });
    });

    const Result<CompactionResult> pass = log->compact();

    store.io().on_operation(nullptr);
    for (int i = 0; i < 1000 && met && answers == 0; ++i)
      store.store().poll();
    if (!pass.ok()) {
      EXPECT_EQ(pass.error().code, ErrorCode::kBusy) << to_string(pass.error());
    }
    if (!met) break;
    ASSERT_EQ(answers, 1);
    core = nullptr;  // before its store
    for (const bool reopened : {false, true}) {
      if (reopened) store.kill_and_reopen(log, compacted_options());
      SCOPED_TRACE(to_string(log->recovery_report()));
      EXPECT_EQ(log->offsets().log_end, kCut);
      for (const auto& [offset, record] : contents_of(*log)) {
        EXPECT_LT(offset, kCut);
        EXPECT_EQ(record, all.at(offset));
      }
    }
    put(*log, "new", "value");
    EXPECT_EQ(contents_of(*log).rbegin()->first, kCut);
    if (::testing::Test::HasFailure()) return;
    ASSERT_LT(nth, 2000U);
  }
}

}  // namespace
}  // namespace oncelog::testing

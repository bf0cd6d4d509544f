// `Log::partial_state` leaves out the parts that grow with a log's history.
#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/txn/coordinator/coordinator_support.h"

namespace oncelog::testing {
namespace {

TEST(PartialState, ReadsNoIndexAndCopiesNoIdleProducer) {
  int reads = 0;
  Machine machine;
  TxnProducer idle(machine, "idle");
  TxnProducer active(machine, "active");
  idle.init();
  active.init();
  ASSERT_OK(idle.send("a", "aborted"));
  ASSERT_OK(idle.end(false));
  ASSERT_OK(machine.log("a").roll());
  ASSERT_OK(active.send("a", "open"));
  machine.close();
  machine.open();
  machine.sim().io().on_operation([&reads](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kRead) ++reads;
  });

  const LogState state = machine.log("a").partial_state().value();

  EXPECT_EQ(state.segments.size(), 2U);
  ASSERT_EQ(state.producers.size(), 1U);
  EXPECT_EQ(state.producers[0].producer_id, active.who().identity.id);
  EXPECT_EQ(machine.log("a").partial_state({.idle_producers = true}).value().producers.size(), 2U);
  EXPECT_EQ(reads, 0);
  EXPECT_EQ(machine.log("a").state().value().aborted_txns.size(), 1U);
  EXPECT_GT(reads, 0);
}

}  // namespace
}  // namespace oncelog::testing

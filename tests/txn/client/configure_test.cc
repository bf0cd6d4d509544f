// Changing single settings of an open log, and the name of the log in errors.
#include "tests/txn/client/backend_fixture.h"

namespace oncelog::testing {
namespace {

class ConfiguredLog : public BackendFixture {
 protected:
  void run_callbacks() const {
    while (backend_.store->poll() > 0) {
    }
  }
};

TEST_F(ConfiguredLog, KeepsEveryOverlappingChange) {
  const std::shared_ptr<Log> in = log({"in", 0});
  std::string outcomes = "...";
  const auto note = [&outcomes](std::size_t call) {
    return [&outcomes, call](const Status& status) { outcomes.at(call) = status.ok() ? '+' : '-'; };
  };

  // Lowering durability takes a further write after the settings are stored.
  in->set_options(
      {.retention_ms = -1, .durability = Durability::kWritten, .visibility = Visibility::kEmbedder},
      note(0));
  in->configure({{"segment.ms", "77"}}, note(1));
  in->configure({{"segment.ms", "88"}, {"unknown", "1"}}, note(2));
  ASSERT_OK(in->configure({{"retention.bytes", "99"}}));
  run_callbacks();

  EXPECT_EQ(outcomes, "++-");
  const auto expected =
      stored_config({.segment_ms = 77, .retention_ms = -1, .retention_bytes = 99});
  EXPECT_EQ(stored_config(in->options()), expected);
  EXPECT_EQ(stored_config(backend_.store->stored_options(in->name()).value()), expected);
  EXPECT_EQ(in->options().durability, Durability::kWritten);
  EXPECT_EQ(in->options().visibility, Visibility::kEmbedder);
}

TEST_F(ConfiguredLog, CompletesWaitingChangesWhenItCloses) {
  int completed = 0;
  for (const char* const value : {"1", "2", "3"})
    log({"in", 0})->configure({{"segment.ms", value}}, [&](const Status&) { ++completed; });

  ASSERT_OK(log({"in", 0})->close());

  EXPECT_EQ(completed, 3);
}

TEST_F(ConfiguredLog, IsNamedInErrors) {
  const std::shared_ptr<Log> in = log({"in", 0});
  const auto batch = [] {
    RecordBatchBuilder builder;
    builder.add({.value = "v"});
    return std::move(builder).finish();
  };
  FetchBuffer buffer;
  ASSERT_OK(in->assign_leader_epoch(2));
  std::vector<Status> errors{in->configure({{"unknown", "1"}}),
                             in->configure({{"segment.index.bytes", "100"}}),
                             in->configure({{"remote.storage.enable", "true"}}),
                             in->set_options({.segment_bytes = 0}),
                             in->append(Buffer()).status(),
                             in->append(batch(), {.leader_epoch = 1}).status(),
                             in->fetch({.offset = 9}, buffer).status(),
                             in->offset_for_timestamp(-99, Isolation::kLogEnd).status(),
                             in->assign_leader_epoch(1),
                             in->truncate(-1),
                             in->delete_records(9).status(),
                             in->start_verification(-1, 0, 0).status(),
                             in->compact().status(),
                             in->restart_from_remote(),
                             backend_.store->open_log(in->name(), {.segment_bytes = 0}).status()};
  const std::size_t blocking = errors.size();
  in->configure({{"unknown", "1"}}, [&](const Status& status) { errors.push_back(status); });
  in->append(batch(), {.leader_epoch = 1},
             [&](const Result<AppendResult>& result) { errors.push_back(result.status()); });
  run_callbacks();

  EXPECT_EQ(errors.size(), blocking + 2);
  for (const Status& status : errors) {
    ASSERT_FALSE(status.ok());
    EXPECT_NE(to_string(status.error()).find("in-0"), std::string::npos) << status.error().message;
  }
}

}  // namespace
}  // namespace oncelog::testing

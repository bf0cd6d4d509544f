// Opening logs with stored settings through the C API.
#include <filesystem>
#include <fstream>

#include "tests/txn/c/fixture.h"

namespace oncelog::test::c {
namespace {

class COpening : public CApi {
 protected:
  /// Closes t-0 and opens it again.
  int open_again(const Settings& settings) {
    if (log_ != nullptr) {
      ONCELOG_EXPECT_OK(oncelog_log_close(log_));
    }
    oncelog_log_free(log_);
    return code_of(oncelog_store_open_log(store_, "t", 0, config(settings), &log_));
  }

  Settings settings_of(const char* topic) {
    const auto collect = [](void* settings, const char* name, const char* value) {
      static_cast<Settings*>(settings)->emplace(name, value);
    };
    Settings settings;
    oncelog_log* log = nullptr;
    ONCELOG_EXPECT_OK(oncelog_store_find_log(store_, topic, 0, &log));
    ONCELOG_EXPECT_OK(oncelog_log_list_settings(log, collect, &settings));
    oncelog_log_free(log);
    return settings;
  }

  void create_closed(const char* topic, const Settings& settings) {
    oncelog_log* log = nullptr;
    ONCELOG_EXPECT_OK(oncelog_store_open_log(store_, topic, 0, config(settings), &log));
    ONCELOG_EXPECT_OK(oncelog_log_close(log));
    oncelog_log_free(log);
  }
};

TEST_F(COpening, OnlyTheGivenSettingsChangeTheStoredOnes) {
  EXPECT_EQ(open_again({{"cleanup.policy", "compact"}, {"producers.max", "9"}}), ONCELOG_OK);
  const Settings before = settings_of("t");
  EXPECT_EQ(open_again({}), ONCELOG_OK);
  EXPECT_EQ(settings_of("t"), before);

  EXPECT_EQ(open_again({{"segment.bytes", "5000"}, {"durability", "written"}}), ONCELOG_OK);

  EXPECT_EQ(settings_of("t")["cleanup.policy"], "compact");
  EXPECT_EQ(settings_of("t")["segment.bytes"], "5000");
}

TEST_F(COpening, CorruptStoredSettingsCanBeReplaced) {
  EXPECT_EQ(open_again({{"segment.bytes", "5000"}}), ONCELOG_OK);
  std::ofstream(temp_.path("data/t-0/oncelog.settings")) << "corrupt";

  EXPECT_EQ(open_again({{"retention.ms", "7"}}), ONCELOG_ERR_DAMAGED);
  EXPECT_EQ(open_again({{"retention.ms", "7"}, {"use.stored.settings", "false"}}), ONCELOG_OK);

  EXPECT_EQ(open_again({}), ONCELOG_OK);
  EXPECT_EQ(settings_of("t")["retention.ms"], "7");
}

TEST_F(COpening, MustExistCreatesNothing) {
  const std::string path = temp_.path("typo");
  oncelog_store* store = nullptr;
  oncelog_log* log = nullptr;

  EXPECT_EQ(code_of(oncelog_store_open(config({{"log.dirs", path}, {"must.exist", "true"}}),
                                       nullptr, nullptr, &store)),
            ONCELOG_ERR_NOT_FOUND);
  EXPECT_EQ(code_of(oncelog_store_open_log(
                store_, "u", 0, config({{"must.exist", "true"}, {"retention.ms", "7"}}), &log)),
            ONCELOG_ERR_NOT_FOUND);

  EXPECT_FALSE(std::filesystem::exists(path));
  EXPECT_FALSE(std::filesystem::exists(temp_.path("data/u-0")));
}

TEST_F(COpening, ALogThatCannotTakeTheSettingsStaysClosedWhileTheOthersOpen) {
  create_closed("a", {{"max.compaction.lag.ms", "5"}});
  create_closed("b", {{"segment.bytes", "5000"}});
  const auto collect = [](void* messages, const char*, std::int32_t, const oncelog_error* error) {
    static_cast<Values*>(messages)->emplace_back(oncelog_error_message(error));
  };
  Values messages;

  const std::string first = message_of(oncelog_store_open_logs(
      store_, config({{"min.compaction.lag.ms", "6"}}), collect, &messages));

  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "a-0", first);
  ASSERT_EQ(messages.size(), 2U);
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "min.compaction.lag.ms", messages[0]);
  EXPECT_EQ(messages[1], "");
  EXPECT_EQ(settings_of("b")["segment.bytes"], "5000");
  EXPECT_EQ(settings_of("b")["min.compaction.lag.ms"], "6");
  ONCELOG_EXPECT_OK(oncelog_store_open_logs(store_, nullptr, nullptr, nullptr));
  EXPECT_EQ(settings_of("a")["max.compaction.lag.ms"], "5");
}

TEST_F(COpening, SettingsWithTheTopicPrefixConfigureTheInternalLogs) {
  const oncelog_config* const settings = config({{"topic.max.message.bytes", "5000"}});

  ONCELOG_EXPECT_OK(oncelog_offsets_open(store_, settings, &offsets_));
  ONCELOG_EXPECT_OK(oncelog_coordinator_open(store_, settings, &coordinator_));

  EXPECT_EQ(settings_of("__consumer_offsets")["max.message.bytes"], "5000");
  EXPECT_EQ(settings_of("__transaction_state")["max.message.bytes"], "5000");
}

}  // namespace
}  // namespace oncelog::test::c

// Which settings are in force after a program has listed its topics again.
#include <cerrno>

#include "oncelog/log_settings.h"

#include "tests/txn/client/backend_fixture.h"

namespace oncelog::testing::listed_settings_test {
namespace {

using Config = std::map<std::string, std::string>;

class ListedSettings : public ::testing::Test {
 protected:
  Status open(const std::vector<TopicOptions>& topics) {
    ONCELOG_TRY(backend_.close());
    StoreOptions options = machine_.options();
    options.data_dirs = {"/data"};
    options.reserve_bytes = 0;
    options.io =
        std::make_shared<FaultIo>(std::shared_ptr<Io>(&machine_.io(), [](Io*) {}), faults_);
    options.listener = [this](const StoreEvent& event) {
      if (event.message.starts_with("the listed")) warnings_.push_back(event.message);
    };
    warnings_.clear();
    ONCELOG_TRY_ASSIGN(backend_, Backend::open(options, topics));
    backend_.store->poll(0);  // calls the listener
    return {};
  }
  Status list(const Config& config, std::int32_t partitions = 1) {
    return open({{"t", partitions, config}});
  }
  /// The log has no record of a list, as if an earlier release had written it.
  void create_unlisted(const Config& config) {
    ASSERT_OK(open({}));
    ASSERT_OK(backend_.store->open_log_with({"t", 0}, {.config = config}));
  }
  std::shared_ptr<Log> log(std::int32_t partition = 0) const {
    return backend_.store->find_log({"t", partition}).value();
  }
  LogSettings stored(const std::string& topic = "t") {
    return read_log_settings(machine_.io().files(), "/data/" + topic + "-0").value().value();
  }

  SimMachine machine_;
  std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  std::vector<std::string> warnings_;
  Backend backend_;
};

TEST_F(ListedSettings, LeaveTheOriginOfABrokersTopic) {
  ASSERT_OK(open({}));
  const LogWithOrigin served{{{"t", 0}, {.retention_ms = 5}},
                             {.defaults = SettingsDefaults::kBroker}};
  ASSERT_OK(create_logs_as(*backend_.store, {served}).at(0).log);
  const SettingsOrigin of_broker = stored().origin;

  ASSERT_OK(list({}));

  EXPECT_EQ(log()->options().retention_ms, -1);
  EXPECT_EQ(stored().origin, of_broker);
}

TEST_F(ListedSettings, DoNotUndoALongerRetentionUntilTheyChange) {
  ASSERT_OK(list({{"retention.ms", "5"}, {"retention.bytes", "5"}}, 2));
  for (const std::int32_t partition : {0, 1})
    ASSERT_OK(log(partition)->configure({{"retention.ms", "9"}, {"retention.bytes", "9"}}));
  ASSERT_OK(list({}));  // another program

  ASSERT_OK(list({{"retention.ms", "5"}, {"retention.bytes", "4"}}, 3));
  EXPECT_EQ(log(0)->options().retention_ms, 9);
  EXPECT_EQ(log(2)->options().retention_ms, 9);
  EXPECT_EQ(log(0)->options().retention_bytes, 4);
  ASSERT_EQ(warnings_.size(), 1U);
  EXPECT_TRUE(warnings_[0].starts_with("the listed retention.ms=5 does not replace the stored 9"));

  ASSERT_OK(list({{"retention.ms", "6"}}));
  EXPECT_EQ(log(2)->options().retention_ms, 6);
  EXPECT_TRUE(warnings_.empty());
}

TEST_F(ListedSettings, ReplaceAShorterRetentionWithAWarning) {
  ASSERT_OK(list({{"retention.ms", "5"}}));
  ASSERT_OK(log()->configure({{"retention.ms", "4"}}));

  ASSERT_OK(list({{"retention.ms", "5"}}));

  EXPECT_EQ(log()->options().retention_ms, 5);
  EXPECT_EQ(warnings_.size(), 1U);
}

TEST_F(ListedSettings, TakeEffectWhenTheyAreAddedToTheList) {
  ASSERT_OK(list({}));

  ASSERT_OK(list({{"retention.ms", "5"}, {"cleanup.policy", "compact,delete"}}));

  EXPECT_EQ(log()->options().retention_ms, 5);
  EXPECT_TRUE(log()->options().cleanup_compact);
}

TEST_F(ListedSettings, KeepMoreRecordsIfTheLastListIsUnknown) {
  create_unlisted({{"retention.ms", "9"}, {"cleanup.policy", "compact"}, {"segment.ms", "9"}});
  ASSERT_OK(list({}));  // another program

  ASSERT_OK(list({{"retention.ms", "5"}, {"cleanup.policy", "delete"}, {"segment.ms", "5"}}));

  EXPECT_EQ(stored().origin.named,
            (Config{{"retention.ms", "9"}, {"cleanup.policy", "compact"}, {"segment.ms", "5"}}));
  EXPECT_EQ(warnings_.size(), 2U);
}

TEST_F(ListedSettings, ReplaceALibraryDefaultThatNobodyNamed) {
  create_unlisted({{"segment.bytes", "10000000"}});

  ASSERT_OK(list({{"retention.ms", "5"}, {"retention.bytes", "6"}}));

  EXPECT_EQ(stored().options.retention_ms, 5);
  EXPECT_EQ(stored().options.retention_bytes, 6);
  EXPECT_TRUE(warnings_.empty());
}

TEST_F(ListedSettings, ReplaceOnlyAnAddedPartitionsDefaultAfterAListWithoutThem) {
  ASSERT_OK(list({{"retention.ms", "5"}}));
  for (const std::int32_t partition : {1, 2})
    ASSERT_OK(backend_.store->open_log_with({"t", partition}, {}));
  ASSERT_OK(open({{"t", 4}}));
  ASSERT_OK(log(2)->configure({{"retention.ms", "9"}}));

  ASSERT_OK(list({{"retention.ms", "5"}}, 3));

  EXPECT_EQ(log(1)->options().retention_ms, 5);
  EXPECT_EQ(log(2)->options().retention_ms, 9);
  EXPECT_EQ(log(3)->options().retention_ms, 5);
}

TEST_F(ListedSettings, KeepTheDefaultRetentionThatAnOperatorHasReturnedTo) {
  ASSERT_OK(list({{"retention.ms", "5"}}));
  ASSERT_OK(log()->set_options({}));

  ASSERT_OK(list({{"retention.ms", "5"}}, 2));

  EXPECT_EQ(log(0)->options().retention_ms, LogOptions().retention_ms);
  EXPECT_EQ(log(1)->options().retention_ms, LogOptions().retention_ms);
}

TEST_F(ListedSettings, NameTheCommandThatAppliesThem) {
  create_unlisted({{"retention.ms", "-1"}});

  ASSERT_OK(list({{"retention.ms", "5"}}));

  ASSERT_EQ(warnings_.size(), 1U);
  EXPECT_NE(
      warnings_[0].find("`oncelog produce '/data/t-0' --config retention.ms=5 --force </dev/null`"),
      std::string::npos);
}

TEST_F(ListedSettings, AreRememberedAcrossABrokersChange) {
  ASSERT_OK(list({{"retention.ms", "5"}}));
  ASSERT_OK(backend_.store->find_log({"t", 0}).value()->close());
  const SettingsOrigin origin{{{"retention.ms", "-1"}}, {}, SettingsDefaults::kBroker};
  ASSERT_OK(open_logs_as(*backend_.store, {{{{"t", 0}, {.retention_ms = -1}}, origin}}).at(0).log);

  ASSERT_OK(list({{"retention.ms", "4"}}));

  EXPECT_EQ(log()->options().retention_ms, 4);
}

TEST_F(ListedSettings, AreNotWrittenAgainIfNothingHasChanged) {
  ASSERT_OK(list({{"retention.bytes", "5"}}));
  ASSERT_OK(faults_->add({.file = "*tmp*settings", .times = -1, .sys_errno = EIO}));

  EXPECT_OK(list({{"retention.bytes", "5"}}));
}

}  // namespace
}  // namespace oncelog::testing::listed_settings_test

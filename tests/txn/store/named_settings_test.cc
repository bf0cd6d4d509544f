// A log records which settings were named, whose defaults it follows, and their revisions.
#include <algorithm>
#include <cerrno>
#include <tuple>

#include <gtest/gtest.h>

#include "oncelog/backend.h"
#include "oncelog/inspect.h"
#include "oncelog/log_settings.h"
#include "oncelog/state_file.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing::named_settings {
namespace {

using Config = std::map<std::string, std::string>;

const TopicPartition kLog{"t", 0};
constexpr StateFile kFile{.name = "oncelog.settings", .version_line = "version=2"};

class NamedSettings : public ::testing::Test {
 protected:
  void SetUp() override { restart(); }
  void restart() { ASSERT_OK(machine_.start({"/data"})); }
  std::shared_ptr<Log> open(const Config& config = {}) {
    return machine_.store().open_log_with(kLog, {.config = config}).value();
  }
  std::shared_ptr<Log> create_as_broker(const LogOptions& options) {
    const SettingsOrigin origin{.defaults = SettingsDefaults::kBroker};
    return create_logs_as(machine_.store(), {{{kLog, options}, origin}}).at(0).log.value();
  }
  FileSystem& files() { return machine_.io().files(); }
  LogSettings stored() { return read_log_settings(files(), "/data/t-0").value().value(); }
  void fill_disk() {
    ASSERT_OK(machine_.faults().add({.file = "*tmp*settings", .times = -1, .sys_errno = ENOSPC}));
  }

  SimMachine machine_;
};

TEST_F(NamedSettings, StayNamedAtTheirDefault) {
  const auto log = open({{"retention.ms", "-1"}, {"preallocate", "true"}});
  ASSERT_OK(log->set_options({.segment_ms = 5}));
  EXPECT_EQ(stored().origin.named, (Config{{"retention.ms", "-1"}, {"segment.ms", "5"}}));
}

TEST_F(NamedSettings, WithTheRetentionOfAnEarlierDefaultCauseNoWarning) {
  const SettingsOrigin origin{.defaults = SettingsDefaults::kLibrary};
  ASSERT_OK(create_logs_as(machine_.store(), {{{kLog, {.retention_ms = 604'800'000}}, origin}})
                .at(0)
                .log);
  ASSERT_EQ(stored().options.retention_ms, 604'800'000);
  restart();

  EXPECT_EQ(open()->options().retention_ms, -1);
  machine_.run_until_idle();
  EXPECT_EQ(std::ranges::count(machine_.events(), StoreEvent::Kind::kWarning, &StoreEvent::kind),
            0);
}

TEST_F(NamedSettings, NeverIncludeABrokersDefault) {
  const auto log = create_as_broker({.retention_ms = 99});
  LogOptions options = log->options();
  options.segment_ms = 5;
  ASSERT_OK(log->set_options(options));
  restart();
  EXPECT_EQ(open({{"flush.ms", "6"}})->options().retention_ms, -1);
  EXPECT_EQ(stored().origin.named, (Config{{"flush.ms", "6"}, {"segment.ms", "5"}}));
}

TEST_F(NamedSettings, LeaveABrokersDefaultsForAnUnlimitedRetentionThatIsPassedByValue) {
  create_as_broker({.retention_ms = -1});
  restart();
  ASSERT_OK(open()->set_options({.segment_ms = 5, .retention_ms = -1}));
  EXPECT_EQ(stored().origin.named, (Config{{"segment.ms", "5"}}));
  EXPECT_EQ(stored().origin.defaults, SettingsDefaults::kLibrary);
}

TEST_F(NamedSettings, IncludeARetentionThatEqualsTheBrokersDefault) {
  create_as_broker({.retention_ms = 99});
  restart();
  EXPECT_EQ(machine_.store().stored_options(kLog)->retention_ms, -1);
  const LogOptions options{.retention_ms = 99};
  EXPECT_EQ(machine_.store().open_log(kLog, options).value()->options().retention_ms, 99);
  restart();
  EXPECT_EQ(open()->options().retention_ms, 99);
}

TEST_F(NamedSettings, AreTheOnlyOnesThatRemoveRecords) {
  create_as_broker({.retention_ms = 99, .cleanup_compact = true});
  restart();
  const auto log = open();
  EXPECT_FALSE(keeps_more_records({.retention_ms = -1}, log->options()));
  ASSERT_OK(log->configure({{"retention.bytes", "5"}}));
  EXPECT_EQ(log->options().retention_bytes, 5);
  EXPECT_EQ(log->options().retention_ms, -1);
  EXPECT_EQ(stored().options.retention_ms, 99);
}

TEST_F(NamedSettings, IncludeNoLimitThatAProgramOnlyPassesBack) {
  create_as_broker({.retention_ms = 99, .cleanup_compact = true, .min_compaction_lag_ms = 7});
  restart();
  EXPECT_EQ(read_stored_options(files(), "/data/t-0").value()->retention_ms, -1);

  const auto log = machine_.store().open_log(kLog, machine_.store().stored_options(kLog).value());

  EXPECT_EQ(log.value()->options().retention_ms, -1);
  EXPECT_EQ(log.value()->options().min_compaction_lag_ms, kUnlimited);
  EXPECT_EQ(stored().options.min_compaction_lag_ms, 7);
}

TEST_F(NamedSettings, AreStoredAfterTheValues) {
  open({{"retention.ms", "5"}});
  const std::string lines = kFile.load(files(), "/data/t-0").value().lines;
  EXPECT_EQ(lines.substr(lines.find("defaults")),
            "defaults=library\nrevisions=1.library.11041199820866910984\nnamed:retention.ms=5\n");
}

TEST_F(NamedSettings, AreDerivedFromTheValuesOfAFileWithoutAnOrigin) {
  open();
  for (const auto& [line, is_named, in_force] :
       {std::tuple("retention.ms=604800000", false, -1), std::tuple("retention.ms=-1", true, -1),
        std::tuple("retention.ms=6\npreallocate=hash=1\npreallocate=defaults=broker", true, 6)}) {
    ASSERT_OK(StateFile{.name = kFile.name}.save(files(), "/data/t-0", line));
    restart();
    EXPECT_EQ(stored().origin.named.contains("retention.ms"), is_named) << line;
    EXPECT_EQ(open()->options().retention_ms, in_force) << line;
  }
}

TEST_F(NamedSettings, RollInTimeForTheRetentionExceptUnderABroker) {
  constexpr TimestampMs kHourMs = 3'600'000;
  const auto count_segments = [this](const std::shared_ptr<Log>& log) {
    for (TimestampMs minutes = 0; minutes < 360; minutes += 25) {
      RecordBatchBuilder builder;
      builder.add({.timestamp_ms = minutes * 60'000, .key = "k", .value = "v"});
      EXPECT_OK(log->append(std::move(builder).finish()));
    }
    EXPECT_EQ(stored().options.segment_ms, log->options().segment_ms);
    const std::size_t count = machine_.paths_with(".log").size();
    EXPECT_OK(machine_.store().delete_log(kLog));
    return count;
  };
  EXPECT_EQ(count_segments(open()), 1U);
  EXPECT_EQ(count_segments(open({{"retention.ms", "1"}})), 5U);
  EXPECT_EQ(count_segments(open({{"retention.ms", std::to_string(3 * kHourMs)}})), 2U);
  EXPECT_EQ(count_segments(open({{"retention.ms", "1"}, {"segment.ms", "1"}})), 15U);
  EXPECT_EQ(count_segments(open({{"retention.ms", "1"}, {"cleanup.policy", "compact"}})), 1U);
  EXPECT_EQ(count_segments(create_as_broker({.retention_ms = 1})), 1U);
}

TEST_F(NamedSettings, ThatKeepMoreFailOnAFullDisk) {
  const auto log = open({{"retention.ms", "5"}});
  fill_disk();
  EXPECT_ERROR(ErrorCode::kDiskFull, log->configure({{"retention.ms", "6"}}));
  EXPECT_ERROR(ErrorCode::kDiskFull, log->configure({{"cleanup.policy", "compact"}}));
  restart();
  EXPECT_ERROR(ErrorCode::kDiskFull,
               machine_.store().open_log_with(kLog, {.config = {{"retention.ms", "6"}}}));
}

TEST_F(NamedSettings, OfABrokerKeepRecordsEvenIfTheyCannotBeStored) {
  const auto log = create_as_broker({.retention_ms = 5});
  fill_disk();
  EXPECT_ERROR(ErrorCode::kDiskFull,
               set_log_settings(*log, {{.retention_ms = 6}, stored().origin}));
  EXPECT_EQ(log->options().retention_ms, 6);
}

TEST_F(NamedSettings, ThatKeepLessAreStoredWhenSpaceReturns) {
  open({{"retention.ms", "5"}});
  machine_.options().background = true;
  restart();
  fill_disk();
  const auto log = open({{"retention.ms", "4"}});
  machine_.faults().clear();
  ASSERT_EQ(stored().options.retention_ms, 5);
  for (int i = 0; i < 1000 && stored().options.retention_ms == 5; ++i)
    machine_.store().poll(50'000'000);
  EXPECT_EQ(stored().options.retention_ms, 4);

  fill_disk();
  ASSERT_OK(log->configure({{"retention.ms", "3"}}));
  machine_.faults().clear();
  ASSERT_OK(log->close());
  EXPECT_EQ(stored().options.retention_ms, 3);
}

TEST_F(NamedSettings, AreStoredByALogThatIsReadOnly) {
  auto log = open({{"retention.ms", "99999999"}});
  for (int i = 0; i < 2; ++i) {
    RecordBatchBuilder batch;
    batch.add({.value = "v"});
    ASSERT_OK(log->append(std::move(batch).finish()));
    ASSERT_OK(log->roll());
  }
  ASSERT_OK(machine_.store().close());
  ASSERT_OK(machine_.disk().write_file("/data/t-0/00000000000000000000.log",
                                       std::vector(30, std::byte{1})));
  restart();
  log = machine_.store()
            .open_log_with(
                kLog, {.on_damage = OnDamage::kReadOnly, .config = {{"retention.ms", "999999999"}}})
            .value();
  ASSERT_FALSE(log->integrity().ok());
  EXPECT_EQ(stored().options.retention_ms, 999'999'999);
  ASSERT_OK(log->configure({{"retention.ms", "-1"}}));
  EXPECT_EQ(stored().options.retention_ms, -1);
}

TEST_F(NamedSettings, NeedAValidOrigin) {
  const auto log = open();
  for (const SettingsOrigin& origin :
       std::vector<SettingsOrigin>{{.named = {{"colour", "red"}}},
                                   {.kept = {{"retention.ms", "1\n"}}},
                                   {.history = {{1, "a b", 2}}}})
    EXPECT_ERROR(ErrorCode::kInvalidArgument, set_log_settings(*log, {{}, origin}));
}

TEST(AddedPartition, GetsTheSettingsOfThePartitionThatKeepsMost) {
  const StoreOptions options{
      {"/data"}, std::make_shared<SimIo>(std::make_shared<SimDisk>()), Driver::kCaller};
  const Backend first =
      Backend::open(options, {{"t", 3, {{"segment.ms", "5"}, {"retention.ms", "7"}}}}).value();
  ASSERT_OK(first.store->find_log({"t", 1}).value()->configure({{"retention.ms", "-1"}}));
  ASSERT_OK(first.close());
  const Backend second = Backend::open(options, {{"t", 4, {{"flush.ms", "6"}}}}).value();
  EXPECT_EQ(log_settings(*second.store->find_log({"t", 3}).value()).origin.named,
            (Config{{"flush.ms", "6"}, {"retention.ms", "-1"}, {"segment.ms", "5"}}));
  EXPECT_OK(second.close());
}

TEST(SettingsRevisions, AreOrderedUnlessTheyHaveForked) {
  const SettingsHistory served = next_revision({}, "serve", "");
  SettingsHistory changed = served;
  for (int i = 0; i < 100; ++i)
    changed = next_revision(changed, "library", "1");
  EXPECT_EQ(changed.size(), 17U);
  EXPECT_EQ(compare_revisions(changed, served), SettingsOrder::kLater);
  EXPECT_EQ(compare_revisions(served, changed), SettingsOrder::kEarlier);
  EXPECT_EQ(compare_revisions(next_revision(served, "library", "2"),
                              next_revision(served, "library", "3")),
            SettingsOrder::kUnknown);
  EXPECT_EQ(compare_revisions({}, {}), SettingsOrder::kUnknown);
  EXPECT_EQ(decode_revisions(encode_revisions(changed)).value(), changed);
  for (const char* const text : {"1", "1.a", "1.a.2,", "-1.a.2", "1.a.x", "1.a.b.2"})
    EXPECT_ERROR(ErrorCode::kDamaged, decode_revisions(text));
}

}  // namespace
}  // namespace oncelog::testing::named_settings

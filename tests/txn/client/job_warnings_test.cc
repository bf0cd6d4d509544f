// The warnings about a job's disk and changelog, and a copy that races with its retention.
#include <algorithm>

#include "oncelog/forwarding_io.h"
#include "oncelog/partition_copy.h"
#include "oncelog/table.h"

#include "tests/txn/client/backend_fixture.h"

namespace oncelog::testing::job_warnings_test {
namespace {

class JobWarnings : public BackendFixture {
 protected:
  void SetUp() override {
    machine_.options().listener = [seen = seen_](const StoreEvent& event) {
      if (event.kind == StoreEvent::Kind::kWarning) seen->push_back(event.message);
    };
    ASSERT_OK(reopen());
  }
  std::ptrdiff_t count(const char* part) const {
    backend_.store->poll(0);
    return std::ranges::count_if(*seen_,
                                 [part](const std::string& text) { return text.contains(part); });
  }

  const std::shared_ptr<std::vector<std::string>> seen_ =
      std::make_shared<std::vector<std::string>>();
};

TEST_F(JobWarnings, NameASegmentSizeFarAboveTheSizeLimit) {
  ASSERT_OK(log({"in", 0})->configure({{"retention.bytes", "5000000"}}));
  EXPECT_EQ(count("lower segment.bytes"), 1);
  ASSERT_OK(reopen());
  EXPECT_EQ(count("lower segment.bytes"), 2);
  ASSERT_OK(reopen({{"in", 1, {{"segment.bytes", "2000000"}}}}));
  EXPECT_EQ(count("lower segment.bytes"), 2);
}

TEST_F(JobWarnings, NameThatSegmentSizeOnceForEachTopic) {
  ASSERT_OK(
      reopen({{"in", 5, {{"retention.bytes", "9"}}}, {"out", 5, {{"retention.bytes", "9"}}}}));
  EXPECT_EQ(count("lower segment.bytes"), 2);
}

TEST_F(JobWarnings, ReportTheGrowthOfACompactedTopicWithRecords) {
  ASSERT_OK(reopen({{"in", 2, {{"cleanup.policy", "compact"}}}}));
  feed({{.key = "k", .value = "v"}});
  ASSERT_OK(reopen({{"in", 2}}));
  EXPECT_EQ(count("has grown"), 0);
  ASSERT_OK(reopen({{"in", 3}}));
  EXPECT_EQ(count("has grown from 2 to 3"), 1);
}

TEST_F(JobWarnings, ReportOnceAChangelogThatItsTableDoesNotCompact) {
  ASSERT_OK(reopen({{"state", 1, {{"cleanup.policy", "compact"}}}}));
  producer_ = open_producer();
  const auto table = oncelog::Table::open(*producer_, "state").value();
  for (int i = 1; i <= 9; ++i) {
    ASSERT_OK(producer_->begin());
    ASSERT_OK(table->put("k", std::string(500'000, 'v')));
    ASSERT_OK(producer_->commit());
    if (i == 5 || i == 9) {
      EXPECT_EQ(count("set delete.retention.ms=0"), i / 9);
    }
  }
}

TEST_F(JobWarnings, NameTheLimitThatEndedACompaction) {
  machine_.options().background = true;
  machine_.options().compaction_interval_ms = 15'000;
  machine_.options().close_maintenance_ms = 500;
  ASSERT_OK(
      reopen({{"in",
               1,
               {{"cleanup.policy", "compact"}, {"log.cleaner.io.max.bytes.per.second", "1024"}}}}));
  feed({{.key = "k", .value = std::string(100'000, 'x')}, {.key = "k", .value = "v"}});
  ASSERT_OK(log({"in", 0})->roll());
  ASSERT_OK(reopen());
  EXPECT_EQ(count("close_maintenance_ms=500"), 1);
}

TEST_F(JobWarnings, ReportAWaitForSpaceOnceAndItsEnd) {
  producer_ = Producer::open(backend_, {.delivery_timeout_ms = 500}).value();
  machine_.disk().set_capacity(1);
  EXPECT_FALSE(producer_->send({"in", 0}, {.value = std::string(900'000, 'x')}).ok());
  EXPECT_EQ(count("waiting for disk space"), 1);

  ::testing::internal::CaptureStderr();
  application_preset("/d").listener({StoreEvent::Kind::kSpaceReturned, {}, "resumed", 0});
  EXPECT_NE(::testing::internal::GetCapturedStderr().find("resumed"), std::string::npos);
}

class BusySource : public ForwardingFileSystem {
 public:
  BusySource(FileSystem& files, std::function<void()> write)
      : ForwardingFileSystem(files), write_(std::move(write)) {}
  Result<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override {
    if (path.ends_with(".log") && ++opens_ % 20 == 0) write_();
    return base().open(path, mode);
  }

 private:
  std::function<void()> write_;
  int opens_ = 0;
};

using LiveCopy = BackendFixture;

TEST_F(LiveCopy, SucceedsAlthoughRetentionDeletesASegmentDuringEachLoad) {
  const std::shared_ptr<Log> input = log({"in", 0});
  ASSERT_OK(input->configure({{"retention.bytes", "3000"}, {"file.delete.delay.ms", "0"}}));
  const auto write = [&] {
    ASSERT_OK(input->roll());
    feed({{.value = "v"}});
    ASSERT_OK(input->apply_retention());
  };
  for (int i = 0; i < 50; ++i)
    write();
  BusySource source(machine_.io().files(), write);

  EXPECT_OK(
      copy_partition_directory(machine_.io(), "/data/in-0", "/copy", {.source_files = &source}));
}

}  // namespace
}  // namespace oncelog::testing::job_warnings_test

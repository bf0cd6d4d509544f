// The job of the guide stays exact through a simulated year, and across backups on real threads.
#include <algorithm>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/sim.h"

#include "docs/examples/job/ledger.h"
#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"

namespace oncelog::test::job_year {
namespace {

using Entries = std::vector<std::pair<std::string, std::string>>;  // keys and values

Entries read_topic(const Backend& backend, const std::string& topic) {
  const auto reader = Consumer::subscribe(backend, {topic}).value();
  for (Entries entries;;) {
    const auto records = reader->poll().value();
    if (records.empty()) return entries;
    for (const ConsumedRecord& one : records)
      entries.emplace_back(one.record.key_string(), one.record.value_string());
  }
}

/// Each amount is unique, and about one in 37 is invalid.
void pay(Producer& producer, std::size_t count, Entries& payments) {
  ASSERT_OK(producer.begin());
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t number = payments.size();
    const auto& [account, amount] = payments.emplace_back(
        std::to_string(number % 11), std::to_string(number) + (number % 37 == 5 ? "?" : ""));
    ASSERT_OK(producer.send_to("payments", {.key = account, .value = amount}));
  }
  ASSERT_OK(producer.flush());
}

Status catch_up(ledger::Job& job) {
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::size_t booked, ledger::book_next(job));
    if (booked == 0) return {};
  }
}

/// Each payment has one statement or one dead letter, and each balance follows from the last.
void expect_exact(const Backend& backend, Entries payments) {
  Entries handled = read_topic(backend, "dead-letters");
  for (const auto& [account, amount] : handled)
    ASSERT_TRUE(amount.ends_with('?')) << amount;
  std::map<std::string, long> balances;
  for (const auto& [account, statement] : read_topic(backend, "statements")) {
    const long amount = std::stol(statement);
    balances[account] += amount;
    ASSERT_EQ(std::stol(statement.substr(statement.find(' '))), balances[account]) << statement;
    handled.emplace_back(account, std::to_string(amount));
  }
  std::ranges::sort(handled);
  std::ranges::sort(payments);
  ASSERT_EQ(handled.size(), payments.size());
  EXPECT_EQ(handled, payments);
  const ledger::Job restored = ledger::open_job(backend).value();
  std::map<std::string, long> shown;
  ASSERT_OK(restored.balances->for_each([&](auto account, auto balance) {
    return shown.emplace(account, std::stol(std::string(balance))).second;
  }));
  EXPECT_EQ(shown, balances);
}

class JobYear : public ::testing::TestWithParam<unsigned> {
 protected:
  static constexpr std::int64_t kDayMs = 86'400'000;

  /// Kills the running process, if any.
  void start() {
    if (random_() % 2 == 0) {
      disk_->kill(random_());
    } else {
      disk_->power_cut(PowerCut::kSubset, random_());
    }
    job_ = {};
    shop_ = nullptr;
    backend_ = {};
    io_ = std::make_shared<SimIo>(disk_, SimOptions{random_(), clock_});
    StoreOptions options = application_preset(path_);
    options.io = io_;
    options.driver = Driver::kCaller;
    options.reserve_bytes = 0;
    options.journal_bytes_max = 128 << 10;
    options.shards_per_directory = GetParam();
    options.listener = [this](const StoreEvent& event) { ++events_[event.kind]; };
    std::vector<TopicOptions> topics = ledger::topics();
    topics.front() = {"payments", partitions_, {{"retention.ms", std::to_string(30 * kDayMs)}}};
    backend_ = Backend::open(options, topics).value();
    job_ = ledger::open_job(backend_).value();
    shop_ = Producer::open(backend_, {.transactional_id = "shop"}).value();
  }

  void sell(std::size_t count) {
    pay(*shop_, count, payments_);
    ASSERT_OK(shop_->commit());
  }

  void pass_day() {
    clock_->advance_ms(kDayMs);
    for (int i = 0; i < 40; ++i)
      backend_.store->poll(10'000'000);
  }

  void kill_while_working() {
    io_->on_operation([this, left = 1 + random_() % 4](const SimOperation&) mutable {
      if (--left == 0) disk_->kill(random_());
    });
    if (!catch_up(job_).ok()) ++interrupted_;
    start();
  }

  /// A sale is undecided at the instant. It commits during the copy, and the job continues.
  void back_up(int day) {
    backup_path_ = "/backup-" + std::to_string(day);
    payments_in_backup_ = payments_.size();
    pay(*shop_, 2, payments_);
    int changes = 0;
    io_->on_operation([&](const SimOperation& operation) {
      if (operation.kind != SimOperationKind::kSync || !operation.path.starts_with(backup_path_) ||
          !operation.path.ends_with(".log") || changes == 4)
        return;
      if (changes++ == 0) {
        ASSERT_OK(shop_->commit());
      }
      sell(2);
      ASSERT_OK(catch_up(job_));
    });
    EXPECT_OK(backend_.back_up(backup_path_));
    io_->on_operation(nullptr);
    EXPECT_EQ(changes, 4);
  }

  void return_from_backup() {
    path_ = backup_path_;
    payments_.resize(payments_in_backup_);
    start();
  }

  /// The days of each quarter: 20 to 44 are quiet, and from 50 to 57 the job is not running.
  void live(int day) {
    const int of_quarter = day % 91;
    pass_day();
    if (of_quarter >= 20 && of_quarter < 45) {
      ASSERT_EQ(ledger::book_next(job_).value(), 0U);
      return;
    }
    if (of_quarter == 10) {
      ASSERT_OK(backend_.store->open_log({"payments", partitions_++}));
    }
    if (of_quarter >= 50 && of_quarter < 58) return sell(70);
    sell(1 + random_() % 5);
    if (of_quarter == 58) {
      ASSERT_EQ(ledger::book_next(job_).value(), 100U);
    }
    if (of_quarter == 58 || random_() % 20 == 0) kill_while_working();
    if (of_quarter == 70) back_up(day);
    if (of_quarter == 80) return_from_backup();
    ASSERT_OK(catch_up(job_));
  }

  std::mt19937_64 random_{GetParam()};
  const std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  const std::shared_ptr<SimClock> clock_ = std::make_shared<SimClock>();
  std::map<StoreEvent::Kind, int> events_;
  std::string path_ = "/data";
  std::int32_t partitions_ = 1;
  Entries payments_;
  std::string backup_path_;
  std::size_t payments_in_backup_ = 0;
  int interrupted_ = 0;
  std::shared_ptr<SimIo> io_;
  Backend backend_;
  std::unique_ptr<Producer> shop_;
  ledger::Job job_;
};

TEST_P(JobYear, WritesEachStatementOnce) {
  start();

  for (int day = 0; day < 365; ++day)
    ASSERT_NO_FATAL_FAILURE(live(day)) << "on day " << day;

  expect_exact(backend_, payments_);
  EXPECT_GE(interrupted_, 4);
  EXPECT_GT(events_[StoreEvent::Kind::kCompacted], 0);
  EXPECT_GT(events_[StoreEvent::Kind::kSegmentsDeleted], 0);
  EXPECT_EQ(events_[StoreEvent::Kind::kDamaged], 0);
}

INSTANTIATE_TEST_SUITE_P(Shards, JobYear, ::testing::Values(1U, 2U));

TEST_P(JobYear, ContinuesFromBackupsThatAnotherThreadMadeDuringItsCommits) {
  const TempDirectory temp;
  const auto open = [&temp](const std::string& name) {
    StoreOptions options = application_preset(temp.path(name));
    options.shards_per_directory = GetParam();
    options.reserve_bytes = 0;
    options.listener = nullptr;
    return Backend::open(options, ledger::topics()).value();
  };
  const Backend source = open("data");
  std::atomic<bool> is_done = false;
  const std::vector<std::string> backups{"a", "b", "c"};
  ledger::Job job = ledger::open_job(source).value();
  const auto shop = Producer::open(source, {.transactional_id = "shop"}).value();

  const std::jthread copier([&] {
    for (const std::string& name : backups)
      EXPECT_OK(source.back_up(temp.path(name)));
    is_done = true;
  });
  while (!is_done) {
    pay(*shop, 3, payments_);
    ASSERT_OK(shop->commit());
    ASSERT_OK(catch_up(job));
  }

  for (const std::string& name : backups) {
    const Backend copy = open(name);
    ledger::Job restored = ledger::open_job(copy).value();
    ASSERT_OK(catch_up(restored));
    expect_exact(copy, read_topic(copy, "payments"));
  }
}

}  // namespace
}  // namespace oncelog::test::job_year
